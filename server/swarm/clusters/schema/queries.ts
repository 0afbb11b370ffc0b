// Queries of clusters.

import { builder, withPermission } from '../../../graphql/builder.ts';
import type { Context } from '../../../graphql/context.ts';
import { dependsOn } from '../../../graphql/projection.ts';
import type { Cluster } from '../cluster.ts';
import { listClustersInScope } from '../find.ts';
import { ClusterRef } from './cluster.ts';

export const findVisibleCluster = (
  id: string | null,
  { clusters, scopeOf, requester }: Context,
): Cluster | null =>
  id === null
    ? null
    : (listClustersInScope(clusters, scopeOf(requester)).find((cluster) => cluster.id === id) ?? null);

builder.queryFields((t) => ({
  clusters: t.field({
    type: [ClusterRef],
    ...dependsOn('clusters'),
    ...withPermission('cluster:read', 'All clusters that you can see, sorted by name.'),
    resolve: (_, __, { clusters, scopeOf, requester }) =>
      [...listClustersInScope(clusters, scopeOf(requester))].sort((a, b) => (a.name < b.name ? -1 : 1)),
  }),
  cluster: t.field({
    type: ClusterRef,
    ...dependsOn('clusters'),
    nullable: true,
    ...withPermission('cluster:read', 'One cluster. Null if it does not exist or you may not see it.'),
    args: { id: t.arg.id({ required: true }) },
    resolve: (_, { id }, context) => findVisibleCluster(id, context),
  }),
}));
