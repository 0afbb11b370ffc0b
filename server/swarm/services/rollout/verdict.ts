// The definition of success for every change of a service: a server's tasks have stayed up for the monitor time,
// and the runs that the change started have completed.

import type { Clock } from '../../../../shared/clock.ts';
import { hasDeferredRollback } from '../../../../shared/deferred-rollback.ts';
import type { ServiceSpec } from '../../../../shared/service-spec.ts';
import type { Run } from '../../../operations/action.ts';
import type { Failure } from '../../../platform/failure.ts';
import { allocationGraceMs } from '../../tasks/allocation-wait.ts';
import { hasNotEnded, type Task } from '../../tasks/tasks.ts';
import type { HoldWait } from '../data/pins/hold-wait.ts';
import { getDeclaredKind, getRestartDelayMs } from '../kinds/service-kind.ts';
import type { ServiceRead } from '../read.ts';
import type { Service } from '../swarm-service.ts';
import { findCrashLoopLifetimesMs, hasDied } from './crash-loop.ts';
import { getRecovery, type Recovery } from './rejected-start.ts';
import {
  createJobFailure,
  createNewRunFailure,
  createNotConvergedFailure,
  createRepeatedCrashFailure,
  createRunFailure,
  createUpdateFailure,
  type RolloutEvidence,
  withRerunAdvice,
} from './rollout-failure.ts';
import {
  getRolloutStatus,
  getUpdateState,
  hasOutdatedTasks,
  isGlobal,
  isJob,
  isPaused,
  isPausedByFailure,
  isUpdating,
  lacksImage,
} from './rollout-status.ts';
import {
  exceedsFailureRatio,
  getRunWaitMs,
  haveRunsSucceeded,
  isSettled,
  listFailedRuns,
  listUnfinishedRuns,
  type ObservedRuns,
} from './runs.ts';
import { createTaskAges, type TaskAges } from './task-ages.ts';
import { type DescribeFullSubnet, findFailedTask } from './task-errors.ts';

/** Docker's default for the `Monitor` period of an update (swarmkit api/defaults/service.go). */
const defaultMonitorMs = 5_000;
/** How long the orchestrator may take to react to a change or to an ended task. */
export const orchestratorGraceMs = 2_000;

export type VerdictOptions = {
  deadline: Date;
  /** The ids of all tasks that existed before the change. */
  previousTaskIds: ReadonlySet<string>;
  /** The change is a rollback by Docker. */
  rollingBack?: boolean;
  /** Nothing was written, so the update status belongs to an earlier change. */
  unchanged?: boolean;
  /** The tasks that died after the service had converged. Their successors must outlive them. */
  lateCrashes?: readonly Task[];
};

/**
 * With RUN_UNFINISHED, the service has converged apart from a run that is worth waiting for, but that does not
 * fail the change at its deadline.
 */
type VerdictState = 'PENDING' | 'RUN_UNFINISHED' | 'CONVERGED';
type Evidence = RolloutEvidence & ObservedRuns & { recovery: Recovery | null };
export type Verdict = Evidence & { state: VerdictState; failure: Failure | null };

const getMonitorMs = (service: Service, rollingBack = false): number =>
  ((rollingBack ? service.rollbackConfig : service.updateConfig)?.monitorSeconds ?? 0) * 1_000 ||
  defaultMonitorMs;

const areTasksStable = (
  read: ServiceRead,
  ages: TaskAges,
  { rollingBack, lateCrashes }: Partial<VerdictOptions> = {},
): boolean => {
  const monitorMs = getMonitorMs(read.service, rollingBack);
  const lifetimesMs = findCrashLoopLifetimesMs(read, lateCrashes);
  return getRolloutStatus(read).running.every(
    (id) => ages.getAgeMs(id) >= monitorMs + (lifetimesMs.get(id) ?? 0),
  );
};

