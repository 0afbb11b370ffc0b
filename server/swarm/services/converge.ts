// Waits until a service has converged: enough tasks of its current spec are running, and its update has
// ended. This follows Docker's CLI:
// https://github.com/docker/cli/blob/master/cli/command/service/progress/progress.go

import type { Run, UpdateStep } from '../../operations/action.ts';
import type { Target } from '../../operations/operation.ts';
import { skipTarget } from '../../operations/skip-targets.ts';
import { waitFor } from '../../operations/wait.ts';
import { catchFailure, Failure } from '../../platform/failure.ts';
import { hasNotEnded, type Task } from '../nodes/tasks.ts';
import type { ReadServices, ServiceRead } from './read.ts';
import {
  getRolloutStatus,
  hasUnschedulableTask,
  keepsFailing,
  lacksImage,
  summarizeTaskErrors,
} from './rollout-status.ts';
import type { Service } from './swarm-service.ts';

const pollIntervalMs = 250;
/** Docker's default for the `Monitor` period of an update (swarmkit api/defaults/service.go). */
const defaultMonitorMs = 5_000;
/**
 * How long the tasks must stay ended before that counts as final, because a replacement may appear slightly
 * later.
 */
const endedGraceMs = 2_000;

const formatTaskErrors = (service: Service, tasks: readonly Task[]): string => {
  const reasons = summarizeTaskErrors(service, tasks);
  return reasons.length > 0 ? `: ${reasons.join('; ')}` : '';
};

/** Excludes tasks from before the change that have ended, because they indicate nothing about it. */
const getRelevantTasks = ({ tasks }: ServiceRead, previousTaskIds: ReadonlySet<string>): Task[] =>
  tasks.filter((task) => !previousTaskIds.has(task.id) || hasNotEnded(task));

/**
 * Returns the failure if the engine paused or rolled back the update. Returns null otherwise, including while
 * it is in progress.
 */
const findUpdateFailure = (
  { service }: ServiceRead,
  tasks: readonly Task[],
  rollingBack: boolean,
  rollbackReason: string | null,
): Failure | null => {
  const status = service.updateStatus;
  const detail = `${rollbackReason ?? status?.message ?? ''}${formatTaskErrors(service, tasks)}`;
  switch (status?.state) {
    case 'rollback_completed':
      return rollingBack
        ? null
        : new Failure(
            'ROLLED_BACK',
            `${service.name} was rolled back: ${detail}`,
            `see its tasks: skep service ps ${service.name}`,
          );
    case 'paused':
      return new Failure(
        'UPDATE_PAUSED',
        `the update of ${service.name} is paused: ${detail}`,
        `roll it back: skep service rollback ${service.name}; or update it again`,
      );
    case 'rollback_paused':
      return new Failure(
        'UPDATE_PAUSED',
        `the rollback of ${service.name} is paused: ${detail}`,
        'update it again',
      );
    default:
      return null;
  }
};

/** The service to wait for, and its state before the change. */
export type ConvergeOptions = {
  clusterId: string;
  serviceId: string;
  deadline: Date;
  /** The ids of the tasks that were running before the change. Only new tasks are monitored for stability. */
  previouslyRunningIds: ReadonlySet<string>;
  /** The ids of all tasks that existed before the change. */
  previousTaskIds: ReadonlySet<string>;
  /** The change is a requested rollback. */
  rollingBack?: boolean;
  /** Nothing was written, so the update status belongs to an earlier change. */
  unchanged?: boolean;
  /** Returns after the first successful read, without waiting for tasks. */
  detach?: boolean;
};

/**
 * Waits until the service has converged, with live progress.
 * @param progress called after each read.
 * @returns the final read, or null if the operation was cancelled, in which case the target is marked as
 * skipped.
 * @throws Failure ROLLED_BACK, UPDATE_PAUSED, NOT_CONVERGED, SERVICE_NOT_FOUND
 */
