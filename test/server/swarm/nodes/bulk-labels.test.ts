// Nodes that one mutation labels are published together, and each is still credited to the operation that changed it.
import { afterAll, beforeAll, expect, it } from 'vitest';
import { at } from '../../../support/at.ts';
import { readAuditHead, readExternalChanges } from '../../../support/audit-log.ts';
import { listNodes } from '../../../support/docker.ts';
import { engines } from '../../../support/engines.ts';
import { type System, startSystem } from '../../../support/system.ts';

const nodeCount = 8;
let system: System;

beforeAll(async () => {
  system = await startSystem({ engines, hosts: nodeCount });
  await system.formSwarm();
});
afterAll(() => system?.stop());

it('shows every label, with one entry in the history of each node, as soon as the mutation has succeeded', async () => {
  const nodes = (await listNodes(at(system.members, 0).host)).map(({ ID }) => ID).sort();
  const head = await readAuditHead(system.graphql);
  for (const value of ['a', 'b', 'a']) {
    const { updateNodeLabels: operation } = await system.graphql(
      'mutation($input: UpdateNodeLabelsInput!) { updateNodeLabels(input: $input) { id state } }',
      { input: { nodes, set: [{ key: 'zone', value }] } },
    );
    expect(operation.state).toBe('SUCCEEDED');
    const result = await system.graphql(`{
      nodes { edges { node { labels { key value } } } }
      nodeHistory(first: ${nodeCount}, filter: { kinds: [LABEL] }) { edges { node { nodeId operationId } } }
    }`);
    expect(result.nodes.edges).toEqual(nodes.map(() => ({ node: { labels: [{ key: 'zone', value }] } })));
    expect(result.nodeHistory.edges).toEqual(
      expect.arrayContaining(nodes.map((nodeId) => ({ node: { nodeId, operationId: operation.id } }))),
    );
  }
  expect(await readExternalChanges(system.graphql, head)).toEqual([]);
});
