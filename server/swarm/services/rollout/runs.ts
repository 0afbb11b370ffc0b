// Judges the runs of periodic and one-time services during a change. Jobs have their own status. All functions are pure.

import { formatNames } from '../../../../shared/format-names.ts';
import { kindLabel } from '../../../../shared/kind-settings.ts';
import type { Warning } from '../../../operations/operation.ts';
import { hasCompleted, isDelayed, type Task } from '../../tasks/tasks.ts';
import { listStoppedRuns } from '../kinds/run-times.ts';
import {
  getDeclaredKind,
  getServiceKind,
  hasSchedulerLabel,
  isJudgedByHealthCheck,
} from '../kinds/service-kind.ts';
import type { ServiceRead } from '../read.ts';
import { getRolloutStatus, groupTasksBySlot, hasCrashed, isJob, isUpdating } from './rollout-status.ts';

/** A read, and the ids of the tasks that the change started. */
export type ObservedRuns = { read: ServiceRead; startedIds: ReadonlySet<string> };

/** A backup may take hours, and the new spec may have made the service a server, so these waits are limited. */
const runWaitMs = { server: 0, periodic: 60_000, once: 300_000 };
const maxListedNames = 10;
/** A health check that may take longer than this is meant to pass only after a run. */
const maxStartupMs = 600_000;

/** How long a change waits for a run that it started, unless the service has the label `once`. */
export const getRunWaitMs = (read: ServiceRead): number => {
  const { kind, isCertain } = getServiceKind(read);
  return isCertain ? runWaitMs[kind] : 0;
};

const listCurrentSlots = ({ service, tasks, upToDate }: ServiceRead): Task[][] => [
  ...groupTasksBySlot(
    service,
    tasks.filter(({ id }) => upToDate.has(id)),
  ).values(),
];

/** A running task of such a service has finished its run, and waits in its container for the next. */
const isHealthyAfterRun = ({ service }: ServiceRead): boolean =>
  isJudgedByHealthCheck(service) && (service.healthCheck?.maxStartMs ?? 0) > maxStartupMs;

/** Lists the running tasks that the change started. Only the first successful run of a slot is awaited. */
export const listUnfinishedRuns = ({ read, startedIds }: ObservedRuns): Task[] =>
  (isHealthyAfterRun(read) ? [] : listCurrentSlots(read))
    .map((tasks) => tasks.filter(({ id }) => startedIds.has(id)))
    .filter((tasks) => !tasks.some(hasCompleted))
    .flat()
    .filter(({ state, desiredState }) => state === 'RUNNING' && desiredState === 'RUNNING');

/**
 * Lists the failed runs of a periodic service whose successors wait out the restart delay. `isUnrelated` marks
 * a run that the change did not start, of a spec that has worked before.
 */
export const listFailedRuns = ({
  read,
  startedIds,
}: ObservedRuns): { next: Task; isUnrelated: boolean }[] => {
  if (getServiceKind(read).kind !== 'periodic') return [];
  const { service, tasks, upToDate } = read;
  const hasWorked = listCurrentSlots(read).flat().some(hasCompleted);
  return [...groupTasksBySlot(service, tasks).values()].flatMap(([next, last]) =>
    next && last && isDelayed(next) && hasCrashed(last) && upToDate.has(last.id)
      ? [{ next, isUnrelated: hasWorked && !startedIds.has(last.id) }]
      : [],
  );
};

/** Whether the change has started runs, of which at least one has completed and none has failed. */
export const haveRunsSucceeded = ({ read, startedIds }: ObservedRuns): boolean => {
  const runs = read.tasks.filter(({ id }) => startedIds.has(id) && read.upToDate.has(id));
  return runs.some(hasCompleted) && !runs.some(hasCrashed) && getServiceKind(read).kind !== 'server';
};

