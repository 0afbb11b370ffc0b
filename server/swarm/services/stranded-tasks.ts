// Recognizes waiting tasks that Swarm no longer tries to place. Every write raises the spec version of a service, and
// the scheduler drops a task with an older version from its queue at the next attempt that finds no node (swarmkit
// manager/scheduler/scheduler.go, `noSuitableNode`; https://github.com/moby/moby/issues/53722). Global services have
// another queue, and a write replaces the tasks of a job. All functions are pure.
import { isDeepStrictEqual } from 'node:util';
import type { TaskSpec } from '../../../shared/service-spec.ts';
import { mutationStep } from '../../platform/next-step.ts';
import { chain } from '../../platform/steps/command.ts';
import { skep } from '../../platform/steps/skep.ts';
import type { Cause } from '../tasks/task-cause.ts';
import { hasNotEnded, isEnding, type Task } from '../tasks/tasks.ts';
import { getServiceKind } from './kinds/service-kind.ts';
import { groupTasksBySlot, isUpdating } from './rollout/rollout-status.ts';
import type { Service } from './swarm-service.ts';

type ServiceTasks = { service: Service; tasks: readonly Task[] };

const isDesired = (task: Task): boolean => hasNotEnded(task) && !isEnding(task);

export const countWaitingReplicas = ({ service, tasks }: ServiceTasks): number =>
  service.mode === 'REPLICATED'
    ? new Set(tasks.filter((task) => isDesired(task) && task.nodeId === null).map(({ slot }) => slot)).size
    : 0;

/**
 * Whether a forced update would replace only waiting tasks, and neither stop a task nor repeat a run. The service
 * could be a migration unless its kind is certain, and Docker's rollback after that run would start a second one.
 */
export const canReplaceWaitingTasks = (read: ServiceTasks): boolean => {
  const { service, tasks } = read;
  if (countWaitingReplicas(read) < (service.replicas || 1)) return false;
  const { kind, isCertain } = getServiceKind(read);
  return (
    kind === 'server' &&
    (isCertain || service.updateConfig?.failureAction !== 'rollback') &&
    !tasks.some((task) => isDesired(task) && task.nodeId !== null)
  );
};

/**
 * The API shows neither spec versions nor the queue, so this compares times. The task is stranded for certain if a node
 * fits it as well. A task that an update is about to replace does not count.
 */
export const mayBeStranded = (service: Service, task: Task): boolean =>
  service.mode === 'REPLICATED' &&
  task.state === 'PENDING' &&
  task.desiredState === 'RUNNING' &&
  task.error !== null &&
  service.canRollBack &&
  service.updatedAt.getTime() > Date.parse(task.createdAt) &&
  !isUpdating(service) &&
  isDeepStrictEqual((task.spec as TaskSpec).Placement?.Constraints ?? [], service.constraints);

/**
 * Scaling down first removes the slots without a node, and in no fixed order with them those that have two tasks, as
 * during an update (swarmkit orchestrator/replicated/services.go).
 */
export const mayStopPlacedTask = ({ service, tasks }: ServiceTasks, replicas: number): boolean => {
  const slots = [...groupTasksBySlot(service, tasks.filter(isDesired)).values()];
  const placed = slots.filter((slot) => slot.some(({ nodeId }) => nodeId !== null));
  return replicas < placed.length || (replicas < slots.length && placed.some((slot) => slot.length > 1));
};

/** The waiting tasks may start before the user runs the step, which must then not stop a task in their place. */
export const explainStrandedTask = (clusterId: string, read: ServiceTasks): Cause => {
  const { name, replicas } = read.service;
  const placedCount = Math.max((replicas ?? 0) - countWaitingReplicas(read), 0);
  const summary = 'Docker no longer tries to start its waiting task';
  return {
    summary,
    text: `${summary}, although a node fits now, because the service was changed while the task waited`,
    next: canReplaceWaitingTasks(read)
      ? mutationStep('Replace the waiting task', skep.forceUpdate(name), clusterId)
      : mutationStep(
          'Scale down and up again, which replaces only the waiting tasks',
          chain(skep.removeWaitingTasks(name, placedCount), skep.scaleService(name, replicas ?? 0)),
          clusterId,
        ),
  };
};
