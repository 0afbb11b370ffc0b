// Detects missing and crashing tasks of a server or job. A failed task is a problem immediately; one that
// has not started yet gets a grace period.

import { mutationStep, viewStep } from '../../../platform/next-step.ts';
import { skep } from '../../../platform/steps/skep.ts';
import { explainUnschedulable } from '../../../swarm/nodes/explain-placement.ts';
import { suggestPlacementStep } from '../../../swarm/nodes/placement-step.ts';
import { isOnActiveNode } from '../../../swarm/services/kinds/run-status.ts';
import { getRestartDelayMs } from '../../../swarm/services/kinds/service-kind.ts';
import {
  groupTasksBySlot,
  hasCrashed,
  hasExitedForGood,
  hasFailed,
  isGlobal,
  isJob,
  isPaused,
  isUpdating,
} from '../../../swarm/services/rollout/rollout-status.ts';
import type { Service } from '../../../swarm/services/swarm-service.ts';
import type { TaskReason } from '../../../swarm/services/task-explainer.ts';
import { awaitRestartText, type Cause } from '../../../swarm/tasks/task-cause.ts';
import { getLifetimeMs, isDelayed, isEnding, type Task } from '../../../swarm/tasks/tasks.ts';
import { findRestartLoop, getRestartGraceMs, type RestartLoop } from './detect-restart-loops.ts';
import { findVacatedNodes } from './displaced-tasks.ts';
import type { DetectedProblem, ProblemKind } from './problem.ts';
import { type DetectionContext, identifyFinding } from './service-finding.ts';
import { getFailureGraceMs, getStartupGraceMs, getStateAgeMs, isRunning } from './task-timing.ts';

const crashLoopThreshold = 3;
const crashWindowMs = 600_000;
/** A restarted task that has run this long no longer counts as being between crashes. */
const stableAfterMs = 30_000;
/** How many slots of a service are diagnosed. The others usually have the same cause. */
const maxCauses = 5;

/** The problem of one slot, or of one node of a global service, derived from its newest tasks. */
type SlotProblem = {
  tasks: readonly Task[];
  representative: Task;
  /** The slot's next attempt, while it has no node. */
  pending: Task | null;
  kind: ProblemKind;
  since: Date;
  graceMs: number;
  /** The slot is running between two crashes. */
  isRunningNow: boolean;
  loop: RestartLoop | null;
};

const diagnoseSlot = (service: Service, slotTasks: readonly Task[], now: Date): SlotProblem | null => {
  // Earlier failures are ignored, because they belong to an older spec.
  const updatedAt = service.updateStatus?.startedAt;
  const [newest] = slotTasks;
  if (!newest) return null;
  const running = slotTasks.find(isRunning);
  // A task that was stopped on purpose had recovered from the failures before it.
  const stoppedIndex = slotTasks.findIndex(
    ({ state, desiredState }) => desiredState === 'SHUTDOWN' && ['RUNNING', 'SHUTDOWN'].includes(state),
  );
  const failures = (stoppedIndex === -1 ? slotTasks : slotTasks.slice(0, stoppedIndex)).filter(
    (task) =>
      hasFailed(task) &&
      getStateAgeMs(task, now) < crashWindowMs &&
      Date.parse(task.stateAt) >= (updatedAt?.getTime() ?? 0),
  );
  const [lastFailure] = failures;
  // A rejected task never ran, so once its replacement runs, the obstacle is gone.
  const isBetweenCrashes =
    running !== undefined &&
    lastFailure !== undefined &&
    lastFailure.state !== 'REJECTED' &&
    getStateAgeMs(running, now) < stableAfterMs;
  const loop = findRestartLoop(service, slotTasks, now);
  const isCrashing =
    loop !== null || (failures.length >= crashLoopThreshold && (!running || isBetweenCrashes));
  // After a failure has paused an update, a restart is no recovery yet. The severity would flap otherwise.
  if (running && !isCrashing && !(isBetweenCrashes && isPaused(service))) return null;
  const firstFailure = failures.at(-1);
  // Prefer the last failure, because a task that waits for its restart does not show the cause.
  const hasExited = hasExitedForGood(service, newest);
  const representative = hasExited ? newest : (loop?.lastEnded ?? lastFailure ?? newest);
  const isGivenUp = !running && (hasFailed(newest) || hasExited) && !isDelayed(newest);
  const kind = representative.endedByOomKill
    ? 'OUT_OF_MEMORY'
    : isCrashing
      ? 'CRASH_LOOP'
      : isGivenUp && getStateAgeMs(newest, now) > 2_000
        ? 'RESTART_GIVEN_UP'
        : 'TASKS_MISSING';
  // A task that ran steadily ended the outage of the failures before it.
  const steady = slotTasks.filter(
    (task) =>
      ['FAILED', 'COMPLETE'].includes(task.state) &&
      getLifetimeMs(task) > getRestartDelayMs(service) + stableAfterMs,
  );
  const onsets = [
    representative === newest ? newest : (firstFailure ?? loop?.lastEnded ?? newest),
    ...(loop ? [] : steady),
  ];
  return {
    tasks: slotTasks,
    representative,
    pending: newest.state === 'PENDING' ? newest : null,
    kind,
    since: new Date(Math.max(...onsets.map(({ stateAt }) => Date.parse(stateAt)))),
    graceMs:
      loop || kind === 'RESTART_GIVEN_UP'
        ? 0
        : hasFailed(representative)
          ? getFailureGraceMs(failures)
          : Math.max(getStartupGraceMs(service, representative), getRestartGraceMs(service, slotTasks, now)),
    loop,
    isRunningNow: running !== undefined,
  };
};

