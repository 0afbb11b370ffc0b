// A rebuild passes a name on to another cluster, so a subscription that used the name would fall silent. Its connection
// is closed instead, and its client subscribes again.

import type { Deps } from '../../graphql/context.ts';

export type ClusterFollower = { onClusterResolved(id: string): void; stop(): void };

/** @returns a function that follows the clusters of one connection. */
export const createRebuildWatcher = ({
  rebuilds,
}: Pick<Deps, 'rebuilds'>): ((reconnect: () => void) => ClusterFollower) => {
  const connections = new Set<{ clusterIds: Set<string>; reconnect: () => void }>();
  rebuilds.onChange(() => {
    for (const { clusterIds, reconnect } of connections)
      if ([...clusterIds].some((id) => rebuilds.find(id)?.isTakenOver)) reconnect();
  });
  return (reconnect) => {
    const connection = { clusterIds: new Set<string>(), reconnect };
    connections.add(connection);
    return {
      onClusterResolved: (id) => void connection.clusterIds.add(id),
      stop: () => void connections.delete(connection),
    };
  };
};
