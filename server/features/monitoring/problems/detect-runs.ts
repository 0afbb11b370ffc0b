// Detects failed and overdue runs of periodic and one-time services.

import { minPeriodMs } from '../../../../shared/kind-settings.ts';
import { mutationStep, viewStep } from '../../../platform/next-step.ts';
import { skep } from '../../../platform/steps/skep.ts';
import { listSlotRuns, type SlotRuns } from '../../../swarm/services/kinds/run-status.ts';
import { listEndedRuns } from '../../../swarm/services/kinds/run-times.ts';
import { getRestartDelayMs, restartsAfterSuccess } from '../../../swarm/services/kinds/service-kind.ts';
import { hasCrashed } from '../../../swarm/services/rollout/rollout-status.ts';
import type { Service } from '../../../swarm/services/swarm-service.ts';
import { hasCompleted, isDelayed, type Task } from '../../../swarm/tasks/tasks.ts';
import { findVacatedNodes } from './displaced-tasks.ts';
import type { DetectedProblem } from './problem.ts';
import { type DetectionContext, identifyFinding } from './service-finding.ts';
import { getStartupGraceMs, getStateAgeMs, isRunning } from './task-timing.ts';

/** How late a run may start. Tasks on hosts without an agent are read only once a minute. */
const lateMs = 90_000;
/** A failure stays listed this long into the next run, so that repeated failures are one problem. */
const retryMs = 300_000;
/** A run counts as hung after this multiple of the longest earlier one, but not before `minMs`. */
const hungRun = { factor: 10, minMs: 300_000 };

/** `cause` is null if the state or error of `task` has it. */
type RunProblem = {
  kind: 'RUN_FAILED' | 'RUN_OVERDUE';
  task: Task;
  since: Date | null;
  cause: string | null;
  graceMs: number;
};

const findFailedRun = ({ active, lastRun: task }: SlotRuns, now: Date): RunProblem | null => {
  if (!task || hasCompleted(task) || (active && isRunning(active) && getStateAgeMs(active, now) > retryMs))
    return null;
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
  const delayMs = getRestartDelayMs(service);
  const runs = listEndedRuns(slotTasks, delayMs).filter(({ task }) => hasCompleted(task));
  // Without a schedule, a long run delays nothing.
  if (!restartsAfterSuccess(service) || delayMs < minPeriodMs || runs.length === 0)
    return Number.POSITIVE_INFINITY;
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
      'its current run takes far longer than the earlier ones, and the next cannot start before it ends',
    );
  if (active.state === 'READY')
    return checkAge(active, maxWaitMs, 'its restart delay has passed, but its task has not started');
  return checkAge(active, isDelayed(active) ? maxWaitMs : getStartupGraceMs(service, active), null);
};

export const detectRunProblem = async (
  service: Service,
  tasks: readonly Task[],
  context: DetectionContext,
): Promise<DetectedProblem | null> => {
  const { clusterId, explainTask, now, nodes } = context;
  const { name } = service;
  const problems = listSlotRuns(service, tasks, nodes).flatMap((slot) => {
    const problem = findFailedRun(slot, now) ?? findOverdueRun(service, slot, now);
    return problem ? [{ ...problem, slot }] : [];
  });
  const worst = problems.find(({ task }) => hasCrashed(task)) ?? problems[0];
  if (!worst) return null;
  const { kind, task, since, graceMs } = worst;
  const isFailed = kind === 'RUN_FAILED';
  const reason = worst.cause === null ? await explainTask.explain(clusterId, task) : null;
  const summary = isFailed ? 'its last run failed' : 'its next run is overdue';
  return {
    ...identifyFinding(service, context),
    kind,
    severity: isRunning(task) && !isFailed ? 'WARNING' : 'ERROR',
    what: isFailed ? `the last run of ${name} failed` : `the next run of ${name} is overdue`,
    summary,
    since,
    cause: worst.cause ?? reason?.text ?? (isFailed ? summary : 'Docker has not started its task'),
    next:
      reason?.next ??
      (isRunning(task)
        ? viewStep('Read its last log lines', skep.showLogs(name))
        : mutationStep('Run it now', skep.forceUpdate(name), clusterId)),
    graceMs,
    ...(!hasCrashed(task) &&
      findVacatedNodes(
        problems.map(({ slot }) => slot.tasks),
        nodes,
      )),
  };
};
