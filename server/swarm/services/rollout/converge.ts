// The definition of success for every change of a service: the tasks of its current spec have stayed up for
// the monitor time, or its job has completed.

import type { Clock } from '../../../../shared/clock.ts';
import type { Run, UpdateStep } from '../../../operations/action.ts';
import type { Target } from '../../../operations/operation.ts';
import { skipTarget } from '../../../operations/skip-targets.ts';
import { waitFor } from '../../../operations/wait.ts';
import { catchFailure, Failure } from '../../../platform/failure.ts';
import { allocationGraceMs } from '../../nodes/task-cause.ts';
import { hasNotEnded, type Task } from '../../nodes/tasks.ts';
import type { ReadServices, ServiceRead } from '../read.ts';
import type { Service } from '../swarm-service.ts';
import { findCrashLoopLifetimesMs } from './crash-loop.ts';
import {
  createJobFailure,
  createNotConvergedFailure,
  createUpdateFailure,
  type RolloutEvidence,
} from './rollout-failure.ts';
import {
  getRolloutStatus,
  getUpdateState,
  hasOutdatedTasks,
  hasUnschedulableTask,
  isGlobal,
  isJob,
  isPaused,
  isPausedByFailure,
  keepsFailing,
  lacksImage,
} from './rollout-status.ts';
import { createTaskAges, type TaskAges } from './task-ages.ts';
import { findFailedTask, summarizeTaskErrors } from './task-errors.ts';

const pollIntervalMs = 250;
/** Docker's default for the `Monitor` period of an update (swarmkit api/defaults/service.go). */
const defaultMonitorMs = 5_000;
/** How long the orchestrator may take to react to a change or to an ended task. */
const orchestratorGraceMs = 2_000;

/** The service to wait for, and its state before the change. */
export type ConvergeOptions = {
  clusterId: string;
  serviceId: string;
  deadline: Date;
  /** The ids of all tasks that existed before the change. */
  previousTaskIds: ReadonlySet<string>;
  /** The change is a rollback by Docker. */
  rollingBack?: boolean;
  /** Nothing was written, so the update status belongs to an earlier change. */
  unchanged?: boolean;
  /** Returns after the first successful read, without waiting for tasks. */
  detach?: boolean;
  /**
   * Repeats a write that was meant to resume a paused update. Swarm ignores an identical spec while the paused
   * updater is still in its `delay` (swarmkit orchestrator/update, `Supervisor.Update`).
   */
  resend?: (() => Promise<unknown>) | undefined;
};

const getMonitorMs = (service: Service, rollingBack: boolean): number =>
  ((rollingBack ? service.rollbackConfig : service.updateConfig)?.monitorSeconds ?? 0) * 1_000 ||
  defaultMonitorMs;

const areTasksStable = (read: ServiceRead, ages: TaskAges, rollingBack: boolean): boolean => {
  const monitorMs = getMonitorMs(read.service, rollingBack);
  const lifetimesMs = findCrashLoopLifetimesMs(read);
  return getRolloutStatus(read).running.every(
    (id) => ages.getAgeMs(id) >= monitorMs + (lifetimesMs.get(id) ?? 0),
  );
};

/** Whether `converge` would accept an unchanged service on this read alone. */
export const hasConverged = (clock: Clock, read: ServiceRead): boolean => {
  const ages = createTaskAges(clock, () => true);
  ages.record(read);
  return getRolloutStatus(read).isReached && (isJob(read.service) || areTasksStable(read, ages, false));
};

/** Returns a function that measures for how many milliseconds a condition has held without interruption. */
const createConditionTimer = ({ clock }: Run): ((holds: boolean) => number) => {
  let sinceMs: number | null = null;
  return (holds) => {
    const nowMs = clock.monotonicMs();
    sinceMs = holds ? (sinceMs ?? nowMs) : null;
    return nowMs - (sinceMs ?? nowMs);
  };
};

/** Returns a function that reports the progress, and since when the service has been stuck. */
const createProgressReporter = (
  { clock }: Run,
  updateStep: UpdateStep,
  progress: (done: number, total: number) => void,
): ((evidence: RolloutEvidence, updateState: string | null) => void) => {
  let unschedulableSince: Date | null = null;
  /** The highest number of tasks so far, and when it was reached. */
  let peak = { done: 0, at: clock.now() };
  return ({ read, tasks, isOverdue, describeFullSubnet }, updateState) => {
    const { service } = read;
    const { done, desired, isReached } = getRolloutStatus(read);
    progress(done, desired);
    if (done > peak.done) peak = { done, at: clock.now() };
    unschedulableSince = hasUnschedulableTask(service, tasks) ? (unschedulableSince ?? clock.now()) : null;
    const waitReason = isReached
      ? undefined
      : summarizeTaskErrors(service, tasks, isOverdue, describeFullSubnet).join('; ') || undefined;
    const verb = isJob(service) ? 'have completed' : 'run';
    updateStep(
      `${done} of ${desired} tasks ${verb}${updateState ? `, ${updateState}` : ''}${waitReason ? `: ${waitReason}` : ''}`,
      {
        waitReason,
        stalledSince: isReached
          ? null
          : (unschedulableSince ?? (keepsFailing(service, tasks) ? peak.at : null)),
      },
    );
  };
};

