// Keeps the replicas of a node in maintenance with their data while the service runs on elsewhere. Docker cannot tie
// one replica to a node, so a confinement leaves them no other node. Swarm replaces no task for a new placement that its node
// satisfies (swarmkit manager/orchestrator/task.go, IsTaskDirty).

import { groupBy } from '../../../shared/group-by.ts';
import type { ServiceSpec } from '../../../shared/service-spec.ts';
import { stripTemporaryChanges, type TemporaryConfinement } from '../../../shared/temporary-changes.ts';
import type { NodeObservation } from '../clusters/observe/observation.ts';
import { toImpactService } from '../nodes/impact/state.ts';
import type { ServiceRead } from '../services/read.ts';
import { matchesAllConstraints } from '../tasks/constraints.ts';
import { hasNotEnded, isRunning } from '../tasks/tasks.ts';

export type ConfinementSettings = Omit<TemporaryConfinement, 'kind' | 'operationId'>;

/** Each one is a constraint, and a part of the label's value. */
const maxExcludedNodes = 100;

/**
 * @param nodes all nodes of the cluster.
 * @returns the settings, or why the replicas of the node cannot be confined.
 */
export const planConfinement = (
  { service, stored, tasks }: ServiceRead,
  nodes: readonly NodeObservation[],
  nodeId: string,
): ConfinementSettings | string => {
  const spec: ServiceSpec = stripTemporaryChanges(stored.spec);
  const { constraints, maxReplicas: userMaxReplicas, mounts, restarts } = toImpactService(service.id, spec);
  if (restarts === 'NEVER')
    return 'its restart condition is none, so Docker would not start the replica again';
  const tasksByNode = groupBy(
    tasks.filter((task) => task.nodeId && task.desiredState !== 'SHUTDOWN' && hasNotEnded(task)),
    (task) => task.nodeId,
  );
  const otherCounts = [...tasksByNode].flatMap(([id, { length }]) => (id === nodeId ? [] : length));
  const ownCount = tasksByNode.get(nodeId)?.length ?? 0;
  const maxReplicas = Math.min(
    userMaxReplicas || Infinity,
    ...(otherCounts.length > 0 ? otherCounts : [ownCount]),
  );
  const excludedNodeIds = nodes
    .filter(
      (node) => node.id !== nodeId && !tasksByNode.has(node.id) && matchesAllConstraints(constraints, node),
    )
    .map(({ id }) => id)
    .sort();
  if (excludedNodeIds.length > maxExcludedNodes)
    return `it may run on more than ${maxExcludedNodes} other nodes`;
  // Replicas above the limit start when the confinement ends, on any node. They must find data on each one.
  const hasDataPerSlot = mounts.some(({ holdsData, source }) => holdsData && source.includes('.Slot'));
  if (ownCount > maxReplicas && (hasDataPerSlot || excludedNodeIds.length > 0))
    return 'it has more replicas there than on another node, so Docker may start one of them elsewhere';
  return { nodeId, maxReplicas, userMaxReplicas, excludedNodeIds };
};

/** False if the spec already leaves the replicas no other node, as with a pin on several hosts. */
export const changesPlacement = ({
  maxReplicas,
  userMaxReplicas,
  excludedNodeIds,
}: ConfinementSettings): boolean => maxReplicas !== userMaxReplicas || excludedNodeIds.length > 0;

/** Whether all replicas run, or as many as the confinement has room for. */
export const canReleaseConfinement = (
  { nodeId, maxReplicas }: TemporaryConfinement,
  { service, tasks }: Pick<ServiceRead, 'service' | 'tasks'>,
  nodes: Iterable<NodeObservation>,
): boolean => {
  const running = tasks.filter(isRunning);
  const isFull = (id: string): boolean => running.filter((task) => task.nodeId === id).length >= maxReplicas;
  return (
    running.length >= (service.replicas ?? 0) ||
    (isFull(nodeId) &&
      [...nodes].every((node) => isFull(node.id) || !matchesAllConstraints(service.constraints, node)))
  );
};
