// Selects the clusters that an object query covers: the one it names, or all that are visible to the caller.
import type { Requester } from '../../audit/actor.ts';
import type { GetClusterScope } from '../../hosts/actions.ts';
import type { Cluster } from './cluster.ts';
import { listClustersInScope } from './find.ts';
import type { Clusters } from './registry.ts';

/** The result is empty if the named cluster is unknown or out of scope. Dissolved clusters are excluded. */
export const listQueriedClusters = (
  { clusters, scopeOf, requester }: { clusters: Clusters; scopeOf: GetClusterScope; requester: Requester },
  id: string | null | undefined,
): Cluster[] =>
  listClustersInScope(clusters, scopeOf(requester)).filter(
    (cluster) => (id == null || cluster.id === id) && !cluster.dissolvedAt,
  );