const kindsByPriority: readonly ProblemKind[] = [
  'OUT_OF_MEMORY',
  'CRASH_LOOP',
  'RESTART_GIVEN_UP',
  'TASKS_MISSING',
];

/** Returns the summary and next step of the most common cause. The text lists all causes. */
const findMainCause = async (slots: readonly SlotProblem[], { clusterId, explainTask }: DetectionContext) => {
  const causes = new Map<string, { reason: Cause & Pick<TaskReason, 'isStranded'>; count: number }>();
  for (const { representative, pending, loop } of slots.slice(0, maxCauses)) {
    const pendingReason = pending && (await explainTask.explain(clusterId, pending));
    // If some node can run the pending task, it is only waiting between two attempts, unless it is stranded.
    const isUnschedulable =
      pendingReason !== null &&
      pendingReason.nodes > 0 &&
      pendingReason.excluded.length === pendingReason.nodes;
    const reason =
      isUnschedulable || pendingReason?.isStranded
        ? pendingReason
        : (loop?.cause ?? (await explainTask.explain(clusterId, representative)));
    if (reason) causes.set(reason.text, { reason, count: (causes.get(reason.text)?.count ?? 0) + 1 });
  }
  const [first, ...others] = [...causes.values()].sort((a, b) => b.count - a.count);
  if (!first) return null;
  const text = [first, ...others].map(({ reason }) => reason.text).join('; ');
  return { ...first.reason, text };
};

/**
 * Whether Docker intends to run a task in the slot. It does not on a node that was drained or lost a label.
 */
const isSlotDesired = (service: Service, [newest]: readonly Task[], { nodes }: DetectionContext): boolean => {
  if (!newest) return false;
  if (hasExitedForGood(service, newest))
    return !isJob(service) && (!isGlobal(service) || isOnActiveNode(newest, nodes));
  return !isEnding(newest) || hasCrashed(newest);
};

/** Docker reports nothing for a global service that matches no node: the service simply has no tasks. */
export const detectUnplaceable = (
  service: Service,
  tasks: readonly Task[],
  context: DetectionContext,
): DetectedProblem | null => {
  const { id, name, constraints } = service;
  const { clusterId, explainTask, nodes } = context;
  const needs = { constraints, platforms: [], maxReplicas: 0, nanoCpus: 0, memoryBytes: 0 };
  const placement = explainTask.placement(clusterId, needs, id);
  const reason = explainUnschedulable(placement);
  if (reason === null) return null;
  return {
    ...identifyFinding(service, context),
    kind: 'TASKS_MISSING',
    severity: 'WARNING',
    what: `${name} has no tasks`,
    since: null,
    summary: reason.summary,
    cause: reason.text,
    next: suggestPlacementStep(placement, { cluster: clusterId, service: name }),
    graceMs: 5_000,
    ...findVacatedNodes([...groupTasksBySlot(service, tasks).values()], nodes),
  };
};

