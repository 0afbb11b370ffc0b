// Keeps a list of nodes and one node's details up to date: SKEP_URL=… SKEP_KEY=… node apollo.mjs <node>
// For a self-signed server, also set NODE_EXTRA_CA_CERTS to its certificate.
import { ApolloClient, ApolloLink, gql, HttpLink, InMemoryCache } from '@apollo/client';
import { GraphQLWsLink } from '@apollo/client/link/subscriptions';
import { createApolloCacheConfig } from '@skep/client/config';
import { concatMap, defer, repeat, retry, takeWhile, tap, timer } from 'rxjs';
import { socket } from './socket.mjs';

const { SKEP_URL, SKEP_KEY } = process.env;
const [ref] = process.argv.slice(2);

const client = new ApolloClient({
  cache: new InMemoryCache(createApolloCacheConfig()),
  link: ApolloLink.split(
    ({ operationType }) => operationType === 'subscription',
    new GraphQLWsLink(socket),
    new HttpLink({ uri: SKEP_URL, headers: { authorization: `Bearer ${SKEP_KEY}` } }),
  ),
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

const list = client.watchQuery({ query: listNodes });
const detail = client.watchQuery({ query: showNode, variables: { ref } });
list.subscribe(
  ({ data }) => data && console.log('list', JSON.stringify(data.nodes.edges.map(({ node }) => node))),
);
detail.subscribe(({ data }) => data && console.log('detail', JSON.stringify(data.node)));

let cursor = null;

const load = async () => {
  const { data } = await list.refetch();
  await detail.refetch();
  cursor ??= data.nodes.eventCursor;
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

defer(load)
  .pipe(
    concatMap(() => client.subscribe({ query: watchNodes, variables: { after: cursor } })),
    tap(handleResult),
    // A cache does not add or remove rows. The subscription pauses during the refetch, whose response could
    // otherwise overwrite a newer event.
    takeWhile(({ data }) => data.nodeChanged.kind === 'UPDATED'),
    repeat(),
    retry({ delay: waitBeforeRetry }),
  )
  .subscribe();
