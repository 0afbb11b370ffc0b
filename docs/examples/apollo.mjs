// Follows the nodes with Apollo Client: SKEP_URL=… SKEP_KEY=… node apollo.mjs
// For a self-signed server, also set NODE_EXTRA_CA_CERTS to its certificate.
import { ApolloClient, ApolloLink, gql, HttpLink, InMemoryCache } from '@apollo/client';
import { GraphQLWsLink } from '@apollo/client/link/subscriptions';
import { createApolloCacheConfig } from '@skep/client/config';
import { createClient } from 'graphql-ws';
import { concatMap, defer, repeat, retry, tap, timer } from 'rxjs';

// Only Node 20 needs this line.
globalThis.WebSocket ??= (await import('ws')).WebSocket;

const { SKEP_URL, SKEP_KEY } = process.env;
const headers = { authorization: `Bearer ${SKEP_KEY}` };

let pongTimer;
const socket = createClient({
  url: SKEP_URL.replace(/^http/, 'ws'),
  connectionParams: headers,
  // graphql-ws would retry with the first cursor, so the code below retries instead.
  retryAttempts: 0,
  // Pings detect a connection that broke without closing.
  connectionAckWaitTimeout: 10_000,
  keepAlive: 10_000,
  on: {
    ping: (received) => {
      if (!received) pongTimer = setTimeout(() => socket.terminate(), 5_000);
    },
    pong: () => clearTimeout(pongTimer),
    closed: () => clearTimeout(pongTimer),
  },
});
const client = new ApolloClient({
  cache: new InMemoryCache(createApolloCacheConfig()),
  link: ApolloLink.split(
    ({ operationType }) => operationType === 'subscription',
    new GraphQLWsLink(socket),
    new HttpLink({ uri: SKEP_URL, headers }),
  ),
});

const listNodes = gql`
  query ListNodes {
    nodes(first: 1000) { eventCursor edges { node { id hostname availability health { state } } } }
  }
`;
const watchNodes = gql`
  subscription WatchNodes($after: String) {
    nodeChanged(after: $after, fields: [HEALTH, AVAILABILITY]) {
      cursor
      changes { path old new }
      currentNode { id hostname availability health { state } }
    }
  }
`;

let cursor = null;

const loadNodes = async () => {
  const { data } = await client.query({ query: listNodes, fetchPolicy: 'network-only' });
  for (const { node } of data.nodes.edges) console.log(node.hostname, node.health.state, node.availability);
  cursor = data.nodes.eventCursor;
};

const handleResult = ({ data, error }) => {
  if (error) throw error;
  const { currentNode, changes } = data.nodeChanged;
  for (const change of changes) console.log(currentNode?.hostname, change.path, change.old, '→', change.new);
  cursor = data.nodeChanged.cursor;
};

const waitBeforeRetry = (error) => {
  const { code, retryable, retryAfter = 1 } = error.errors?.[0]?.extensions ?? {};
  if (code === 'CURSOR_TOO_OLD') cursor = null;
  // The close code 4403 means that the server rejected the key.
  else if (retryable === false || error.message.includes('event 4403')) throw error;
  console.error(`Retrying: ${error.message}`);
  return timer(retryAfter * 1_000);
};

defer(async () => cursor ?? loadNodes())
  .pipe(
    concatMap(() => client.subscribe({ query: watchNodes, variables: { after: cursor } })),
    tap(handleResult),
    repeat({ delay: 1_000 }),
    retry({ delay: waitBeforeRetry }),
  )
  .subscribe();