/** Tasks on a lost node are not replaced if the service's restart policy disables restarts. */
const detectUnreplacedTasks = (
  service: Service,
  slots: readonly Task[][],
  running: number,
  context: DetectionContext,
): DetectedProblem | null => {
  const { name, replicas } = service;
  if (service.mode !== 'REPLICATED' || running >= (replicas ?? 0)) return null;
  const cause = 'Docker does not replace the missing tasks, because the service is not to be restarted';
  return {
    ...identifyFinding(service, context),
    kind: 'RESTART_GIVEN_UP',
    severity: running === 0 ? 'ERROR' : 'WARNING',
    what: `${name} has ${running} of ${replicas} tasks`,
    since: null,
    summary: cause,
    cause,
    next: mutationStep('Start them again', skep.forceUpdate(name), context.clusterId),
    graceMs: 60_000,
    ...findVacatedNodes(
      slots.filter((slotTasks) => !slotTasks.some(isRunning)),
      context.nodes,
    ),
  };
};

/**
 * A grace period counts from the first missing task. A rolling update or a slow start outlasts that although each
 * task is on time, so no period runs until one of them is late.
 */
const getGraceMs = (service: Service, slots: readonly SlotProblem[], now: Date): number => {
  const isProgressing =
    isUpdating(service) || slots.some(({ representative }) => representative.state === 'STARTING');
  const isOnTime = slots.every(
    ({ since, graceMs }) => graceMs > 0 && now.getTime() - since.getTime() < graceMs,
  );
  return isProgressing && isOnTime
    ? Number.POSITIVE_INFINITY
    : Math.min(...slots.map(({ graceMs }) => graceMs));
};

const notStartedMessage = 'its tasks have not started yet';

export const detectTaskProblem = async (
  service: Service,
  tasks: readonly Task[],
  context: DetectionContext,
): Promise<DetectedProblem | null> => {
  const { name } = service;
  const slots = [...groupTasksBySlot(service, tasks).values()];
  const desiredSlots = slots.filter((slotTasks) => isSlotDesired(service, slotTasks, context));
  if (desiredSlots.length === 0 && service.mode === 'GLOBAL')
    return detectUnplaceable(service, tasks, context);
  const failingSlots = desiredSlots
    .flatMap((slotTasks) => diagnoseSlot(service, slotTasks, context.now) ?? [])
    .sort((a, b) => kindsByPriority.indexOf(a.kind) - kindsByPriority.indexOf(b.kind));
  const [worst] = failingSlots;
  const running = tasks.filter(isRunning).length;
  if (!worst) return detectUnreplacedTasks(service, slots, running, context);
  const desired = service.mode === 'REPLICATED' ? (service.replicas ?? 0) : desiredSlots.length;
  const stableCount = running - failingSlots.filter(({ isRunningNow }) => isRunningNow).length;
  if (stableCount >= desired) return null;
  const cause = await findMainCause(failingSlots, context);
  const next =
    worst.kind === 'RESTART_GIVEN_UP' && cause?.next?.text === awaitRestartText
      ? mutationStep('Docker does not restart it. Start it again', skep.forceUpdate(name), context.clusterId)
      : cause?.next;
  return {
    ...identifyFinding(service, context),
    kind: worst.kind,
    severity: stableCount === 0 && !failingSlots.some(({ loop }) => loop?.isSlow) ? 'ERROR' : 'WARNING',
    what: isJob(service)
      ? `${failingSlots.length} ${failingSlots.length === 1 ? 'task' : 'tasks'} of the job ${name} cannot run`
      : failingSlots.every(({ loop }) => loop?.isIntermittent)
        ? `${name} keeps restarting`
        : `${name} has ${stableCount} of ${desired} tasks`,
    since: new Date(Math.min(...failingSlots.map(({ since }) => since.getTime()))),
    ...(!isJob(service) && { summary: cause?.summary ?? notStartedMessage }),
    cause: cause?.text ?? notStartedMessage,
    next: next ?? viewStep('See its tasks', skep.listTasks(name)),
    graceMs: getGraceMs(service, failingSlots, context.now),
    ...((worst.kind === 'TASKS_MISSING' || worst.kind === 'RESTART_GIVEN_UP') &&
      !cause?.isStranded &&
      findVacatedNodes(
        failingSlots.map((slot) => slot.tasks),
        context.nodes,
      )),
  };
};
