// Detects failed and overdue runs of periodic and one-time services, and a schedule that is stopped.

import { mutationStep, viewStep } from '../../../platform/next-step.ts';
import { skep } from '../../../platform/steps/skep.ts';
import { listSlotRuns, type SlotRuns } from '../../../swarm/services/kinds/run-status.ts';
import { listEndedRuns } from '../../../swarm/services/kinds/run-times.ts';
import {
  getDeclaredKind,
  getRestartDelayMs,
  getServiceKind,
  hasRestartSchedule,
  isJudgedByHealthCheck,
  needsReplicasToRun,
  restartsAfterSuccess,
} from '../../../swarm/services/kinds/service-kind.ts';
import { hasCrashed } from '../../../swarm/services/rollout/rollout-status.ts';
import type { Service } from '../../../swarm/services/swarm-service.ts';
import { hasCompleted, isDelayed, type Task } from '../../../swarm/tasks/tasks.ts';
import { hasLostContainer } from './detect-restart-loops.ts';
import { findVacatedNodes } from './displaced-tasks.ts';
import type { DetectedProblem } from './problem.ts';
import { type DetectionContext, identifyFinding } from './service-finding.ts';
import { getStartupGraceMs, getStateAgeMs, isRunning } from './task-timing.ts';

/** How late a run may start. Tasks on hosts without an agent are read only once a minute. */
const lateMs = 90_000;
/** A failure stays listed this long into the next run, so that repeated failures are one problem. */
const retryMs = 300_000;
/** A run counts as hung after this multiple of the longest earlier one, but not before `minMs`, or `firstMinMs` without one. */
const hungRun = { factor: 10, minMs: 300_000, firstMinMs: 3_600_000 };

/** `cause` is null if the state or error of `task` has it. */
type RunProblem = {
  kind: 'RUN_FAILED' | 'RUN_OVERDUE';
  task: Task;
  since: Date | null;
  cause: string | null;
  graceMs: number;
};

const isFailureOutdated = (
  service: Service,
  { tasks, active }: SlotRuns,
  failed: Task,
  now: Date,
): boolean =>
  isJudgedByHealthCheck(service)
    ? tasks.slice(0, tasks.indexOf(failed)).some((task) => isRunning(task) || task.startedAt !== undefined)
    : active !== undefined && isRunning(active) && getStateAgeMs(active, now) > retryMs;

/** A prune removes the container that waits for the next run. An engine reports 255 for one that it finds dead. */
const wasRunLost = (task: Task): boolean =>
  hasLostContainer(task) || /non-zero exit \(255\)$/.test(task.error ?? '');

const findFailedRun = (service: Service, slot: SlotRuns, now: Date): RunProblem | null => {
  const task = slot.lastRun;
  if (!task || hasCompleted(task) || isFailureOutdated(service, slot, task, now)) return null;
  return hasCrashed(task)
    ? { kind: 'RUN_FAILED', task, since: new Date(task.stateAt), cause: null, graceMs: 0 }
    : {
        kind: 'RUN_FAILED',
        task,
        since: null,
        cause: 'it was stopped before it finished, and Docker does not start it again',
        graceMs: lateMs,
      };
};

const getMaxRunMs = (service: Service, slotTasks: readonly Task[]): number => {
  // Without a schedule, a long run delays nothing.
  if (!hasRestartSchedule(service) || isJudgedByHealthCheck(service)) return Number.POSITIVE_INFINITY;
  const delayMs = getRestartDelayMs(service);
  const runs = listEndedRuns(slotTasks, delayMs).filter(({ task }) => hasCompleted(task));
  // Without the label, a service that has never finished a run may be a server with a long backoff.
  if (runs.length === 0)
    return getDeclaredKind(service) === 'periodic'
      ? Math.max(delayMs, hungRun.firstMinMs)
      : Number.POSITIVE_INFINITY;
  return Math.max(delayMs, hungRun.minMs, ...runs.map(({ runMs }) => hungRun.factor * runMs));
};

