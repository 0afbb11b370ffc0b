// Recognizes a slot whose tasks end again and again, however they end, and also while its current task runs.
// All functions are pure.

import { kindLabel } from '../../../../shared/kind-settings.ts';
import { viewStep } from '../../../platform/next-step.ts';
import { skep } from '../../../platform/steps/skep.ts';
import {
  getDeclaredKind,
  getRestartDelayMs,
  restartsAfterSuccess,
} from '../../../swarm/services/kinds/service-kind.ts';
import { hasFailed, isJob } from '../../../swarm/services/rollout/rollout-status.ts';
import type { Service } from '../../../swarm/services/swarm-service.ts';
import type { Cause } from '../../../swarm/tasks/task-cause.ts';
import { getLifetimeMs, hasCompleted, hasNotEnded, type Task } from '../../../swarm/tasks/tasks.ts';
import { getStartupGraceMs, getStateAgeMs, isRunning } from './task-timing.ts';

export type RestartLoop = {
  lastEnded: Task;
  /** Null if the error of `lastEnded` has the cause. */
  cause: Cause | null;
  /** The tasks do run for a while. */
  isIntermittent: boolean;
  /** The tasks run for minutes or hours, or only two have crashed, so the slot is up most of the time. */
  isSlow: boolean;
};

/** A program that runs longer may end on purpose, such as a worker that exits after some jobs. */
const exitLoop = { count: 3, maxLifetimeMs: 120_000 };
/** A health check never kills a task on purpose. */
const healthLoop = { count: 2, maxLifetimeMs: 300_000 };
/** Crashes that are further apart count as separate incidents. */
const slowLoop = { count: 3, maxLifetimeMs: 6 * 3_600_000 };
/** Two crashes that are further apart may be a coincidence. */
const maxRepeatMs = 3_600_000;
const minStableMs = 30_000;
/** A task that lasts this long, including its restart delay, does work between two restarts. */
const intermittentAfterMs = 45_000;

const wasUnhealthy = ({ error }: Task): boolean => /unhealthy container(?::|$)/.test(error ?? '');

/** Whether the program exited with code 0 in a service that starts it again. */
const isRestartedAfterSuccess = (service: Service, task: Task): boolean =>
  hasCompleted(task) && restartsAfterSuccess(service);

/** The replacement of a task that just exited with code 0 passes through waiting states that explain nothing. */
export const getRestartGraceMs = (service: Service, slotTasks: readonly Task[], now: Date): number =>
  slotTasks
    .slice(0, 2)
    .some(
      (task) =>
        isRestartedAfterSuccess(service, task) && now.getTime() - Date.parse(task.stateAt) < minStableMs,
    )
    ? minStableMs
    : 0;

const explainExitZero = ({ name }: Service): Cause => {
  const summary = 'its program ends with exit code 0 and is started again';
  return {
    summary,
    text: `${summary}. A server must stay in the foreground. If it exits on purpose, add the service label ${kindLabel}=periodic; to run it only once, set its restart condition to on-failure`,
    next: viewStep('Read its last log lines', skep.showLogs(name)),
  };
};

/** Tasks that ended one after another, newest first. The loop is over once a task has lasted `stableMs`. */
type Series = { tasks: readonly Task[]; lifetimeMs: number; stableMs: number; isSlow: boolean };

const takeWhile = (tasks: readonly Task[], matches: (task: Task) => boolean): readonly Task[] => {
  const end = tasks.findIndex((task) => !matches(task));
  return end === -1 ? tasks : tasks.slice(0, end);
};

const findFastSeries = (ended: readonly Task[]): Series | null => {
  const takeSeries = ({ count, maxLifetimeMs }: typeof exitLoop, matches: (task: Task) => boolean) => {
    const series = takeWhile(ended, (task) => getLifetimeMs(task) <= maxLifetimeMs && matches(task));
    return series.length >= count ? series : null;
  };
  // A program that exits with code 0 when it is stopped gets its error only when its agent has explained it.
  const isUnexplained = (task: Task): boolean => task === ended[0] && !task.error;
  const tasks =
    takeSeries(exitLoop, () => true) ??
    (ended.slice(0, 3).filter(wasUnhealthy).length >= healthLoop.count
      ? takeSeries(healthLoop, (task) => wasUnhealthy(task) || isUnexplained(task))
      : null);
  if (!tasks) return null;
  const lifetimeMs = Math.max(...tasks.map(getLifetimeMs));
  return { tasks, lifetimeMs, stableMs: Math.max(minStableMs, 2 * lifetimeMs), isSlow: false };
};

