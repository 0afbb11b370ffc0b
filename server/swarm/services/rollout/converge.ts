// Polls a changed service until verdict.ts accepts or rejects it, and reports its progress.

import { sh } from '../../../../shared/shell-quote.ts';
import type { Run, UpdateStep } from '../../../operations/action.ts';
import type { Target } from '../../../operations/operation.ts';
import { skipTarget } from '../../../operations/skip-targets.ts';
import { waitFor } from '../../../operations/wait.ts';
import { catchFailure, Failure } from '../../../platform/failure.ts';
import { getServiceKind } from '../kinds/service-kind.ts';
import type { ReadServices, ServiceRead } from '../read.ts';
import { createResumedWarning } from './rejected-start.ts';
import { createReplacementDetector, findStoppedFailure, type ReplacementOptions } from './replacement.ts';
import { createNotConvergedFailure, type RolloutEvidence } from './rollout-failure.ts';
import {
  getRolloutStatus,
  getUpdateState,
  groupTasksBySlot,
  hasOutdatedTasks,
  hasUnschedulableTask,
  isJob,
  isPaused,
  keepsFailing,
} from './rollout-status.ts';
import { haveRunsSucceeded, listRunWarnings, type ObservedRuns } from './runs.ts';
import { createServicePoller } from './service-poller.ts';
import { summarizeTaskErrors } from './task-errors.ts';
import {
  createConditionTimer,
  createRolloutEvaluator,
  orchestratorGraceMs,
  type Verdict,
  type VerdictOptions,
  withEarlierFailures,
} from './verdict.ts';

/** Ends the wait before the deadline: with a failure, or with the reason why the service is no longer awaited. */
export type EarlyVerdict = {
  findFailure(verdict: Verdict): Failure | null;
  findSkipReason(verdict: Verdict): string | null;
};

/** The service to wait for, and its state before the change. */
export type ConvergeOptions = VerdictOptions &
  ReplacementOptions & {
    clusterId: string;
    serviceId: string;
    /** Returns after the first successful read, without waiting for tasks. */
    detach?: boolean;
    /** Writes the same spec again, which resumes a paused update. Attempts count from 1. */
    resend?: ((attempt: number, read: ServiceRead) => Promise<unknown>) | undefined;
    /** The change was meant to resume a paused update. */
    wasPaused?: boolean;
    group?: RolloutGroup | undefined;
    earlyVerdict?: EarlyVerdict | undefined;
    onRead?: (read: ServiceRead) => void;
  };

/** `atMs` is the monotonic time at which the service converged. */
export type Convergence = ObservedRuns & { options: ConvergeOptions; atMs: number };
/** Collects the services of one change by id, for `confirmServices`. */
export type RolloutGroup = Map<string, Convergence>;

