// Finds the old tasks whose replacement would write to their data if their node took tasks now. Swarm does not wait for
// the old task of a node that was Down (swarmkit manager/orchestrator/restart).

import { followsPin, isPinHeld } from '../../../../shared/service-pins.ts';
import { listActivatedNodeIds, type NextStep, viewStep } from '../../../platform/next-step.ts';
import { skep } from '../../../platform/steps/skep.ts';
import type { Cluster } from '../../clusters/cluster.ts';
import type { NodeObservation } from '../../clusters/observe/observation.ts';
import { toNodeReference } from '../../nodes/node-reference.ts';
import type { OldTask } from '../../tasks/old-tasks.ts';
import { hasNotEnded, isEnding, type Task } from '../../tasks/tasks.ts';
import { toCachedImpactService } from '../impact-state.ts';
import type { SwarmState } from '../state.ts';
import { findServiceOfTask } from './old-task-reader.ts';

const isCurrent = (task: Task): boolean => hasNotEnded(task) && !isEnding(task);

type NodeLabels = NodeObservation['labels'];

/** A service whose replicas all have a node starts no further task, and a held pin keeps it off the node. */
const hasWaitingWriter = (
  state: SwarmState,
  clusterId: string,
  labels: NodeLabels,
  old: OldTask,
): boolean => {
  const service = findServiceOfTask(state, clusterId, old);
  if (!service || (followsPin(service) && isPinHeld(labels, service.name))) return false;
  const tasks = state.tasks(clusterId, service.id);
  const placed = tasks.filter((task) => task.id !== old.taskId && task.nodeId !== null && isCurrent(task));
  return (
    (service.mode !== 'REPLICATED' || placed.length < (service.replicas ?? 0)) &&
    toCachedImpactService(service, tasks).mounts.some(({ isExclusive }) => isExclusive)
  );
};

/** Returns the cached tasks that services with mounts have on the node. */
export const listTasksWithMounts = (state: SwarmState, clusterId: string, nodeId: string): Task[] =>
  state
    .services(clusterId)
    .flatMap(({ id, mounts }) => (mounts.length === 0 ? [] : state.tasks(clusterId, id)))
    .filter((task) => task.nodeId === nodeId);

/**
 * @param labels those of one node.
 * @param tasks the tasks of that node.
 * @param containers the task containers that run on its host. If they are unknown, the managers' view decides, which
 * misses the containers of orphaned, rejected and deleted tasks.
 */
export const listOldWriters = (
  state: SwarmState,
  clusterId: string,
  labels: NodeLabels,
  tasks: readonly Task[],
  containers: readonly OldTask[] | null = null,
): OldTask[] => {
  const currentIds = new Set(tasks.filter(isCurrent).map(({ id }) => id));
  const running =
    containers ??
    tasks.filter(hasNotEnded).flatMap(({ id, serviceId }) => {
      const service = state.service(clusterId, serviceId ?? '');
      return service ? { taskId: id, serviceId: service.id, serviceName: service.name } : [];
    });
  return running.filter(
    (task) => !currentIds.has(task.taskId) && hasWaitingWriter(state, clusterId, labels, task),
  );
};

/**
 * Replaces a step that activates a node with old writers by the advice to wait. It names no service, because a team
 * may read it.
 * @param listContainers returns the task containers that the agent of a node has last reported.
 */
export const postponeActivation = (
  state: SwarmState,
  cluster: Cluster,
  step: NextStep,
  listContainers: (nodeId: string) => readonly OldTask[] = () => [],
): NextStep => {
  const node = listActivatedNodeIds(step)
    .flatMap((id) => cluster.nodes.get(id) ?? [])
    .find(({ id, availability, status, labels }) => {
      if (availability === 'ACTIVE' || status.state === 'DOWN') return false;
      const tasks = listTasksWithMounts(state, cluster.id, id);
      // The report of containers is older than the managers' news that a task has stopped.
      const containers = listContainers(id).filter(
        ({ taskId }) => !tasks.some((task) => task.id === taskId && task.state === 'SHUTDOWN'),
      );
      return [null, containers].some(
        (known) => listOldWriters(state, cluster.id, labels, tasks, known).length > 0,
      );
    });
  if (!node) return step;
  return viewStep(
    `Wait until the old tasks on ${node.hostname} have stopped, or two tasks could write to the same data. Then activate the node`,
    skep.listNodeTasks(toNodeReference(node, cluster.nodes), node.id),
  );
};
