// How far a service is, and what keeps it, told by its tasks. Pure. What an orchestrator does with a task that ends:
// swarmkit manager/orchestrator/restart/restart.go.
import { isPullError } from '../nodes/pull-error.ts';
import { describeMemoryLimitExceeded, explainAllocationWait } from '../nodes/task-cause.ts';
import { hasNotEnded, type Task } from '../nodes/tasks.ts';
import type { ServiceRead } from './read.ts';
import type { Service } from './swarm-service.ts';

const namedErrors = 3;
/** An image that could not be had so often for a task is not waited for any longer. */
const pullTries = 3;

/** `running`: ids of the tasks that count. `isOver`: nothing that is missing will be started any more. */
export type Standing = { running: string[]; desired: number; isReached: boolean; isOver: boolean };

export const isGlobal = ({ mode }: Service): boolean => mode.startsWith('GLOBAL');
export const isJob = ({ mode }: Service): boolean => mode.endsWith('_JOB');

/** Meanwhile the managers decide what becomes of a task that fails. */
const isUpdating = ({ updateStatus }: Service): boolean =>
  ['updating', 'rollback_started'].includes(updateStatus?.state ?? '');

/** What one task after the other takes: a slot, or a node. */
const placeOf =
  (service: Service) =>
  ({ slot, nodeId, id }: Task): string =>
    isGlobal(service) ? (nodeId ?? id) : String(slot);

/** The tasks of each place, the newest first. */
export const byPlace = (service: Service, tasks: readonly Task[]): Map<string, Task[]> => {
  const places = new Map<string, Task[]>();
  for (const task of [...tasks].sort((a, b) => (a.createdAt < b.createdAt ? 1 : -1))) {
    const place = placeOf(service)(task);
    places.set(place, [...(places.get(place) ?? []), task]);
  }
  return places;
};

/** It ended well, and is not started again. */
export const isComplete = ({ restartPolicy }: Service, task: Task | undefined): boolean =>
  task?.state === 'COMPLETE' && ['none', 'on-failure'].includes(restartPolicy?.condition ?? 'any');

export const standingOf = ({ service, tasks, upToDate }: Omit<ServiceRead, 'began'>): Standing => {
  const place = placeOf(service);
  const present = byPlace(
    service,
    tasks.filter(({ id }) => upToDate.has(id)),
  );
  const complete = [...present].filter(([, own]) => isComplete(service, own[0])).map(([key]) => key);
  const meant = tasks.filter(({ desiredState }) => desiredState === 'RUNNING');
  const running = meant.filter(({ state }) => state === 'RUNNING');
  const current = running.filter(({ id }) => upToDate.has(id));
  const done = new Set([...current.map(place), ...complete]);
  const desired = isGlobal(service)
    ? new Set([...meant.map(place), ...complete]).size
    : (service.replicas ?? 0);
  const isDone = done.size === desired && running.length === current.length;
  // A task that is started again has a successor at once. It waits for its delay with the desired state READY, also when
  // its image is missing and it was rejected already.
  const isComing = (task: Task): boolean => hasNotEnded(task) || task.desiredState === 'READY';
  const given = [...present].filter(([key, own]) => !done.has(key) && !own.some(isComing));
  return {
    running: current.map(({ id }) => id),
    desired,
    // A job is taken, and then runs for as long as it does.
    isReached: (isDone || isJob(service)) && !isUpdating(service),
    isOver:
      !isJob(service) && !isUpdating(service) && given.length > 0 && given.length + done.size === desired,
  };
};

/** What the engine says of a task that failed, and what that leaves out. */
const errorOf = (service: Service, task: Task): string | null => {
  const { memoryLimitBytes } = service.resources;
  return task.error &&
    memoryLimitBytes &&
    (task.endedByOomKill || /non-zero exit \(137\)(?:: [^:]*)?$/.test(task.error))
    ? `${task.error}: ${task.endedByOomKill ? '' : 'killed, most likely because '}${describeMemoryLimitExceeded(memoryLimitBytes)}`
    : task.error;
};

/**
 * What tasks say is wrong: of each slot or node the newest word, with how many say the same. Each task is new for a moment, so
 * that one waits is told only where none has failed.
 */
export const reasonsOf = (service: Service, tasks: readonly Task[]): string[] => {
  const counts = new Map<string, number>();
  for (const own of byPlace(service, tasks).values()) {
    const waiting = own[0]?.state === 'NEW' ? explainAllocationWait(service).text : null;
    const reason = own.map((task) => errorOf(service, task)).find((text) => text) ?? waiting;
    if (reason) counts.set(reason, (counts.get(reason) ?? 0) + 1);
  }
  return [...counts]
    .slice(0, namedErrors)
    .map(([reason, count]) => (count > 1 ? `${reason} (${count} tasks)` : reason));
};

/** Whether a slot's task finds no node or address. One that waits for the end of the task before it is only slow. */
export const findsNoPlace = (service: Service, tasks: readonly Task[]): boolean =>
  [...byPlace(service, tasks).values()].some(
    (own) =>
      (own[0]?.state === 'NEW' || (own[0]?.state === 'PENDING' && own[0].error)) &&
      !own.some(({ state, desiredState }) => state === 'RUNNING' && desiredState !== 'RUNNING'),
  );

/** Whether one task after the other fails on a slot or node. One that failed once, or is starting, may be only slow. */
export const keepsFailing = (service: Service, tasks: readonly Task[]): boolean =>
  [...byPlace(service, tasks).values()].some(
    (own) =>
      !['PREPARING', 'STARTING', 'RUNNING'].includes(own[0]?.state ?? '') &&
      own.filter(({ error }) => error).length > 1,
  );

/**
 * Whether what is missing was tried several times and found no image: the engine would try for ever.
 * @param tasks those of now: earlier ones of the same specification do not count.
 */
export const lacksImage = ({ service, tasks, upToDate }: Omit<ServiceRead, 'began'>): boolean => {
  const present = tasks.filter(({ id }) => upToDate.has(id));
  const missing = [...byPlace(service, present).values()].filter(
    (own) => !own.some(({ state }) => state === 'RUNNING'),
  );
  const failures = missing.map((own) => own.filter(({ error }) => isPullError(error ?? '')).length);
  return !isUpdating(service) && missing.length > 0 && failures.every((count) => count >= pullTries);
};
