// Labels a node, previews its drain, and keeps a list of nodes and that node's details up to date:
// SKEP_URL=… SKEP_KEY=… node urql.mjs <node>
// For a self-signed server, also set NODE_EXTRA_CA_CERTS to its certificate.
import { setTimeout } from 'node:timers/promises';
import { createGraphcacheConfig } from '@skep/client/config';
import { Client, fetchExchange, gql, subscriptionExchange } from '@urql/core';
import { cacheExchange } from '@urql/exchange-graphcache';
import { socket } from './socket.mjs';

const { SKEP_URL, SKEP_KEY } = process.env;
const [ref] = process.argv.slice(2);

const client = new Client({
  url: SKEP_URL,
  fetchOptions: { headers: { authorization: `Bearer ${SKEP_KEY}` } },
  exchanges: [
    cacheExchange(createGraphcacheConfig()),
    fetchExchange,
    subscriptionExchange({
      forwardSubscription: (request) => ({
        subscribe: (sink) => ({ unsubscribe: socket.subscribe(request, sink) }),
      }),
    }),
  ],
});

const row = gql`
  fragment Row on Node { id hostname role availability health { state } lastAvailabilityChange { at } }
`;
const details = gql`
  fragment Details on Node {
    id availability labels { key value } health { cause } lastAvailabilityChange { reason }
    events(first: 3) { at node { id availability } }
  }
`;
const listNodes = gql`
  query ListNodes { nodes(first: 100) { eventCursor edges { node { ...Row } } } } ${row}
`;
const showNode = gql`
  query ShowNode($ref: NodeRef!) { node(ref: $ref) { ...Details } } ${details}
`;
const watchNodes = gql`
  subscription WatchNodes($after: String) {
    nodeChanged(after: $after) { cursor kind changes { path old new } currentNode { ...Row ...Details } }
  }
  ${row} ${details}
`;

client.query(listNodes, {}).subscribe(({ data }) => {
  if (data) console.log('list', JSON.stringify(data.nodes.edges.map(({ node }) => node)));
});
client.query(showNode, { ref }).subscribe(({ data }) => {
  if (data) console.log('detail', JSON.stringify(data.node));
});

const getData = ({ data, error }) => {
  if (error) throw error;
  return data;
};

let cursor = null;

const load = async () => {
  const { nodes } = getData(await client.query(listNodes, {}, { requestPolicy: 'network-only' }));
  getData(await client.query(showNode, { ref }, { requestPolicy: 'network-only' }));
  cursor ??= nodes.eventCursor;
};

// A cache does not add or remove rows, so this ends when a node is added or removed.
const follow = () =>
  new Promise((resolve, reject) => {
    const subscription = client.subscription(watchNodes, { after: cursor }).subscribe(({ data, error }) => {
      if (!error) {
        cursor = data.nodeChanged.cursor;
        for (const change of data.nodeChanged.changes) console.log(JSON.stringify(change));
        if (data.nodeChanged.kind === 'UPDATED') return;
      }
      subscription.unsubscribe();
      if (error) reject(error);
      else resolve();
    });
  });

const waitBeforeRetry = (error) => {
  const { code, retryable, retryAfter = 1 } = error.graphQLErrors[0]?.extensions ?? {};
  if (code === 'CURSOR_TOO_OLD') cursor = null;
  // The close code 4403 means that the server rejected the key.
  else if (retryable === false || error.networkError?.code === 4403) throw error;
  console.error(`Retrying: ${error.message}`);
  return setTimeout(retryAfter * 1_000);
};

await load();

const fields = 'id state warnings { code message } failure { code message hint }';
const labelled = await client.mutation(
  `mutation ($input: UpdateNodeLabelsInput!) { updateNodeLabels(input: $input) { ${fields} } }`,
  {
    input: {
      nodes: [ref],
      set: [{ key: 'seen', value: 'by-urql' }],
      reason: 'an example',
      idempotencyKey: crypto.randomUUID(),
    },
  },
);
console.log(getData(labelled).updateNodeLabels);

// A refused change is not an error: the operation has the state REFUSED and includes the reason. A dry run
// changes nothing.
const dryRunResult = await client.mutation(
  `mutation ($input: DrainNodesInput!) { drainNodes(input: $input) { ${fields} } }`,
  { input: { nodes: [ref], dryRun: true } },
);
console.log(getData(dryRunResult).drainNodes);

for (;;) await load().then(follow).catch(waitBeforeRetry);
