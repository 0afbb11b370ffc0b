// Queries that the tests in this folder share.
import type { GraphQLRequester } from '../../../../lab/client.ts';
import { until } from '../../../support/until.ts';

/** Reads the current state of the cluster. */
export const readCluster = async (graphql: GraphQLRequester, id: string): Promise<Record<string, any>> => {
  const { cluster } = await graphql(
    `query($id: ID!) { cluster(id: $id) {
      id name state watcher { stale trouble }
      quorum { managers reachable needed tolerates advice }
      nodes { edges { node { id hostname role observedRole managerStatus { leader reachability } status { state } host { id } } } }
    } }`,
    { id },
  );
  return cluster;
};

/** Waits until the cluster is in `state`, and returns it. */
export const waitForClusterState = (
  graphql: GraphQLRequester,
  id: string,
  state: string,
  timeoutMs = 90_000,
): Promise<Record<string, any>> => {
  let lastObserved = '';
  return until(
    async () => {
      const cluster = await readCluster(graphql, id);
      lastObserved = JSON.stringify({
        state: cluster.state,
        quorum: cluster.quorum,
        watcher: cluster.watcher,
      });
      return cluster.state === state ? cluster : null;
    },
    `the cluster is ${state}`,
    timeoutMs,
  ).catch((error: unknown) => {
    throw new Error(`${error instanceof Error ? error.message : String(error)}; it is ${lastObserved}`, {
      cause: error,
    });
  });
};
