// Decides whether and when a task gets a successor.

import { isDisplaced } from './constraints.ts';
import { getNumber, getObject, getString } from './json-fields.ts';
import { bumpVersion, type Cluster, type Service, type Task, type World } from './model.ts';
import { isUpToDate } from './service-update.ts';
import { runWhen } from './task-reports.ts';
import { TERMINAL_STATES } from './task-status.ts';

/** The default of `RestartPolicy.Delay`. */
const DEFAULT_POLICY_DELAY_MS = 5_000;
/** How long a replacement waits for the old task (swarmkit orchestrator/restart, `defaultOldTaskTimeout`). */
const OLD_TASK_TIMEOUT_MS = 60_000;
export const SELF_EXITED_STATES = new Set(['complete', 'failed', 'rejected']);

export const isStopping = (cluster: Cluster, task: Task): boolean =>
  task.desiredState !== 'running' &&
  !task.isLost &&
  !TERMINAL_STATES.has(task.state) &&
  cluster.nodes.get(task.nodeId ?? '')?.state === 'ready';

/**
 * Returns the delay until the next task of a slot or node may start, or null if there is no restart (swarmkit
 * orchestrator/restart/restart.go).
 */
export const getRestartDelayMs = (service: Service, history: readonly Task[]): number | null => {
  const last = history.at(-1);
  // The replacement of a lost replica is a restart too, and uses up an attempt.
  const exited = history.filter(
    (task) =>
      (SELF_EXITED_STATES.has(task.state) || (task.isLost && task.slot > 0)) && isUpToDate(service, task),
  );
  if (last === undefined || !exited.includes(last)) return 0;
  const policy = getObject(getObject(service.spec, 'TaskTemplate'), 'RestartPolicy');
  const condition = getString(policy, 'Condition') || 'any';
  const isDone =
    last.state === 'complete' && (condition === 'on-failure' || service.jobIteration !== undefined);
  if (condition === 'none' || isDone) return null;
  const maxAttempts = getNumber(policy, 'MaxAttempts');
  if (maxAttempts > 0 && exited.length > maxAttempts) return null;
  return policy.Delay === undefined ? DEFAULT_POLICY_DELAY_MS : getNumber(policy, 'Delay') / 1e6;
};

/** The delay also runs while the task is pending (swarmkit orchestrator/restart, `DelayStart`). */
export const delayStart = (
  world: World,
  cluster: Cluster,
  task: Task,
  delayMs: number,
  old: Task | undefined,
): void => {
  const createdAtMs = world.clock.nowMs();
  const isDue = (): boolean => {
    const waitedMs = world.clock.nowMs() - createdAtMs;
    // A test that holds the shutdown must not race the timeout.
    const hasTimedOut = waitedMs >= OLD_TASK_TIMEOUT_MS && !world.held.has('taskShutdown');
    return waitedMs >= delayMs && (!old || !isStopping(cluster, old) || hasTimedOut);
  };
  task.isDelayed = true;
  runWhen(world, isDue, () => {
    task.isDelayed = false;
    if (task.desiredState === 'running') bumpVersion(world, cluster, task);
  });
};

/** Whether the task keeps running until the update policy replaces it. */
export const awaitsReplacement = (world: World, cluster: Cluster, service: Service, task: Task): boolean =>
  isDisplaced(cluster, service, task) ||
  (world.outages !== undefined &&
    getString(getObject(service.spec, 'UpdateConfig'), 'Order') === 'start-first' &&
    task.slot > 0 &&
    task.state === 'running' &&
    task.desiredState === 'running' &&
    !isUpToDate(service, task));
