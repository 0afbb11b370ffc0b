// Pure functions that derive a service's rollout status and its obstacles from its tasks. For how the
// orchestrator handles an ended task, see swarmkit's manager/orchestrator/restart/restart.go.
import { isPullError } from '../../tasks/pull-error.ts';
import { hasCompleted, hasNotEnded, isDelayed, type Task } from '../../tasks/tasks.ts';
import { getServiceKind, restartsAfterSuccess } from '../kinds/service-kind.ts';
import type { ServiceRead } from '../read.ts';
import type { Service } from '../swarm-service.ts';

/** After this many failed pulls for a slot, the image is no longer waited for. */
const maxPullAttempts = 3;

export type RolloutStatus = {
  /** The ids of the running, up-to-date tasks. */
  running: string[];
  /** The number of tasks that run, or for a job that have completed. */
  done: number;
  desired: number;
  /** All tasks run, however briefly so far. For a job, its last run has completed. */
  isReached: boolean;
  /** None of the missing tasks will be started any more. For a job, its last run has failed. */
  isOver: boolean;
  /**
   * The ended tasks on which `isOver` rests, because they have no successor. In a crash loop that is true of each
   * task for a moment.
   */
  abandoned: string[];
};

type ServiceTasks = Pick<ServiceRead, 'service' | 'upToDate'> & { tasks: readonly Task[] };

export const isGlobal = ({ mode }: Service): boolean => mode.startsWith('GLOBAL');
export const isJob = ({ mode }: Service): boolean => mode.endsWith('_JOB');

/**
 * A task that was stopped for its health check is COMPLETE if it exits with code 0, but has an error.
 * When two tasks of a node are stopped at once, the engine can fail one because their network is already removed.
 */
export const hasFailed = ({ state, error }: Task): boolean =>
  (state === 'FAILED' || state === 'REJECTED' || (state === 'COMPLETE' && Boolean(error))) &&
  !error?.startsWith('error while removing network');

/** A task is also rejected when its node no longer fits, which is no fault of the service. */
export const hasCrashed = (task: Task): boolean =>
  hasFailed(task) && !task.error?.endsWith('no longer meets constraints');

/** Jobs have no updater, so the state that a rollback gives them never changes. */
export const getUpdateState = (service: Service): string | null =>
  isJob(service) ? null : (service.updateStatus?.state ?? null);

/** During an update, the managers decide what happens to a failed task. */
export const isUpdating = (service: Service): boolean =>
  ['updating', 'rollback_started'].includes(getUpdateState(service) ?? '');

export const isPaused = (service: Service): boolean =>
  ['paused', 'rollback_paused'].includes(getUpdateState(service) ?? '');

/** Successive tasks share a key: their slot, or their node for a global service. */
const createSlotKeyGetter =
  (service: Service) =>
  ({ slot, nodeId, id }: Task): string =>
    isGlobal(service) ? (nodeId ?? id) : String(slot);

/** Groups the tasks by slot or node, newest first. */
export const groupTasksBySlot = (service: Service, tasks: readonly Task[]): Map<string, Task[]> => {
  const slots = new Map<string, Task[]>();
  for (const task of [...tasks].sort((a, b) => (a.createdAt < b.createdAt ? 1 : -1))) {
    const slotKey = createSlotKeyGetter(service)(task);
    slots.set(slotKey, [...(slots.get(slotKey) ?? []), task]);
  }
  return slots;
};

/** Whether the task exited with code 0 and gets no successor. */
export const hasExitedForGood = (service: Service, task: Task): boolean =>
  hasCompleted(task) && !restartsAfterSuccess(service);

/** Whether the task exited with code 0 in a service that is meant to end. */
export const isFinishedRun = (read: Omit<ServiceTasks, 'upToDate'>, task: Task | undefined): boolean =>
  hasCompleted(task) && getServiceKind(read).kind !== 'server';