/** Returns a function that reports the progress, and since when the service has been stuck. */
const createProgressReporter = (
  { clock }: Run,
  updateStep: UpdateStep,
  progress: (done: number, total: number) => void,
  isNodeDown: (nodeId: string | null) => boolean,
): ((evidence: RolloutEvidence, updateState: string | null) => void) => {
  let unschedulableSince: Date | null = null;
  /** The highest number of tasks so far, and when it was reached. */
  let peak = { done: 0, at: clock.now() };
  return ({ read, tasks, isOverdue, describeFullSubnet, hold }, updateState) => {
    const { service } = read;
    const { done, desired, isReached } = getRolloutStatus(read);
    progress(done, desired);
    if (done > peak.done) peak = { done, at: clock.now() };
    // A task on a Down node is still listed as running, but its stop would not make room for the new one.
    const reachable = tasks.filter(({ nodeId }) => !isNodeDown(nodeId));
    unschedulableSince = hasUnschedulableTask(service, reachable)
      ? (unschedulableSince ?? clock.now())
      : null;
    const isRunOpen = done > 0 && !isJob(service) && getServiceKind(read).kind !== 'server';
    const runReason = isRunOpen ? `waits for the run of ${service.name} to end` : undefined;
    const waitReason = isReached
      ? runReason
      : summarizeTaskErrors(service, tasks, isOverdue, describeFullSubnet, { hold, read }).join('; ') ||
        undefined;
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
 * Swarm pauses an update at each run that exits with code 0 within the monitor time, which leaves the other slots
 * on the old spec. It also ignores an identical spec while the paused updater is still in its `delay` (swarmkit
 * orchestrator/update, `Supervisor.Update`). Another write continues the update in both cases, and after a task that
 * was rejected by mistake (rejected-start.ts).
 */
const createUpdateResumer = (run: Run, { resend, wasPaused = false }: ConvergeOptions) => {
  const timeStopped = createConditionTimer(run);
  let attempts = 0;
  // Each slot can cause one pause and one ignored write.
  const canResume = ({ service, tasks }: ServiceRead): boolean =>
    resend !== undefined && attempts < 2 * groupTasksBySlot(service, tasks).size;
  const resumeIfStopped = async (verdict: Verdict): Promise<void> => {
    const { read, recovery } = verdict;
    const { service } = read;
    const isExpected = recovery
      ? recovery === 'RECOVERED'
      : (wasPaused && attempts === 0) || haveRunsSucceeded(verdict);
    const isPausedByMistake = recovery === 'RECOVERED' && isPaused(service);
    const isIdle = getUpdateState(service) === null || isPaused(service);
    const isUnfinished = isPausedByMistake || hasOutdatedTasks(read);
    const isStopped = isExpected && isIdle && !isJob(service) && isUnfinished && canResume(read);
    const delayMs = (service.updateConfig?.delaySeconds ?? 0) * 1_000;
    if (timeStopped(isStopped) < delayMs + orchestratorGraceMs) return;
    attempts += 1;
    await resend?.(attempts, read);
    if (isPausedByMistake) run.warn(createResumedWarning(read));
    timeStopped(false);
  };
  return { canResume, resumeIfStopped };
};

/**
 * Waits until the service has converged, with live progress. Tasks that have already been up for the monitor
 * time need no further wait.
 * @param progress called after each read.
 * @returns the final read, or null if the operation was cancelled or no longer awaits the service. The target is
 * then marked as skipped.
 * @throws Failure ROLLED_BACK, UPDATE_PAUSED, JOB_FAILED, NOT_CONVERGED, CHANGED_BY_OTHERS, SERVICE_NOT_FOUND
 */
export const converge = async (
  services: ReadServices,
  run: Run,
  target: Target,
  options: ConvergeOptions,
  updateStep: UpdateStep,
  progress: (done: number, total: number) => void,
): Promise<ServiceRead | null> => {
  const { clusterId, serviceId, deadline, unchanged, group, earlyVerdict } = options;
  const evaluate = createRolloutEvaluator(run, options, () =>
    services.describeFullSubnet(clusterId, serviceId),
  );
  const reportProgress = createProgressReporter(run, updateStep, progress, (nodeId) =>
    services.isNodeDown(clusterId, nodeId),
  );
  const { canResume, resumeIfStopped } = createUpdateResumer(run, options);
  const poller = createServicePoller(services, run, {
    clusterId,
    serviceId,
    deadline,
    hasTimeLimits: earlyVerdict !== undefined,
  });
  let last = null as Verdict | null;
  let skipReason = null as string | null;
  let { firstRead } = options;
  let detectReplacement: ReturnType<typeof createReplacementDetector> | undefined;

  const poll = async (): Promise<ServiceRead | 'cancelled' | 'skipped' | 'gone' | null> => {
    if (run.cancel.aborted) return 'cancelled';
    const read = await poller.read().catch(catchFailure);
    if (read instanceof Failure) return null;
    if (read === null) return 'gone';
    run.setUnknown(false);
    options.onRead?.(read);
    if (options.detach) return read;
    firstRead ??= read;
    detectReplacement ??= createReplacementDetector(firstRead, options);
    const isRenewed = read.stored === last?.read.stored;
    const replacement = isRenewed
      ? null
      : (detectReplacement(read) ?? findStoppedFailure(firstRead, read, options));
    if (replacement) throw replacement;
    last = evaluate(read, canResume(read), services.findHoldWait(clusterId, read.service));
    reportProgress(last, unchanged ? null : getUpdateState(read.service));
    if (last.failure) throw last.failure;
    if (last.state === 'CONVERGED') return read;
    const earlyFailure = earlyVerdict?.findFailure(last);
    if (earlyFailure) throw earlyFailure;
    skipReason = earlyVerdict?.findSkipReason(last) ?? null;
    if (skipReason !== null) return 'skipped';
    await resumeIfStopped(last);
    return null;
  };

  const found =
    (await waitFor(run, poll, { deadline, pause: poller.pause })) ??
    (last?.state === 'RUN_UNFINISHED' ? last.read : null);
  if (found === 'cancelled') {
    skipTarget(target, `${run.cancel.reason}; Docker continues with ${target.name}`);
    return null;
  }
  if (found === 'skipped') {
    skipTarget(target, skipReason ?? '');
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
    if (last && group)
      group.set(serviceId, {
        ...last,
        options: { ...options, firstRead: firstRead ?? found },
        atMs: run.clock.monotonicMs(),
      });
    else if (last) for (const warning of listRunWarnings([last])) run.warn(warning);
    return found;
  }
  if (!last)
    throw new Failure(
      'OUTCOME_UNKNOWN',
      `${target.name} could not be read before the deadline`,
      sh`check it: skep service ps ${target.name}`,
    );
  throw createNotConvergedFailure(withEarlierFailures(last), 'the deadline has passed');
};