export const hasLostContainer = ({ error }: Task): boolean => /^No such container/i.test(error ?? '');

export const wasLostInRestart = (task: Task): boolean =>
  task.endedBeforeRestart === true || hasLostContainer(task);

const findSlowSeries = (service: Service, ended: readonly Task[]): Series | null => {
  const mayExit = service.ports.length === 0 && getDeclaredKind(service) !== 'server';
  const crashes = takeWhile(ended, (task) => (hasFailed(task) || !mayExit) && !wasLostInRestart(task));
  // The lifetime of the oldest task is no interval between two crashes: it may have run for months.
  const intervalsMs = takeWhile(crashes.slice(0, -1), (task) => getLifetimeMs(task) <= slowLoop.maxLifetimeMs)
    .map(getLifetimeMs)
    .sort((a, b) => b - a);
  const [longestMs = 0, secondLongestMs = 0] = intervalsMs;
  // One long run between quick crashes separates two incidents.
  if (intervalsMs.length + 1 < slowLoop.count || secondLongestMs <= minStableMs) return null;
  return {
    tasks: crashes,
    lifetimeMs: longestMs,
    stableMs: Math.min(2 * longestMs, 4 * secondLongestMs),
    isSlow: secondLongestMs > exitLoop.maxLifetimeMs,
  };
};

/** A task also ends with these codes when its engine or its machine stops. */
const mayHaveBeenStopped = ({ error, endedByOomKill }: Task): boolean =>
  !endedByOomKill && /non-zero exit \((?:137|143|255)\)$/.test(error ?? '');

/** The second crash of a slow loop. A task that fails at its start may only have waited for another service. */
const findRepeatedCrash = (ended: readonly Task[]): Series | null => {
  const tasks = takeWhile(
    ended.slice(0, 2),
    (task) =>
      hasFailed(task) &&
      !wasLostInRestart(task) &&
      !mayHaveBeenStopped(task) &&
      getLifetimeMs(task) > minStableMs,
  );
  const [last, previous] = tasks;
  if (!last || !previous || getLifetimeMs(last) > maxRepeatMs) return null;
  const lifetimeMs = getLifetimeMs(last);
  return { tasks, lifetimeMs, stableMs: 2 * lifetimeMs, isSlow: true };
};

/** @param slotTasks the tasks of one slot, newest first. */
export const findRestartLoop = (
  service: Service,
  slotTasks: readonly Task[],
  now: Date,
): RestartLoop | null => {
  const [newest] = slotTasks;
  if (!newest || slotTasks.length < healthLoop.count || isJob(service)) return null;
  const updatedAtMs = service.updateStatus?.startedAt?.getTime() ?? 0;
  // A task that was stopped on purpose or belongs to an earlier spec ends the series.
  const ended = takeWhile(
    hasNotEnded(newest) ? slotTasks.slice(1) : slotTasks,
    (task) =>
      Date.parse(task.createdAt) >= updatedAtMs &&
      task.state !== 'REJECTED' &&
      (hasFailed(task) || isRestartedAfterSuccess(service, task)),
  );
  const [last] = ended;
  if (!last) return null;
  const sinceLastMs = getStateAgeMs(last, now);
  // A replacement that does not start is an outage with a cause of its own.
  const isLate =
    !isRunning(newest) &&
    sinceLastMs > getRestartDelayMs(service) + Math.max(minStableMs, getStartupGraceMs(service, newest));
  // The loop is over when a task has outlived its predecessors by far, or when no task follows.
  const series = [
    findFastSeries(ended),
    ...(isLate ? [] : [findSlowSeries(service, ended), findRepeatedCrash(ended)]),
  ].find((candidate) => candidate && sinceLastMs < (hasNotEnded(newest) ? candidate.stableMs : 2_000));
  if (!series) return null;
  const lastEnded = hasFailed(last) ? last : (series.tasks.slice(1, 2).find(wasUnhealthy) ?? last);
  return {
    lastEnded,
    isIntermittent: !hasFailed(lastEnded) || series.isSlow || series.lifetimeMs > intermittentAfterMs,
    isSlow: series.isSlow,
    cause: hasFailed(lastEnded) ? null : explainExitZero(service),
  };
};
