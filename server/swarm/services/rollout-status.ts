// Pure functions that derive a service's rollout status and its obstacles from its tasks. For how the
// orchestrator handles an ended task, see swarmkit's manager/orchestrator/restart/restart.go.
import { isPullError } from '../nodes/pull-error.ts';
import { describeMemoryLimitExceeded, explainAllocationWait } from '../nodes/task-cause.ts';
import { hasNotEnded, type Task } from '../nodes/tasks.ts';
import type { ServiceRead } from './read.ts';
import type { Service } from './swarm-service.ts';

const maxReportedErrors = 3;
/** After this many failed pulls for a slot, the image is no longer waited for. */
const maxPullAttempts = 3;

/**
 * `running` lists the ids of the running, up-to-date tasks. `isOver` means that none of the missing tasks
 * will be started any more.
 */
export type RolloutStatus = { running: string[]; desired: number; isReached: boolean; isOver: boolean };

export const isGlobal = ({ mode }: Service): boolean => mode.startsWith('GLOBAL');
export const isJob = ({ mode }: Service): boolean => mode.endsWith('_JOB');

/** During an update, the managers decide what happens to a failed task. */
const isUpdating = ({ updateStatus }: Service): boolean =>
  ['updating', 'rollback_started'].includes(updateStatus?.state ?? '');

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

/** Whether the task exited successfully and will not be restarted. */
export const isComplete = ({ restartPolicy }: Service, task: Task | undefined): boolean =>
  task?.state === 'COMPLETE' && ['none', 'on-failure'].includes(restartPolicy?.condition ?? 'any');

export const getRolloutStatus = ({ service, tasks, upToDate }: Omit<ServiceRead, 'began'>): RolloutStatus => {
  const getSlotKey = createSlotKeyGetter(service);
  const upToDateBySlot = groupTasksBySlot(
    service,
    tasks.filter(({ id }) => upToDate.has(id)),
  );
  const complete = [...upToDateBySlot]
    .filter(([, slotTasks]) => isComplete(service, slotTasks[0]))
    .map(([key]) => key);
  const desiredRunning = tasks.filter(({ desiredState }) => desiredState === 'RUNNING');
  const running = desiredRunning.filter(({ state }) => state === 'RUNNING');
  const current = running.filter(({ id }) => upToDate.has(id));
  const done = new Set([...current.map(getSlotKey), ...complete]);
  const desired = isGlobal(service)
    ? new Set([...desiredRunning.map(getSlotKey), ...complete]).size
    : (service.replicas ?? 0);
  const isDone = done.size === desired && running.length === current.length;
  // A restarted task gets a successor immediately. The successor waits out the restart delay with the desired
  // state READY, even if it was already rejected for a missing image.
  const isUnderway = (task: Task): boolean => hasNotEnded(task) || task.desiredState === 'READY';
  const abandonedSlots = [...upToDateBySlot].filter(
    ([key, slotTasks]) => !done.has(key) && !slotTasks.some(isUnderway),
  );
  return {
    running: current.map(({ id }) => id),
    desired,
    // A job counts as reached once it is accepted, however long it then runs.
    isReached: (isDone || isJob(service)) && !isUpdating(service),
    isOver:
      !isJob(service) &&
      !isUpdating(service) &&
      abandonedSlots.length > 0 &&
      abandonedSlots.length + done.size === desired,
  };
};

/** Returns the engine's error for a failed task, and adds the memory limit if that is the likely cause. */
const describeTaskError = (service: Service, task: Task): string | null => {
  const { memoryLimitBytes } = service.resources;
  return task.error &&
    memoryLimitBytes &&
    (task.endedByOomKill || /non-zero exit \(137\)(?:: [^:]*)?$/.test(task.error))
    ? `${task.error}: ${task.endedByOomKill ? '' : 'killed, most likely because '}${describeMemoryLimitExceeded(memoryLimitBytes)}`
    : task.error;
};

/**
 * Lists the newest error of each slot or node, with the number of tasks that share it. Every task is briefly
 * NEW, so waiting is reported only for slots without an error.
 */
export const summarizeTaskErrors = (service: Service, tasks: readonly Task[]): string[] => {
  const counts = new Map<string, number>();
  for (const slotTasks of groupTasksBySlot(service, tasks).values()) {
    const waiting = slotTasks[0]?.state === 'NEW' ? explainAllocationWait(service).text : null;
    const reason = slotTasks.map((task) => describeTaskError(service, task)).find((text) => text) ?? waiting;
    if (reason) counts.set(reason, (counts.get(reason) ?? 0) + 1);
  }
  return [...counts]
    .slice(0, maxReportedErrors)
    .map(([reason, count]) => (count > 1 ? `${reason} (${count} tasks)` : reason));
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
export const lacksImage = ({ service, tasks, upToDate }: Omit<ServiceRead, 'began'>): boolean => {
  const upToDateTasks = tasks.filter(({ id }) => upToDate.has(id));
  const missing = [...groupTasksBySlot(service, upToDateTasks).values()].filter(
    (slotTasks) => !slotTasks.some(({ state }) => state === 'RUNNING'),
  );
  const failures = missing.map(
    (slotTasks) => slotTasks.filter(({ error }) => isPullError(error ?? '')).length,
  );
  return !isUpdating(service) && missing.length > 0 && failures.every((count) => count >= maxPullAttempts);
};
