// Lists the nodes, labels one, previews its drain, and follows changes: SKEP_URL=… SKEP_KEY=… node urql.mjs <node>
// For a self-signed server, also set NODE_EXTRA_CA_CERTS to its certificate.
import { Client, fetchExchange, subscriptionExchange } from '@urql/core';
import { createClient } from 'graphql-ws';
import { WebSocket } from 'ws';

const { SKEP_URL, SKEP_KEY } = process.env;
const [node] = process.argv.slice(2);
const authorization = `Bearer ${SKEP_KEY}`;

const socket = createClient({
  url: SKEP_URL.replace(/^http/, 'ws'),
  webSocketImpl: WebSocket,
  connectionParams: { authorization },
  retryAttempts: Number.POSITIVE_INFINITY,
  // By default, the delay doubles without a limit.
  retryWait: () => new Promise((resolve) => setTimeout(resolve, 2_000)),
  // Retry while the server is unreachable, but not after code 4403, which means that it rejected the key.
  shouldRetry: (event) => event.code !== 4403,
});
const client = new Client({
  url: SKEP_URL,
  preferGetMethod: false,
  fetchOptions: { headers: { authorization } },
  exchanges: [
    fetchExchange,
    subscriptionExchange({
      forwardSubscription: ({ query, variables }) => ({
        subscribe: (sink) => {
          // Each reconnect sends these variables again. Storing the newest cursor in them resumes without
          // gaps or duplicates.
          const resumeVariables = { ...variables };
          const next = (result) => {
            const [event] = Object.values(result.data ?? {});
            if (event) resumeVariables.after = event.cursor;
            sink.next(result);
          };
          return { unsubscribe: socket.subscribe({ query, variables: resumeVariables }, { ...sink, next }) };
        },
      }),
    }),
  ],
});

const { data, error } = await client.query(
  '{ eventCursor nodes(first: 100) { edges { node { hostname role health { state } } } } }',
);
if (error) throw error;
console.log(data.nodes.edges.map((edge) => edge.node));

const fields = 'id state warnings { code message } failure { code message hint }';
const labelled = await client.mutation(
  `mutation ($input: UpdateNodeLabelsInput!) { updateNodeLabels(input: $input) { ${fields} } }`,
  {
    input: {
      nodes: [node],
      set: [{ key: 'seen', value: 'by-urql' }],
      reason: 'an example',
      idempotencyKey: crypto.randomUUID(),
    },
  },
);
if (labelled.error) throw labelled.error;
console.log(labelled.data.updateNodeLabels);

// A refused change is not an error: the operation has the state REFUSED and includes the reason. A dry run
// changes nothing.
const dryRunResult = await client.mutation(
  `mutation ($input: DrainNodesInput!) { drainNodes(input: $input) { ${fields} } }`,
  { input: { nodes: [node], dryRun: true } },
);
if (dryRunResult.error) throw dryRunResult.error;
console.log(dryRunResult.data.drainNodes);

client
  .subscription(
    `subscription ($after: String) {
      nodeChanged(after: $after) { cursor kind node { hostname } changes { path old new } }
    }`,
    { after: data.eventCursor },
  )
  .subscribe((result) => {
    // CURSOR_TOO_OLD also arrives as a result. In that case, query your data again and subscribe after the
    // new cursor.
    console.log(JSON.stringify(result.error?.graphQLErrors ?? result.data.nodeChanged));
  });