/**
 * Whether a slot's last run succeeded, and it now has no task or one that waits out its delay. A waiting task that
 * was stopped with its node is skipped, but not one that an update replaced, because a run follows that at once.
 */
const isIdleAfterSuccess = (read: ServiceTasks, [newest, ...earlier]: readonly Task[]): boolean => {
  if (!newest || !read.upToDate.has(newest.id)) return false;
  if (!isDelayed(newest) || !restartsAfterSuccess(read.service)) return isFinishedRun(read, newest);
  const lastRun = earlier.find(
    (task) => hasCompleted(task) || hasCrashed(task) || !read.upToDate.has(task.id),
  );
  return !hasCrashed(newest) && isFinishedRun(read, lastRun);
};

/**
 * A restarted task gets a successor immediately. The successor waits out the restart delay with the desired
 * state READY, even if it was already rejected for a missing image.
 */
const isUnderway = (task: Task): boolean => hasNotEnded(task) || isDelayed(task);

/** Whether a slot's newest task still has an earlier spec. Tasks that were stopped on purpose do not count. */
export const hasOutdatedTasks = ({ service, tasks, upToDate }: ServiceTasks): boolean =>
  [...groupTasksBySlot(service, tasks).values()].some(
    ([newest]) =>
      newest !== undefined &&
      !upToDate.has(newest.id) &&
      newest.desiredState !== 'REMOVE' &&
      (['READY', 'RUNNING'].includes(newest.desiredState) || hasExitedForGood(service, newest)),
  );

/**
 * Swarm also pauses an update when a new task exits with code 0. That is no failure if the service is meant
 * to end and the update has reached every slot.
 */
export const isPausedByFailure = (read: ServiceTasks): boolean => {
  const { service, tasks, upToDate } = read;
  if (!isPaused(service)) return false;
  const current = tasks.filter(({ id }) => upToDate.has(id));
  const slots = [...groupTasksBySlot(service, current).values()];
  return (
    hasOutdatedTasks(read) ||
    !current.some((task) => isFinishedRun(read, task)) ||
    slots.some((slotTasks) => !isIdleAfterSuccess(read, slotTasks) && slotTasks.some(hasFailed))
  );
};

const getJobStatus = ({ service, tasks, upToDate }: ServiceTasks): RolloutStatus => {
  const current = tasks.filter(({ id }) => upToDate.has(id));
  const slots = [...groupTasksBySlot(service, current).values()].filter(
    // A global job does not wait for a node that was drained or lost.
    ([newest]) =>
      newest && (newest.desiredState !== 'SHUTDOWN' || hasCrashed(newest) || newest.state === 'COMPLETE'),
  );
  const open = slots.filter((slotTasks) => !slotTasks.some(hasCompleted));
  const done = slots.length - open.length;
  const desired = isGlobal(service) ? slots.length : (service.replicas ?? 1);
  const { condition, maxAttempts, windowSeconds } = service.restartPolicy ?? {};
  // Swarm refills the slot of a failed task whenever another task ends, whatever the restart policy says.
  const maxRestarts = condition === 'none' ? 0 : (!windowSeconds && maxAttempts) || Number.POSITIVE_INFINITY;
  const isExhausted = open.some((slotTasks) => slotTasks.filter(hasFailed).length > maxRestarts);
  const abandoned = isExhausted || current.some(isUnderway) ? [] : current.filter(hasFailed);
  return {
    running: current.filter(({ state }) => state === 'RUNNING').map(({ id }) => id),
    done,
    desired,
    isReached: done >= desired,
    isOver: done < desired && (isExhausted || abandoned.length > 0),
    abandoned: abandoned.map(({ id }) => id),
  };
};