const findOverdueRun = (
  service: Service,
  { tasks, active, lastRun }: SlotRuns,
  now: Date,
): RunProblem | null => {
  const checkAge = (task: Task, maxAgeMs: number, cause: string | null): RunProblem | null =>
    getStateAgeMs(task, now) > maxAgeMs
      ? { kind: 'RUN_OVERDUE', task, since: new Date(Date.parse(task.stateAt) + maxAgeMs), cause, graceMs: 0 }
      : null;
  const maxWaitMs = getRestartDelayMs(service) + lateMs;
  if (!active)
    return lastRun && restartsAfterSuccess(service)
      ? checkAge(
          lastRun,
          maxWaitMs,
          'Docker has scheduled no further run, as when the restart attempts are used up',
        )
      : null;
  if (isRunning(active))
    return checkAge(
      active,
      getMaxRunMs(service, tasks),
      `its current run takes ${tasks.some(hasCompleted) ? 'far longer than the earlier ones' : 'longer than its restart delay'}, and the next cannot start before it ends`,
    );
  if (active.state === 'READY')
    return checkAge(active, maxWaitMs, 'its restart delay has passed, but its task has not started');
  return checkAge(active, isDelayed(active) ? maxWaitMs : getStartupGraceMs(service, active), null);
};

const describeStoppedSchedule = (service: Service, context: DetectionContext): DetectedProblem => ({
  ...identifyFinding(service, context),
  kind: 'SCHEDULE_STOPPED',
  severity: 'NOTE',
  what: `${service.name} is periodic, but has 0 replicas`,
  summary: 'its schedule is stopped',
  since: service.updatedAt,
  cause: 'Docker starts no run until the service is scaled up',
  next: mutationStep('If it should run, start it', skep.scaleService(service.name, 1), context.clusterId),
  graceMs: 0,
});

export const detectRunProblem = async (
  service: Service,
  tasks: readonly Task[],
  context: DetectionContext,
): Promise<DetectedProblem | null> => {
  const { clusterId, explainTask, now, nodes } = context;
  const { name } = service;
  const isPeriodic = getServiceKind({ service, tasks }).kind === 'periodic';
  if (isPeriodic && service.replicas === 0 && needsReplicasToRun(service))
    return describeStoppedSchedule(service, context);
  const problems = listSlotRuns(service, tasks, nodes).flatMap((slot) => {
    const problem = findFailedRun(service, slot, now) ?? findOverdueRun(service, slot, now);
    return problem ? [{ ...problem, slot }] : [];
  });
  const worst = problems.find(({ task }) => hasCrashed(task)) ?? problems[0];
  if (!worst) return null;
  const { kind, task, since, graceMs } = worst;
  const isFailed = kind === 'RUN_FAILED';
  const reason = worst.cause === null ? await explainTask.explain(clusterId, task) : null;
  const summary = isFailed ? 'its last run failed' : 'its next run is overdue';
  const runNow = mutationStep('Run it now', skep.forceUpdate(name), clusterId);
  const fallbackStep = isRunning(task) ? viewStep('Read its last log lines', skep.showLogs(name)) : runNow;
  return {
    ...identifyFinding(service, context),
    kind,
    severity: isRunning(task) && !isFailed ? 'WARNING' : 'ERROR',
    what: isFailed ? `the last run of ${name} failed` : `the next run of ${name} is overdue`,
    summary,
    since,
    cause: worst.cause ?? reason?.text ?? (isFailed ? summary : 'Docker has not started its task'),
    // The next task of a lost run waits out another whole delay.
    next: isPeriodic && wasRunLost(task) ? runNow : (reason?.next ?? fallbackStep),
    graceMs,
    ...(!hasCrashed(task) &&
      findVacatedNodes(
        problems.map(({ slot }) => slot.tasks),
        nodes,
      )),
  };
};