/** Whether the change has started failing runs in more slots than the update policy tolerates. */
export const exceedsFailureRatio = ({ read, startedIds }: ObservedRuns): boolean => {
  const failed = listCurrentSlots(read).filter((tasks) =>
    tasks.some((task) => startedIds.has(task.id) && hasCrashed(task)),
  );
  return failed.length > (read.service.updateConfig?.maxFailureRatio ?? 0) * getRolloutStatus(read).desired;
};

/**
 * Whether every slot runs the current spec or has finished its run. A periodic service may also wait for a run that
 * the change did not cause: its history may be gone, or a run may have failed for other reasons.
 */
export const isSettled = (observed: ObservedRuns): boolean => {
  const { read, startedIds } = observed;
  const { service, tasks, upToDate } = read;
  const { isReached, desired } = getRolloutStatus(read);
  if (isReached || isUpdating(service) || getServiceKind(read).kind !== 'periodic') return isReached;
  const active = tasks.filter((task) => isDelayed(task) || task.desiredState === 'RUNNING');
  const isInPlace = (task: Task): boolean =>
    upToDate.has(task.id) &&
    (task.state === 'RUNNING' || (task.state === 'READY' && isDelayed(task) && !startedIds.has(task.id)));
  return (
    active.length === desired &&
    active.every(isInPlace) &&
    listFailedRuns(observed).every(({ isUnrelated }) => isUnrelated)
  );
};

/** Whether only its exits make the service `once`, although an earlier task ran until it was stopped. */
const mayBeExitedServer = (read: ServiceRead): boolean =>
  getServiceKind(read).kind === 'once' &&
  !getDeclaredKind(read.service) &&
  !hasSchedulerLabel(read.service) &&
  listStoppedRuns(read.tasks).some(({ isMeasured }) => isMeasured);

const messages = {
  TASKS_ENDED: (names: string) =>
    `the new tasks of ${names} ended with exit code 0, but an earlier one ran until it was stopped; if that is intended, add the service label ${kindLabel}=once; otherwise roll back and add ${kindLabel}=server`,
  KIND_UNCERTAIN: (names: string) =>
    `Skep waited only for the monitor time of ${names}, whose restart policy does not show whether the program is meant to end; add the service label ${kindLabel}=once to wait for its end, or ${kindLabel}=server or ${kindLabel}=periodic`,
  RUN_NOT_FINISHED: (names: string) =>
    `the current run of ${names} has not ended, so its result is unknown; to wait for a one-time service until the deadline, add the service label ${kindLabel}=once`,
  LAST_RUN_FAILED: (names: string) =>
    `the last run of ${names} failed, but this change did not start it; see: skep problems`,
};

const findWarningCode = (observed: ObservedRuns): keyof typeof messages | null => {
  const { read, startedIds } = observed;
  if (isJob(read.service)) return null;
  if (listFailedRuns(observed).length > 0) return 'LAST_RUN_FAILED';
  if (listUnfinishedRuns(observed).length === 0)
    return haveRunsSucceeded(observed) && mayBeExitedServer(read) ? 'TASKS_ENDED' : null;
  const { kind, isCertain } = getServiceKind(read);
  if (isCertain) return kind === 'server' ? null : 'RUN_NOT_FINISHED';
  // Further replicas of a spec that already runs do not repeat the warning.
  return getRolloutStatus(read).running.every((id) => startedIds.has(id)) ? 'KIND_UNCERTAIN' : null;
};

/** Says what the success of these services does not prove, with one warning for each cause. */
export const listRunWarnings = (converged: readonly ObservedRuns[]): Warning[] => {
  const codes = converged.map(findWarningCode);
  return Object.entries(messages).flatMap(([code, format]) => {
    const services = converged.filter((_, index) => codes[index] === code).map(({ read }) => read.service);
    const [first] = services;
    if (!first) return [];
    const names = services.map(({ name }) => name).sort();
    const message = format(formatNames(names, maxListedNames));
    return [
      { code: code as keyof typeof messages, message, target: services.length === 1 ? first.id : null },
    ];
  });
};