export const getRolloutStatus = (read: ServiceTasks): RolloutStatus => {
  const { service, tasks, upToDate } = read;
  if (isJob(service)) return getJobStatus(read);
  const getSlotKey = createSlotKeyGetter(service);
  const retained = tasks.filter(({ desiredState }) => desiredState !== 'REMOVE');
  const upToDateBySlot = groupTasksBySlot(
    service,
    retained.filter(({ id }) => upToDate.has(id)),
  );
  // After a return to an earlier spec, the tasks that completed back then match the spec again.
  const complete = [...groupTasksBySlot(service, retained)]
    .filter(([, slotTasks]) => isIdleAfterSuccess(read, slotTasks))
    .map(([key]) => key);
  const desiredRunning = tasks.filter(({ desiredState }) => desiredState === 'RUNNING');
  const running = desiredRunning.filter(({ state }) => state === 'RUNNING');
  const current = running.filter(({ id }) => upToDate.has(id));
  const done = new Set([...current.map(getSlotKey), ...complete]);
  // A node whose task has exited still needs one, although no task there has the desired state RUNNING.
  const exited = [...upToDateBySlot]
    .filter(
      ([, [newest]]) =>
        newest && (isDelayed(newest) || hasCrashed(newest) || hasExitedForGood(service, newest)),
    )
    .map(([key]) => key);
  const desired = isGlobal(service)
    ? new Set([...desiredRunning.map(getSlotKey), ...complete, ...exited]).size
    : (service.replicas ?? 0);
  // Docker retains finished runs in the slots that a service lost when it was scaled down.
  const isDone =
    (done.size === desired || (done.size > desired && !retained.some(isUnderway))) &&
    running.length === current.length;
  const abandonedSlots = [...upToDateBySlot].filter(
    ([key, slotTasks]) => !done.has(key) && !slotTasks.some(isUnderway),
  );
  return {
    running: current.map(({ id }) => id),
    done: current.length,
    desired,
    isReached: isDone && !isUpdating(service),
    isOver:
      !isUpdating(service) && abandonedSlots.length > 0 && abandonedSlots.length + done.size === desired,
    abandoned: abandonedSlots.flatMap(([, [newest]]) => newest?.id ?? []),
  };
};

/**
 * Whether a slot's task finds no node or address. A task that waits for its predecessor to stop is only slow.
 */
export const hasUnschedulableTask = (service: Service, tasks: readonly Task[]): boolean =>
  [...groupTasksBySlot(service, tasks).values()].some(
    (slotTasks) =>
      (slotTasks[0]?.state === 'NEW' || (slotTasks[0]?.state === 'PENDING' && slotTasks[0].error)) &&
      !slotTasks.some(({ state, desiredState }) => state === 'RUNNING' && desiredState !== 'RUNNING'),
  );

/**
 * Whether tasks fail repeatedly in a slot or on a node. A task that failed once, or is starting, may only be
 * slow.
 */
export const keepsFailing = (service: Service, tasks: readonly Task[]): boolean =>
  [...groupTasksBySlot(service, tasks).values()].some(
    (slotTasks) =>
      !['PREPARING', 'STARTING', 'RUNNING'].includes(slotTasks[0]?.state ?? '') &&
      slotTasks.filter(({ error }) => error).length > 1,
  );

/**
 * Whether every missing task has repeatedly failed to pull its image, which the engine would retry forever.
 * @param tasks the current tasks; earlier ones with the same spec do not count.
 */
export const lacksImage = ({ service, tasks, upToDate }: ServiceTasks): boolean => {
  const upToDateTasks = tasks.filter(({ id }) => upToDate.has(id));
  const missing = [...groupTasksBySlot(service, upToDateTasks).values()].filter(
    (slotTasks) => !slotTasks.some(({ state }) => state === 'RUNNING' || state === 'COMPLETE'),
  );
  const failures = missing.map(
    (slotTasks) => slotTasks.filter(({ error }) => isPullError(error ?? '')).length,
  );
  return !isUpdating(service) && missing.length > 0 && failures.every((count) => count >= maxPullAttempts);
};