/** Whether `converge` would accept an unchanged service on this read alone. */
export const hasConverged = (clock: Clock, read: ServiceRead): boolean => {
  const ages = createTaskAges(clock, () => true);
  ages.record(read);
  return isSettled({ read, startedIds: new Set() }) && (isJob(read.service) || areTasksStable(read, ages));
};

/** Returns a function that measures for how many milliseconds a condition has held without interruption. */
export const createConditionTimer = ({ clock }: Run): ((holds: boolean) => number) => {
  let sinceMs: number | null = null;
  return (holds) => {
    const nowMs = clock.monotonicMs();
    sinceMs = holds ? (sinceMs ?? nowMs) : null;
    return nowMs - (sinceMs ?? nowMs);
  };
};

/** If no task has failed since the change, earlier failures of the same spec are the cause. */
export const withEarlierFailures = (evidence: RolloutEvidence): RolloutEvidence => {
  const { service, tasks, upToDate } = evidence.read;
  const recent = new Set(evidence.tasks);
  return findFailedTask(service, evidence.tasks)
    ? evidence
    : { ...evidence, tasks: tasks.filter((task) => recent.has(task) || upToDate.has(task.id)) };
};

/** Returns a function that evaluates the successive reads of one service. */
export const createRolloutEvaluator = (
  run: Run,
  options: VerdictOptions,
  describeFullSubnet: DescribeFullSubnet,
): ((read: ServiceRead, canResume: boolean, hold?: HoldWait | null) => Verdict) => {
  const { deadline, previousTaskIds, rollingBack = false, unchanged = false, lateCrashes = [] } = options;
  const ages = createTaskAges(run.clock, ({ id }) => unchanged || run.resumed || previousTaskIds.has(id));
  const isOverdue = ({ id }: Task): boolean => ages.getAgeMs(id) >= allocationGraceMs;
  const timeEnded = createConditionTimer(run);
  const timeEmpty = createConditionTimer(run);
  let rollbackReason: string | null = null;
  let initialTaskIds: ReadonlySet<string> | undefined;
  let abandonedIds: ReadonlySet<string> = new Set();

  const isStartedByChange = ({ id, createdAt }: Task): boolean =>
    !unchanged &&
    !previousTaskIds.has(id) &&
    (!run.resumed || new Date(createdAt) >= run.operation.startedAt);

  /** Tasks that ended before the change indicate nothing about it. */
  const getRecentTasks = ({ service, tasks, upToDate }: ServiceRead): Task[] =>
    tasks.filter((task) =>
      isJob(service) ? upToDate.has(task.id) : !previousTaskIds.has(task.id) || hasNotEnded(task),
    );

  const hasUpdateFailed = (observed: Evidence, canResume: boolean): boolean => {
    const { read } = observed;
    if (unchanged) return isPaused(read.service) && hasOutdatedTasks(read);
    if (
      !rollingBack &&
      ['rollback_completed', 'rollback_paused'].includes(getUpdateState(read.service) ?? '')
    )
      return true;
    if (observed.recovery) return false;
    return (
      isPausedByFailure(read) && !(haveRunsSucceeded(observed) && (canResume || !hasOutdatedTasks(read)))
    );
  };

  /** A task that had started by the first read may still die of a dependency that was not ready. */
  const hasCrashedAgain = ({ tasks }: ServiceRead): boolean => {
    initialTaskIds ??= new Set(
      tasks.filter(({ desiredState }) => desiredState !== 'READY').map(({ id }) => id),
    );
    return tasks.some((task) => hasDied(task) && !initialTaskIds?.has(task.id));
  };

  const isNextRunTooLate = (observed: ObservedRuns): boolean =>
    listFailedRuns(observed).some(
      ({ next, isUnrelated }) =>
        !isUnrelated &&
        Date.parse(next.createdAt) + getRestartDelayMs(observed.read.service) > deadline.getTime(),
    );

  /** Slow reads can each catch another task of a crash loop before its successor exists. */
  const hasEndedForGood = (read: ServiceRead, hasRunFailed: boolean, willResume: boolean): boolean => {
    const { isOver, abandoned } = getRolloutStatus(read);
    if (!hasRunFailed && abandoned.some((id) => !abandonedIds.has(id))) timeEnded(false);
    abandonedIds = new Set(abandoned);
    return timeEnded(hasRunFailed || (isOver && !willResume)) >= orchestratorGraceMs;
  };

  const findFailure = (evidence: Evidence, canResume: boolean): Failure | null => {
    const { read, tasks } = evidence;
    const { service } = read;
    if (hasUpdateFailed(evidence, canResume))
      return createUpdateFailure(
        unchanged ? withEarlierFailures(evidence) : evidence,
        rollbackReason ?? service.updateStatus?.message ?? '',
      );
    if (hasDeferredRollback(read.stored.spec) && exceedsFailureRatio(evidence))
      return createNewRunFailure(evidence);
    if (lateCrashes.length > 0 && hasCrashedAgain(read)) return createRepeatedCrashFailure(evidence);
    const hasRunFailed = !isUpdating(service) && isNextRunTooLate(evidence);
    // After a return to an earlier spec, a slot that the update has not reached has only ended tasks of that spec.
    const willResume = canResume && !isJob(service) && hasOutdatedTasks(read) && haveRunsSucceeded(evidence);
    if (hasEndedForGood(read, hasRunFailed, willResume)) {
      if (isJob(service)) return createJobFailure(evidence);
      const failure = hasRunFailed
        ? createRunFailure(withEarlierFailures(evidence))
        : createNotConvergedFailure(
            withEarlierFailures(evidence),
            'its tasks have ended and are not restarted',
          );
      return evidence.startedIds.size === 0 ? withRerunAdvice(failure, service.name) : failure;
    }
    return lacksImage({ ...read, tasks })
      ? createNotConvergedFailure(evidence, 'its image could not be pulled')
      : null;
  };

  const getState = (observed: Evidence): VerdictState => {
    const { read } = observed;
    const { service } = read;
    if (observed.recovery && isPaused(service)) return 'PENDING';
    const { desired, running } = getRolloutStatus(read);
    // A global service has no tasks if no node fits, but also until the orchestrator has created them.
    const isEmpty = !unchanged && isGlobal(service) && desired === 0;
    if ((timeEmpty(isEmpty) < orchestratorGraceMs && isEmpty) || !isSettled(observed)) return 'PENDING';
    if (isJob(service)) return 'CONVERGED';
    if (getDeclaredKind(service) === 'once') {
      // The run of an earlier attempt is awaited too, but not one that a scheduler forced.
      const spec: ServiceSpec = read.stored.spec;
      const awaited = spec.TaskTemplate?.ForceUpdate ? listUnfinishedRuns(observed) : running;
      return awaited.length === 0 ? 'CONVERGED' : 'PENDING';
    }
    if (!areTasksStable(read, ages, options)) return 'PENDING';
    const waitMs = getRunWaitMs(read);
    return listUnfinishedRuns(observed).some(({ id }) => ages.getAgeMs(id) < waitMs)
      ? 'RUN_UNFINISHED'
      : 'CONVERGED';
  };

  return (read, canResume, hold = null) => {
    ages.record(read);
    if (!unchanged && !rollingBack && getUpdateState(read.service) === 'rollback_started')
      rollbackReason = read.service.updateStatus?.message ?? null;
    const startedIds = new Set(read.tasks.filter(isStartedByChange).map(({ id }) => id));
    const monitorMs = getMonitorMs(read.service, rollingBack);
    const recovery = canResume ? getRecovery({ read, startedIds }, ages, monitorMs) : null;
    const evidence = {
      read,
      startedIds,
      recovery,
      tasks: getRecentTasks(read),
      isOverdue,
      describeFullSubnet,
      hold,
    };
    return { ...evidence, failure: findFailure(evidence, canResume), state: getState(evidence) };
  };
};
