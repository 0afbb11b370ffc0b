// Queries of nodes.

import { builder, pageArgs, withPermission } from '../../../graphql/builder.ts';
import type { Context } from '../../../graphql/context.ts';
import { type PageArgs, paginateSorted } from '../../../graphql/pagination.ts';
import { dependsOn } from '../../../graphql/projection.ts';
import { Failure } from '../../../platform/failure.ts';
import type { Cluster } from '../../clusters/cluster.ts';
import { listClustersInScope } from '../../clusters/find.ts';
import { matchesNodeFilter, type NodeFilter, type NodeOrderField } from '../list.ts';
import { toNodeView } from '../node.ts';
import { NodeFilterInput, NodeOrderInput } from './filter.ts';
import { NodeConnection, NodeRef } from './node.ts';

type NodeListArgs = PageArgs & {
  filter?: NodeFilter | null | undefined;
  orderBy?: { field: NodeOrderField; direction: 'ASC' | 'DESC' } | null | undefined;
};

/** Returns a page of the nodes of some clusters, sorted by hostname by default. */
export const paginateNodes = (
  { sortedNodes, events }: Context,
  clusters: readonly Cluster[],
  { filter, orderBy, ...page }: NodeListArgs,
) => {
  const { nodes, order } = sortedNodes(clusters, {
    field: orderBy?.field ?? 'HOSTNAME',
    descending: orderBy?.direction === 'DESC',
  });
  const found = filter ? nodes.filter((node) => matchesNodeFilter(filter, node)) : nodes;
  return { ...paginateSorted(found, order, page), eventCursor: events.head() };
};

builder.queryFields((t) => ({
  nodes: t.field({
    type: NodeConnection,
    ...dependsOn('clusters'),
    ...withPermission(
      'cluster:read',
      'Nodes of all clusters that you can see. `first`: 0 to 1,000. Sorted by hostname by default, then by id.',
    ),
    args: {
      filter: t.arg({ type: NodeFilterInput }),
      orderBy: t.arg({ type: NodeOrderInput }),
      ...pageArgs(t.arg),
    },
    resolve: (_, args, context) =>
      paginateNodes(context, listClustersInScope(context.clusters, context.scopeOf(context.requester)), args),
  }),
  node: t.field({
    type: NodeRef,
    ...dependsOn('clusters'),
    nullable: true,
    ...withPermission(
      'cluster:read',
      'One node, of any cluster unless you name one. Null if it does not exist or you may not see it. AMBIGUOUS_REFERENCE: several nodes fit.',
    ),
    args: { ref: t.arg({ type: 'NodeRef', required: true }), cluster: t.arg.id() },
    resolve: (_, { ref, cluster }, { findNodes, requester }) => {
      try {
        const found = findNodes.one(ref, cluster ?? null, requester, { acrossClusters: true });
        return toNodeView(found.cluster, found.node);
      } catch (error) {
        if (error instanceof Failure && error.code === 'NOT_FOUND') return null;
        throw error;
      }
    },
  }),
}));
