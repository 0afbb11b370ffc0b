// Counts the items of the lists that the server has in memory, for the cost of a query.
import type { Actor } from '../audit/actor.ts';
import type { Deps } from '../graphql/context.ts';
import { isHostInScope } from '../hosts/actions.ts';
import { listClustersInScope } from '../swarm/clusters/find.ts';
import type { ListSizes } from './document-cost.ts';

/** Only what the actor may list is counted, so neither a cost nor a refusal reveals anything else. */
export const countListSizes = (
  { clusters, hosts, principals }: Pick<Deps, 'clusters' | 'hosts' | 'principals'>,
  actor: Actor,
): ListSizes => {
  const listClusters = (includesStackGrants: boolean) =>
    listClustersInScope(clusters, principals.getClusterScope(actor, 'cluster:read', includesStackGrants));
  // A grant for stacks shows the name of its cluster, but neither nodes nor hosts.
  const nodeCounts = listClusters(false).map(({ nodes }) => nodes.size);
  const hostScope = principals.getClusterScope(actor, 'host:read', false);
  return new Map([
    ['Query.clusters', listClusters(true).length],
    ['Query.nodes', nodeCounts.reduce((sum, count) => sum + count, 0)],
    ['Cluster.nodes', Math.max(0, ...nodeCounts)],
    ['Query.hosts', hosts.sorted().filter((host) => isHostInScope(host, hostScope)).length],
  ]);
};