/**
 * Waits until the service has converged, with live progress. Tasks that have already been up for the monitor
 * time need no further wait.
 * @param progress called after each read.
 * @returns the final read, or null if the operation was cancelled, in which case the target is marked as
 * skipped.
 * @throws Failure ROLLED_BACK, UPDATE_PAUSED, JOB_FAILED, NOT_CONVERGED, SERVICE_NOT_FOUND
 */
export const converge = async (
  services: ReadServices,
  run: Run,
  target: Target,
  options: ConvergeOptions,
  updateStep: UpdateStep,
  progress: (done: number, total: number) => void,
): Promise<ServiceRead | null> => {
  const { clusterId, serviceId, deadline, previousTaskIds, rollingBack = false, unchanged = false } = options;
  const ages = createTaskAges(run.clock, ({ id }) => unchanged || run.resumed || previousTaskIds.has(id));
  const isOverdue = ({ id }: Task): boolean => ages.getAgeMs(id) >= allocationGraceMs;
  const describeFullSubnet = (): string | null => services.describeFullSubnet(clusterId, serviceId);
  const reportProgress = createProgressReporter(run, updateStep, progress);
  const timeEnded = createConditionTimer(run);
  const timeEmpty = createConditionTimer(run);
  const timeIgnored = createConditionTimer(run);
  let { resend } = options;
  let last: RolloutEvidence | null = null;
  let rollbackReason: string | null = null;

  /** Tasks that ended before the change indicate nothing about it. */
  const getRecentTasks = ({ service, tasks, upToDate }: ServiceRead): Task[] =>
    tasks.filter((task) =>
      isJob(service) ? upToDate.has(task.id) : !previousTaskIds.has(task.id) || hasNotEnded(task),
    );

  /** If no task has failed since the change, earlier failures of the same spec are the cause. */
  const withEarlierFailures = (evidence: RolloutEvidence): RolloutEvidence => {
    const { service, tasks, upToDate } = evidence.read;
    const recent = new Set(evidence.tasks);
    return findFailedTask(service, evidence.tasks)
      ? evidence
      : { ...evidence, tasks: tasks.filter((task) => recent.has(task) || upToDate.has(task.id)) };
  };

  const findFailure = (evidence: RolloutEvidence): Failure | null => {
    const { read, tasks } = evidence;
    const { service } = read;
    const isRolledBack = ['rollback_completed', 'rollback_paused'].includes(getUpdateState(service) ?? '');
    const hasUpdateFailed = unchanged
      ? isPaused(service) && hasOutdatedTasks(read)
      : isPausedByFailure(read) || (isRolledBack && !rollingBack);
    if (hasUpdateFailed)
      return createUpdateFailure(
        unchanged ? withEarlierFailures(evidence) : evidence,
        rollbackReason ?? service.updateStatus?.message ?? '',
      );
    if (timeEnded(getRolloutStatus(read).isOver) >= orchestratorGraceMs)
      return isJob(service)
        ? createJobFailure(evidence)
        : createNotConvergedFailure(
            withEarlierFailures(evidence),
            'its tasks have ended and are not restarted',
          );
    return lacksImage({ ...read, tasks })
      ? createNotConvergedFailure(evidence, 'its image could not be pulled')
      : null;
  };

  const hasSucceeded = (read: ServiceRead): boolean => {
    const { service } = read;
    const { desired, isReached } = getRolloutStatus(read);
    // A global service has no tasks if no node fits, but also until the orchestrator has created them.
    const isEmpty = !unchanged && isGlobal(service) && desired === 0;
    if (timeEmpty(isEmpty) < orchestratorGraceMs && isEmpty) return false;
    if (isJob(service)) return isReached;
    return isReached && areTasksStable(read, ages, rollingBack);
  };

  const resumeIfIgnored = async (read: ServiceRead): Promise<void> => {
    const isIgnored = getUpdateState(read.service) === null && !isJob(read.service) && hasOutdatedTasks(read);
    const delayMs = (read.service.updateConfig?.delaySeconds ?? 0) * 1_000;
    if (!resend || timeIgnored(isIgnored) < delayMs + orchestratorGraceMs) return;
    await resend();
    resend = undefined;
  };

  const poll = async (): Promise<ServiceRead | 'cancelled' | 'gone' | null> => {
    if (run.cancel.aborted) return 'cancelled';
    const read = await services.one(clusterId, serviceId).catch(catchFailure);
    if (read instanceof Failure) return null;
    if (read === null) return 'gone';
    run.setUnknown(false);
    if (options.detach) return read;
    ages.record(read);
    last = { read, tasks: getRecentTasks(read), isOverdue, describeFullSubnet };
    const updateState = unchanged ? null : getUpdateState(read.service);
    if (updateState === 'rollback_started' && !rollingBack)
      rollbackReason = read.service.updateStatus?.message ?? null;
    reportProgress(last, updateState);
    const failure = findFailure(last);
    if (failure) throw failure;
    if (hasSucceeded(read)) return read;
    await resumeIfIgnored(read);
    return null;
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
  throw createNotConvergedFailure(withEarlierFailures(last), 'the deadline has passed');
};
