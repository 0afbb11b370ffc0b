// A simplified scheduler. It chooses the node for a task by constraints, memory reservations and replica limits.

import { meetsConstraints } from './constraints.ts';
import { getNumber, getObject, type JsonObject } from './json-fields.ts';
import type { Cluster, Service, SwarmNode, Task, World } from './model.ts';
import { TERMINAL_STATES } from './task-status.ts';

export const NODE_MEMORY_BYTES = 25_000_000_000;

/** A node that is Unknown after an election keeps its tasks (swarmkit orchestrator/task.go, InvalidNode). */
export const canKeepRunningOn = (service: Service, node: SwarmNode): boolean =>
  node.state !== 'down' && node.spec.Availability !== 'drain' && meetsConstraints(service, node);

export const canStartOn = (service: Service, node: SwarmNode): boolean =>
  canKeepRunningOn(service, node) && node.state === 'ready' && node.spec.Availability === 'active';

const countTasksByNode = (cluster: Cluster, service?: Service): Map<string | undefined, number> => {
  const counts = new Map<string | undefined, number>();
  for (const { nodeId, serviceId, desiredState } of cluster.tasks.values())
    if (desiredState === 'running' && (!service || service.id === serviceId))
      counts.set(nodeId, (counts.get(nodeId) ?? 0) + 1);
  return counts;
};

const formatNodeCount = (count: number): string => `${count} node${count === 1 ? '' : 's'}`;

const getReservedBytes = (template: JsonObject): number =>
  getNumber(getObject(getObject(template, 'Resources'), 'Reservations'), 'MemoryBytes');

/**
 * Returns a filter for the nodes that have the memory for one more task of the service. A task holds its reservation
 * until it has ended, whatever its desired state (swarmkit scheduler, `updateTask`).
 */
export const createMemoryFilter = (cluster: Cluster, service: Service): ((node: SwarmNode) => boolean) => {
  const neededBytes = getReservedBytes(getObject(service.spec, 'TaskTemplate'));
  if (neededBytes === 0) return () => true;
  const usedBytes = new Map<string | undefined, number>();
  for (const { nodeId, state, spec } of cluster.tasks.values())
    if (state !== 'pending' && !TERMINAL_STATES.has(state))
      usedBytes.set(nodeId, (usedBytes.get(nodeId) ?? 0) + getReservedBytes(spec));
  return ({ id }) => (usedBytes.get(id) ?? 0) + neededBytes <= NODE_MEMORY_BYTES;
};

/** Each node counts for the first filter that it fails. @param fullCount the nodes that fail only the replica limit. */
const formatSchedulingError = (cluster: Cluster, service: Service, fullCount: number): string => {
  const nodes = [...cluster.nodes.values()];
  const available = nodes.filter((node) => node.state === 'ready' && node.spec.Availability === 'active');
  const fittingCount = available.filter(createMemoryFilter(cluster, service)).length;
  const reasons = [
    nodes.length > available.length &&
      `${formatNodeCount(nodes.length - available.length)} not available for new tasks`,
    available.length > fittingCount &&
      `insufficient resources on ${formatNodeCount(available.length - fittingCount)}`,
    fittingCount > fullCount &&
      `scheduling constraints not satisfied on ${formatNodeCount(fittingCount - fullCount)}`,
    fullCount > 0 && 'max replicas per node limit exceed',
  ];
  return `no suitable node (${reasons.filter(Boolean).join('; ')})`;
};

/** Returns the node for the next task of a service, or the error of a task that stays pending. */
export const chooseNode = (
  world: World,
  cluster: Cluster,
  service: Service,
): { node?: SwarmNode; error?: string } => {
  const totalCounts = countTasksByNode(cluster);
  const replicaCounts = countTasksByNode(cluster, service);
  const toOrder = ({ id, address }: SwarmNode): string => (world.placesByAddress ? address : id);
  // The tasks of other services only break a tie (swarmkit scheduler/scheduler.go, `nodeLess`).
  const candidates = [...cluster.nodes.values()]
    .filter((node) => canStartOn(service, node))
    .filter(createMemoryFilter(cluster, service))
    .map((node) => ({
      node,
      replicas: replicaCounts.get(node.id) ?? 0,
      total: totalCounts.get(node.id) ?? 0,
    }))
    .sort(
      (a, b) => a.replicas - b.replicas || a.total - b.total || (toOrder(a.node) < toOrder(b.node) ? -1 : 1),
    );
  const limit = getNumber(getObject(getObject(service.spec, 'TaskTemplate'), 'Placement'), 'MaxReplicas');
  const best = candidates.find(({ replicas }) => limit === 0 || replicas < limit);
  return best ? { node: best.node } : { error: formatSchedulingError(cluster, service, candidates.length) };
};

/** The scheduler does not retry a task that is older than its service's spec (swarmkit scheduler, `noSuitableNode`). */
export const dropOlderTasks = (service: Service, tasks: readonly Task[]): void => {
  for (const task of tasks)
    if (task.state === 'pending' && task.specVersion < service.specVersion) task.isDropped = true;
};
