// Fields that link clusters, hosts and operations to their nodes.

import { builder, pageArgs, withPermission } from '../../../graphql/builder.ts';
import type { Context } from '../../../graphql/context.ts';
import { dependsOn } from '../../../graphql/projection.ts';
import { getHostNodeId } from '../../../hosts/host.ts';
import { HostRef } from '../../../hosts/schema/host.ts';
import { OperationTargetRef } from '../../../operations/schema/operation.ts';
import { listClustersInScope } from '../../clusters/find.ts';
import { findDownSince } from '../../clusters/health/node-presence.ts';
import { ClusterRef } from '../../clusters/schema/cluster.ts';
import { findSuccessor } from '../../clusters/successor.ts';
import { hasNotEnded } from '../../tasks/tasks.ts';
import { type NodeView, toNodeView } from '../node.ts';
import { NodeFilterInput } from './filter.ts';
import { NodeConnection, NodeRef } from './node.ts';
import { paginateNodes } from './queries.ts';
import { TaskRef } from './task.ts';

builder.objectField(ClusterRef, 'nodes', (t) =>
  t.field({
    type: NodeConnection,
    ...dependsOn('itself'),
    description: 'The cluster’s nodes, sorted by hostname. `first`: 0 to 1,000.',
    args: {
      filter: t.arg({ type: NodeFilterInput }),
      ...pageArgs(t.arg),
    },
    resolve: (cluster, args, context) => paginateNodes(context, [cluster], args),
  }),
);

/** Finds the node's current state in any cluster that the caller may see. */
const findVisibleNode = (id: string | null, { clusters, scopeOf, requester }: Context): NodeView | null => {
  if (id === null) return null;
  for (const cluster of listClustersInScope(clusters, scopeOf(requester))) {
    const node = cluster.nodes.get(id);
    if (node) return toNodeView(cluster, node);
  }
  return null;
};

const nodeFieldOptions = withPermission('cluster:read', 'The node as it is now. Null if it is gone.');
builder.objectField(OperationTargetRef, 'node', (t) =>
  t.field({
    type: NodeRef,
    nullable: true,
    ...nodeFieldOptions,
    resolve: ({ kind, id }, _, context) => {
      if (kind === 'NODE') return findVisibleNode(id, context);
      const host = kind === 'HOST' && id ? context.hosts.find(id) : null;
      return host && findVisibleNode(getHostNodeId(host), context);
    },
  }),
);
builder.objectField(HostRef, 'node', (t) =>
  t.field({
    type: NodeRef,
    nullable: true,
    ...nodeFieldOptions,
    resolve: (host, _, context) => findVisibleNode(getHostNodeId(host), context),
  }),
);
builder.objectField(NodeRef, 'isSuperseded', (t) =>
  t.boolean({
    ...dependsOn('clusters'),
    description:
      'It is Down, and its host has joined the cluster again as another node. It can only be removed.',
    resolve: ({ id }, _, { clusters, hosts }) => {
      const cluster = clusters.findByNode(id);
      return cluster ? findSuccessor(hosts, cluster, id) !== undefined : false;
    },
  }),
);
// A task exposes only the hostname, because the full node would link back to its tasks.
builder.objectField(TaskRef, 'hostname', (t) =>
  t.string({
    nullable: true,
    description: 'The node that runs the task. Null if it has none yet or the node is gone.',
    resolve: ({ nodeId }, _, context) => findVisibleNode(nodeId, context)?.hostname ?? null,
  }),
);
builder.objectField(TaskRef, 'unknownSince', (t) =>
  t.field({
    type: 'DateTime',
    nullable: true,
    description:
      'When its node went down, by its status or its health, if the task had not ended. `state` is then only what the node last reported. Otherwise null.',
    resolve: (task, _, context) => {
      const node = hasNotEnded(task) ? findVisibleNode(task.nodeId, context) : null;
      const downSince = node && findDownSince(node);
      return downSince ? new Date(downSince) : null;
    },
  }),
);
