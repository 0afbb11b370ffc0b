// Keeps a list of nodes and one node's details up to date. Run it in the folder above this one:
// npx relay-compiler && SKEP_URL=… SKEP_KEY=… node relay/main.js <node>
// For a self-signed server, also set NODE_EXTRA_CA_CERTS to its certificate.
import { setTimeout } from 'node:timers/promises';
import { createRelayConfig } from '@skep/client/config';
import relay from 'relay-runtime';
import { socket } from '../socket.mjs';
import detailQuery from './__generated__/nodesDetailQuery.graphql.js';
import listQuery from './__generated__/nodesListQuery.graphql.js';
import subscription from './__generated__/nodesSubscription.graphql.js';

const {
  ConnectionHandler,
  createOperationDescriptor,
  Environment,
  fetchQuery,
  Network,
  Observable,
  requestSubscription,
} = relay;
const { SKEP_URL, SKEP_KEY } = process.env;
const [ref] = process.argv.slice(2);

const toError = ([{ message, extensions }]) => Object.assign(new Error(message), extensions);

const request = async ({ text }, variables) => {
  const response = await fetch(SKEP_URL, {
    method: 'POST',
    headers: { authorization: `Bearer ${SKEP_KEY}`, 'content-type': 'application/json' },
    body: JSON.stringify({ query: text, variables }),
  });
  const result = await response.json();
  if (result.errors) throw toError(result.errors);
  return result;
};
const subscribe = ({ text }, variables) =>
  Observable.create((sink) =>
    socket.subscribe(
      { query: text, variables },
      {
        next: (result) => (result.errors ? sink.error(toError(result.errors)) : sink.next(result)),
        error: (cause) => sink.error(Array.isArray(cause) ? toError(cause) : cause),
        complete: sink.complete,
      },
    ),
  );
const environment = new Environment({ network: Network.create(request, subscribe), ...createRelayConfig() });

const watch = (query, variables, render) => {
  const operation = createOperationDescriptor(query, variables);
  environment.retain(operation);
  environment.subscribe(environment.lookup(operation.fragment), ({ data }) => render(data));
};
watch(listQuery, {}, ({ nodes }) => {
  const rows = nodes.edges.map(({ node }) => node).sort((a, b) => a.hostname.localeCompare(b.hostname));
  console.log('list', JSON.stringify(rows));
});
watch(detailQuery, { ref }, ({ node }) => console.log('detail', JSON.stringify(node)));

let cursor = null;
let connections;

const load = async () => {
  if (cursor === null) {
    const { nodes } = await fetchQuery(environment, listQuery, {}).toPromise();
    cursor = nodes.eventCursor;
    connections = [nodes.__id];
  }
  await fetchQuery(environment, detailQuery, { ref }).toPromise();
};

const addRow = (store) => {
  const node = store.getRootField('nodeChanged').getLinkedRecord('currentNode');
  const list = store.get(connections[0]);
  if (node)
    ConnectionHandler.insertEdgeAfter(list, ConnectionHandler.createEdge(store, list, node, 'NodeEdge'));
};

// This ends when a node is added or removed, because `ref` may then name another node.
const follow = () =>
  new Promise((resolve, reject) => {
    const { dispose } = requestSubscription(environment, {
      subscription,
      variables: { after: cursor, connections },
      updater: addRow,
      onNext: ({ nodeChanged }) => {
        cursor = nodeChanged.cursor;
        for (const change of nodeChanged.changes) console.log(JSON.stringify(change));
        if (nodeChanged.kind === 'UPDATED') return;
        dispose();
        resolve();
      },
      onError: reject,
      onCompleted: resolve,
    });
  });

const waitBeforeRetry = (error) => {
  if (error.code === 'CURSOR_TOO_OLD') cursor = null;
  // The close code 4403 means that the server rejected the key.
  else if (error.retryable === false || error.code === 4403) throw error;
  console.error(`Retrying: ${error.message ?? error.reason}`);
  return setTimeout((error.retryAfter ?? 1) * 1_000);
};

for (;;) await load().then(follow).catch(waitBeforeRetry);
