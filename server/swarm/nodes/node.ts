// A node together with its cluster id, as queries and events return it.
import { type Cluster, getReportedHealth, type ObservedNode } from '../clusters/cluster.ts';
import type { NodeHealth } from '../clusters/health/node-health.ts';
import type { NodeObservation } from '../clusters/observe/observation.ts';

/** A node as last observed, or as it was at the time of an event. The events of earlier releases lack `health`. */
export type NodeView = NodeObservation & {
  clusterId: string;
  downSince?: string | null;
  health?: NodeHealth;
};

/** Drops Docker's nanoseconds, to match the precision of GraphQL's timestamps. */
const truncateToMilliseconds = (time: string): string => new Date(time).toISOString();

const views = new WeakMap<ObservedNode, NodeView>();

/**
 * An unchanged node always yields the same view object, so that derived values can be cached by its identity.
 */
export const toNodeView = (cluster: Cluster, node: ObservedNode): NodeView => {
  const [clusterId, health] = [cluster.id, getReportedHealth(cluster, node)];
  const cached = views.get(node);
  if (cached?.clusterId === clusterId && cached.health === health) return cached;
  const view = {
    ...node,
    joinedAt: truncateToMilliseconds(node.joinedAt),
    updatedAt: truncateToMilliseconds(node.updatedAt),
    clusterId,
    health,
  };
  views.set(node, view);
  return view;
};
