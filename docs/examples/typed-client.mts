// Lists the nodes, labels one, previews its drain, and follows changes.
import { createSkepClient, SkepError } from '@skep/client';
import * as documents from '@skep/client/documents';

const { SKEP_URL = '', SKEP_KEY = '' } = process.env;
const [node = ''] = process.argv.slice(2);
const client = createSkepClient({ url: SKEP_URL, key: SKEP_KEY });

const { nodes } = await client.request(documents.nodes, { first: 100 });
for (const { node: each } of nodes.edges) console.log(each.hostname, each.role, each.health.state);

// Waits until the operation has ended. The client adds an idempotency key.
const { updateNodeLabels } = await client.perform(documents.updateNodeLabels, {
  input: { nodes: [node], set: [{ key: 'seen', value: 'by-client' }], reason: 'an example' },
});
console.log(updateNodeLabels.action, updateNodeLabels.state);

try {
  const input = { nodes: [node], dryRun: true };
  const { drainNodes } = await client.perform(documents.drainNodes, { input });
  console.log(drainNodes.warnings);
} catch (error) {
  if (!(error instanceof SkepError)) throw error;
  console.log(error.code, error.message, error.hint);
}

// Continues from the query, also after a disconnect.
const options = { after: nodes.eventCursor };
for await (const { nodeChanged } of client.subscribe(documents.nodeChanged, {}, options)) {
  const { kind, node: changed, changes } = nodeChanged;
  console.log(kind, changed.hostname, JSON.stringify(changes));
}
