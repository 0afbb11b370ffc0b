// Detects updates of a service that are paused or make no progress.
import { sh } from '../../../../shared/shell-quote.ts';
import { mutationStep, type NextStep, nextStep, viewStep } from '../../../platform/next-step.ts';
import { skep } from '../../../platform/steps/skep.ts';
import { wasRejectedByHold } from '../../../swarm/services/data/pins/hold-rejections.ts';
import { listSlotRuns } from '../../../swarm/services/kinds/run-status.ts';
import { getServiceKind } from '../../../swarm/services/kinds/service-kind.ts';
import { getUpdateState, hasFailed, isPaused } from '../../../swarm/services/rollout/rollout-status.ts';
import type { Service } from '../../../swarm/services/swarm-service.ts';
import { findNodeError } from '../../../swarm/tasks/node-errors.ts';
import { wasRejectedForAddress } from '../../../swarm/tasks/task-cause.ts';
import { hasCompleted, hasNotEnded, isDelayed, type Task } from '../../../swarm/tasks/tasks.ts';
import type { DetectedProblem } from './problem.ts';
import { type DetectionContext, identifyFinding } from './service-finding.ts';
import { getFailureGraceMs, getStartupGraceMs, isRunning } from './task-timing.ts';

const stuckMs = 300_000;
/** The shorter limit for an update whose new task waits for a node while the old one keeps running. */
const stuckPendingMs = 30_000;
/** Tasks are read after their service, so the task that paused an update may not be known to have ended yet. */
const pauseGraceMs = 5_000;

const suggestRollback = ({ name }: Service, { clusterId }: DetectionContext): NextStep =>
  mutationStep('Roll back', skep.rollBackService(name), clusterId);

const getStartedAtMs = ({ updateStatus }: Service): number => updateStatus?.startedAt?.getTime() ?? 0;

const detectPausedUpdate = async (
  service: Service,
  tasks: readonly Task[],
  context: DetectionContext,
): Promise<DetectedProblem | null> => {
  const { name, updateStatus: status } = service;
  const { kind } = getServiceKind({ service, tasks });
  const isFromThisUpdate = ({ createdAt }: Task): boolean => Date.parse(createdAt) >= getStartedAtMs(service);
  const hasReachedAllSlots = (): boolean =>
    listSlotRuns(service, tasks, context.nodes).every((slot) => slot.tasks.some(isFromThisUpdate));
  // Swarm pauses nearly every update of a service with short runs. That matters only if slots were left out.
  if (kind !== 'server' && hasReachedAllSlots()) return null;
  const failed = tasks.find((task) => status?.message?.includes(task.id)) ?? tasks.find(hasFailed);
  const cause = failed && (await context.explainTask.explain(context.clusterId, failed));
  const change = status?.state === 'paused' ? 'update' : 'rollback';
  const finding = {
    ...identifyFinding(service, context),
    kind: 'UPDATE_PAUSED',
    severity: 'WARNING',
    what: `the ${change} of ${name} is paused`,
    summary: `the ${change} is paused`,
    ...(failed && !hasNotEnded(failed) && status?.message?.includes(failed.id)
      ? { since: status?.completedAt ?? status?.startedAt ?? null, graceMs: 0 }
      : { since: null, graceMs: pauseGraceMs }),
  } as const;
  // The new spec is not at fault, so a rollback would not help.
  if (failed && cause?.next && wasRejectedForAddress(failed))
    return {
      ...finding,
      cause: cause.text,
      next: cause.next,
      since: new Date(failed.stateAt),
      graceMs: getFailureGraceMs(tasks.filter((task) => hasFailed(task) && isFromThisUpdate(task))),
    };
  if (cause && wasRejectedByHold({ service, tasks }, failed))
    return hasReachedAllSlots()
      ? null
      : {
          ...finding,
          cause: cause.text,
          next: nextStep('Continue it on a manager', sh`docker service update ${name}`),
        };
  if (cause && change === 'update' && kind === 'server' && findNodeError(failed.error?.trim() ?? ''))
    return {
      ...finding,
      cause: cause.text,
      next: mutationStep(
        'Repair or pause the node, then continue',
        skep.forceUpdate(name),
        context.clusterId,
      ),
    };
  if (cause || !failed)
    return {
      ...finding,
      cause: cause?.text ?? status?.message ?? 'a new task failed',
      next:
        change === 'update' && kind !== 'once'
          ? suggestRollback(service, context)
          : viewStep('Correct it and update it again', skep.forceUpdate(name)),
    };
  // The task's program did not fail, so the update itself may be correct.
  return {
    ...finding,
    cause: hasCompleted(failed)
      ? 'a new task ended with exit code 0, which Swarm counts as a failure during an update'
      : 'a new task was stopped before it ran steadily, as when its node or engine stops',
    next: mutationStep(
      'Continue it',
      kind === 'server' ? skep.forceUpdate(name) : skep.continueUpdate(name),
      context.clusterId,
    ),
  };
};

const detectStuckUpdate = async (
  service: Service,
  tasks: readonly Task[],
  context: DetectionContext,
): Promise<DetectedProblem | null> => {
  const isPeriodic = getServiceKind({ service, tasks }).kind === 'periodic';
  const waiting = tasks.find(
    (task) => hasNotEnded(task) && !isRunning(task) && !(isPeriodic && isDelayed(task)),
  );
  if (!waiting) return null;
  const lastProgressAtMs = Math.max(
    getStartedAtMs(service),
    ...tasks.map(({ stateAt }) => Date.parse(stateAt)),
  );
  const isUnschedulable =
    waiting.state === 'PENDING' && tasks.filter(isRunning).length >= (service.replicas ?? 1);
  const maxWaitMs = Math.max(isUnschedulable ? stuckPendingMs : stuckMs, getStartupGraceMs(service, waiting));
  if (context.now.getTime() - lastProgressAtMs < maxWaitMs) return null;
  const cause = await context.explainTask.explain(context.clusterId, waiting);
  return {
    ...identifyFinding(service, context),
    kind: 'UPDATE_STUCK',
    severity: 'WARNING',
    what: `the update of ${service.name} makes no progress`,
    summary: 'the update makes no progress',
    since: new Date(lastProgressAtMs),
    cause: cause?.text ?? 'a new task does not start',
    next: cause?.next ?? suggestRollback(service, context),
    graceMs: 0,
  };
};

export const detectUpdateProblem = async (
  service: Service,
  tasks: readonly Task[],
  context: DetectionContext,
): Promise<DetectedProblem | null> => {
  if (isPaused(service)) return detectPausedUpdate(service, tasks, context);
  return getUpdateState(service) === 'updating' ? detectStuckUpdate(service, tasks, context) : null;
};
