// Recognizes a slot whose tasks end again and again, however they end, and also while its current task runs.
// All functions are pure.
import { sh } from '../../../shared/shell-quote.ts';
import { nextStep, stepView } from '../../platform/next-step.ts';
import type { Cause } from '../../swarm/nodes/task-cause.ts';
import { getLifetimeMs, hasCompleted, hasNotEnded, type Task } from '../../swarm/nodes/tasks.ts';
import { kindLabel, restartsAfterSuccess } from '../../swarm/services/kinds/service-kind.ts';
import { hasFailed, isJob } from '../../swarm/services/rollout/rollout-status.ts';
import type { Service } from '../../swarm/services/swarm-service.ts';

/** `cause` is null if the error of `lastEnded` has it. `isIntermittent` means that the tasks do run for a while. */
export type RestartLoop = { lastEnded: Task; cause: Cause | null; isIntermittent: boolean };

/** A program that runs longer may end on purpose, such as a worker that exits after some jobs. */
const exitLoop = { count: 3, maxLifetimeMs: 120_000 };
/** A health check never kills a task on purpose. */
const healthLoop = { count: 2, maxLifetimeMs: 300_000 };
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
    text: `${summary}. A server must stay in the foreground. If it exits on purpose, add the service label ${kindLabel}=periodic; to run it only once, set --restart-condition on-failure`,
    next: nextStep(
      'Read its last log lines',
      sh`skep service logs --tail 50 ${name}`,
      stepView('SERVICE_LOGS'),
    ),
  };
};

/** @param slotTasks the tasks of one slot, newest first. */
export const findRestartLoop = (
  service: Service,
  slotTasks: readonly Task[],
  now: Date,
): RestartLoop | null => {
  const [newest] = slotTasks;
  if (!newest || slotTasks.length < healthLoop.count || isJob(service)) return null;
  const earlier = hasNotEnded(newest) ? slotTasks.slice(1) : slotTasks;
  const updatedAtMs = service.updateStatus?.startedAt?.getTime() ?? 0;
  // A task that was stopped on purpose or belongs to an earlier spec ends the series.
  const hasEndedByItself = (task: Task): boolean =>
    Date.parse(task.createdAt) >= updatedAtMs &&
    task.state !== 'REJECTED' &&
    (hasFailed(task) || isRestartedAfterSuccess(service, task));
  const takeSeries = ({ count, maxLifetimeMs }: typeof exitLoop, matches: (task: Task) => boolean) => {
    const end = earlier.findIndex(
      (task) => !hasEndedByItself(task) || getLifetimeMs(task) > maxLifetimeMs || !matches(task),
    );
    const series = end === -1 ? earlier : earlier.slice(0, end);
    return series.length >= count ? series : null;
  };
  // A program that exits with code 0 when it is stopped gets its error only when its agent has explained it.
  const isUnexplained = (task: Task): boolean => task === earlier[0] && !task.error;
  const series =
    takeSeries(exitLoop, () => true) ??
    (earlier.slice(0, 3).filter(wasUnhealthy).length >= healthLoop.count
      ? takeSeries(healthLoop, (task) => wasUnhealthy(task) || isUnexplained(task))
      : null);
  const [last] = series ?? [];
  if (!series || !last) return null;
  const lifetimeMs = Math.max(...series.map(getLifetimeMs));
  // The loop is over when a task has outlived its predecessors by far, or when no task follows.
  const stableMs = hasNotEnded(newest) ? Math.max(minStableMs, 2 * lifetimeMs) : 2_000;
  if (now.getTime() - Date.parse(last.stateAt) >= stableMs) return null;
  const lastEnded = hasFailed(last) ? last : (series.slice(1, 2).find(wasUnhealthy) ?? last);
  return {
    lastEnded,
    isIntermittent: !hasFailed(lastEnded) || lifetimeMs > intermittentAfterMs,
    cause: hasFailed(lastEnded) ? null : explainExitZero(service),
  };
};
