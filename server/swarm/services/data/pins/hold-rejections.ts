// Recognizes the tasks that a late hold has rejected, and the slots that Swarm has given up because of them. Each
// rejection uses up a restart attempt (swarmkit manager/orchestrator/restart). All functions are pure, and need only the
// tasks, because the server may have been down during the hold.

import { followsPin } from '../../../../../shared/service-pins.ts';
import { hasCompleted, hasNotEnded, isEnding, type Task } from '../../../tasks/tasks.ts';
import { restartsAfterSuccess } from '../../kinds/service-kind.ts';
import { groupTasksBySlot } from '../../rollout/rollout-status.ts';
import type { Service } from '../../swarm-service.ts';

type ServiceTasks = { service: Service; tasks: readonly Task[] };

/** The old task may stop between an agent's decision to hold and its write. */
const lateWriteMs = 30_000;
/** An agent holds the pin of a slow update shortly before Swarm's wait of one minute ends. */
const slowStopMs = 50_000;

/** Whether `old` had not ended at that time. `updatedAt` is from the leader's clock, like the creation of a task. */
const wasLiveAt = (old: Task, atMs: number): boolean => hasNotEnded(old) || Date.parse(old.updatedAt) > atMs;

const listOverlappingPredecessors = (tasks: readonly Task[], task: Task): Task[] =>
  tasks.filter(
    (old) =>
      old.nodeId === task.nodeId &&
      isEnding(old) &&
      Date.parse(old.createdAt) < Date.parse(task.createdAt) &&
      wasLiveAt(old, Date.parse(task.createdAt)),
  );

/** A label that a user has removed gives the same error, but not while the task waits beside an old one. */
export const wasRejectedByHold = ({ service, tasks }: ServiceTasks, task: Task): boolean =>
  task.state === 'REJECTED' &&
  Boolean(task.error?.endsWith('no longer meets constraints')) &&
  followsPin(service) &&
  listOverlappingPredecessors(tasks, task).some(
    // The enforcer rejects all tasks of a node at once, so a task that it has rejected too is no predecessor.
    (old) => old.state !== 'REJECTED' && wasLiveAt(old, Date.parse(task.stateAt) - lateWriteMs),
  );

/**
 * Swarm keeps one more task of a slot than it has attempts, and deletes the one that ended first. If a hold has rejected
 * the first task of a slow update, that is the rejected task, and its slow predecessor is left in its place.
 */
const hasLostRejectedTask = ({ service, tasks }: ServiceTasks, attempts: readonly Task[]): boolean => {
  const [first, old] = attempts.slice(-2);
  const updatedAtMs = service.updateStatus?.startedAt?.getTime();
  if (!first || !old || updatedAtMs === undefined) return false;
  return (
    Date.parse(old.createdAt) < updatedAtMs &&
    Date.parse(first.createdAt) > updatedAtMs + slowStopMs &&
    listOverlappingPredecessors(tasks, first).includes(old)
  );
};

const getForceUpdate = ({ spec }: Task): unknown => spec.ForceUpdate ?? 0;

/** @param slotTasks newest first. */
const isStoppedByHold = (read: ServiceTasks, slotTasks: readonly Task[]): boolean => {
  const { service } = read;
  const [last] = slotTasks;
  // Swarm creates a replacement in the same write that shuts its predecessor down.
  if (last?.desiredState !== 'SHUTDOWN' || hasNotEnded(last) || !slotTasks.every(isEnding)) return false;
  const { condition, maxAttempts } = service.restartPolicy ?? {};
  if (condition === 'none') return wasRejectedByHold(read, last);
  if (!maxAttempts || (hasCompleted(last) && !restartsAfterSuccess(service))) return false;
  // The task that started the count, and its restarts. A forced update starts another count.
  const attempts = slotTasks.slice(0, maxAttempts + 1);
  return (
    attempts.some((task) => getForceUpdate(task) === getForceUpdate(last) && wasRejectedByHold(read, task)) ||
    (attempts.length > maxAttempts && hasLostRejectedTask(read, attempts))
  );
};

/** Returns the last task of each slot that Swarm would still restart if no hold had rejected one of its tasks. */
export const listTasksStoppedByHold = (read: ServiceTasks): Task[] => {
  const { service, tasks } = read;
  const { condition, maxAttempts } = service.restartPolicy ?? {};
  if (service.mode !== 'REPLICATED' || (condition !== 'none' && !maxAttempts) || !followsPin(service))
    return [];
  const slots = [...groupTasksBySlot(service, tasks).values()];
  // Swarm keeps earlier tasks of the slots that a service lost when it was scaled down.
  const missingCount = (service.replicas ?? 0) - slots.filter((slot) => !slot.every(isEnding)).length;
  return slots
    .flatMap((slotTasks) => (isStoppedByHold(read, slotTasks) ? slotTasks.slice(0, 1) : []))
    .slice(0, Math.max(0, missingCount));
};