export const converge = async (
  read: ReadServices,
  run: Run,
  target: Target,
  options: ConvergeOptions,
  updateStep: UpdateStep,
  progress: (done: number, total: number) => void,
): Promise<ServiceRead | null> => {
  const {
    clusterId,
    serviceId,
    deadline,
    previouslyRunningIds,
    previousTaskIds,
    rollingBack = false,
    unchanged = false,
  } = options;
  let last: ServiceRead | null = null;
  let rollbackReason: string | null = null;
  let stableSince: { tasks: string; at: number } | null = null;
  let endedSince: number | null = null;
  let unschedulableSince: Date | null = null;
  /** The highest number of running tasks so far, and when it was reached. */
  let peak = { running: 0, at: run.clock.now() };
  const poll = async (): Promise<ServiceRead | 'cancelled' | 'gone' | null> => {
    if (run.cancel.aborted) return 'cancelled';
    const observed = await read.one(clusterId, serviceId).catch(catchFailure);
    if (observed instanceof Failure) return null;
    if (observed === null) return 'gone';
    last = observed;
    run.setUnknown(false);
    if (options.detach) return observed;
    const status = unchanged ? null : observed.service.updateStatus;
    if (status?.state === 'rollback_started' && !rollingBack) rollbackReason = status.message;
    const tasks = getRelevantTasks(observed, previousTaskIds);
    const { running, desired, isReached, isOver } = getRolloutStatus(observed);
    progress(running.length, desired);
    if (running.length > peak.running) peak = { running: running.length, at: run.clock.now() };
    unschedulableSince = hasUnschedulableTask(observed.service, tasks)
      ? (unschedulableSince ?? run.clock.now())
      : null;
    const waitReason = isReached
      ? undefined
      : summarizeTaskErrors(observed.service, tasks).join('; ') || undefined;
    updateStep(
      `${running.length} of ${desired} tasks run${status ? `, ${status.state}` : ''}${waitReason ? `: ${waitReason}` : ''}`,
      {
        waitReason,
        stalledSince: isReached
          ? null
          : (unschedulableSince ?? (keepsFailing(observed.service, tasks) ? peak.at : null)),
      },
    );
    const updateFailure = unchanged ? null : findUpdateFailure(observed, tasks, rollingBack, rollbackReason);
    if (updateFailure) throw updateFailure;
    const now = run.clock.monotonicMs();
    endedSince = isOver ? (endedSince ?? now) : null;
    if (endedSince !== null && now - endedSince >= endedGraceMs)
      throw createNotConvergedFailure(target, observed, tasks, 'its tasks have ended and are not restarted');
    if (lacksImage({ ...observed, tasks }))
      throw createNotConvergedFailure(target, observed, tasks, 'its image could not be pulled');
    if (!isReached) {
      stableSince = null;
      return null;
    }
    // The managers have already monitored the new tasks for the service's configured period.
    if (status?.state === 'completed' || status?.state === 'rollback_completed') return observed;
    if (observed.service.mode.endsWith('_JOB') || running.every((id) => previouslyRunningIds.has(id)))
      return observed;
    const ids = running.toSorted().join();
    if (stableSince?.tasks !== ids) stableSince = { tasks: ids, at: now };
    const monitorSeconds = observed.service.updateConfig?.monitorSeconds;
    return now - stableSince.at >= (monitorSeconds ? monitorSeconds * 1_000 : defaultMonitorMs)
      ? observed
      : null;
  };
  const found = await waitFor(run, poll, { deadline, intervalMs: pollIntervalMs });
  if (found === 'cancelled') {
    skipTarget(target, `${run.cancel.reason}; Docker continues with ${target.name}`);
    return null;
  }
  if (found === 'gone')
    throw new Failure(
      'SERVICE_NOT_FOUND',
      `the cluster no longer has the service ${target.name}`,
      'see: skep service ls',
    );
  if (found) {
    run.observed(found.startedAt);
    return found;
  }
  if (!last)
    throw new Failure(
      'OUTCOME_UNKNOWN',
      `${target.name} could not be read before the deadline`,
      `check it: skep service ps ${target.name}`,
    );
  throw createNotConvergedFailure(
    target,
    last,
    getRelevantTasks(last, previousTaskIds),
    'the deadline has passed',
  );
};

const createNotConvergedFailure = (
  { name }: Target,
  read: ServiceRead,
  tasks: readonly Task[],
  reason: string,
): Failure => {
  const { running, desired } = getRolloutStatus(read);
  const state = read.service.updateStatus?.state;
  return new Failure(
    'NOT_CONVERGED',
    `${running.length} of ${desired} tasks of ${name} run, but ${reason}${state ? ` (${state})` : ''}${formatTaskErrors(read.service, tasks)}`,
    `see its tasks: skep service ps ${name}`,
  );
};
