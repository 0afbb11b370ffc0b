// Detects missing and crashing tasks of a server or job, and reports its failing slots as one problem.

import { mutationStep, type NextStep, viewStep } from '../../../platform/next-step.ts';
import { skep } from '../../../platform/steps/skep.ts';
import { isOnActiveNode } from '../../../swarm/services/kinds/run-status.ts';
import {
  groupTasksBySlot,
  hasCrashed,
  hasExitedForGood,
  isGlobal,
  isJob,
  isUpdating,
} from '../../../swarm/services/rollout/rollout-status.ts';
import type { Service } from '../../../swarm/services/swarm-service.ts';
import { isEnding, type Task } from '../../../swarm/tasks/tasks.ts';
import { detectUnplaceable, detectUnreplacedTasks } from './detect-absent-tasks.ts';
import { diagnoseSlot, type SlotProblem } from './diagnose-slot.ts';
import { findVacatedNodes } from './displaced-tasks.ts';
import { findMainCause, type SlotCause } from './explain-slots.ts';
import type { DetectedProblem, ProblemKind } from './problem.ts';
import { type DetectionContext, identifyFinding } from './service-finding.ts';
import { isRunning } from './task-timing.ts';

const notStartedMessage = 'its tasks have not started yet';

const kindsByPriority: readonly ProblemKind[] = [
  'OUT_OF_MEMORY',
  'CRASH_LOOP',
  'RESTART_GIVEN_UP',
  'TASKS_MISSING',
];

/**
 * Whether Docker intends to run a task in the slot. It does not on a node that was drained or lost a label.
 */
const isSlotDesired = (service: Service, [newest]: readonly Task[], { nodes }: DetectionContext): boolean => {
  if (!newest) return false;
  if (hasExitedForGood(service, newest))
    return !isJob(service) && (!isGlobal(service) || isOnActiveNode(newest, nodes));
  return !isEnding(newest) || hasCrashed(newest);
};

/**
 * Docker deletes the task that ran on a removed node, but keeps the failed ones before it. Those would pass for the
 * start and the cause of the present outage.
 */
const omitRemovedNodes = (slotTasks: readonly Task[], { nodes }: DetectionContext): readonly Task[] =>
  slotTasks.filter(({ nodeId }, index) => index === 0 || !nodeId || (nodes?.has(nodeId) ?? true));

const describeShortage = (
  service: Service,
  slots: readonly SlotProblem[],
  stableCount: number,
  desiredCount: number,
): string => {
  const { name } = service;
  if (isJob(service))
    return `${slots.length} ${slots.length === 1 ? 'task' : 'tasks'} of the job ${name} cannot run`;
  if (slots.every(({ loop }) => loop?.isIntermittent)) return `${name} keeps restarting`;
  return `${name} has ${stableCount} of ${desiredCount} tasks`;
};

const suggestStep = (
  { name }: Service,
  kind: ProblemKind,
  cause: SlotCause | null,
  clusterId: string,
): NextStep => {
  if (kind === 'RESTART_GIVEN_UP' && cause?.expectsRestart)
    return mutationStep('Docker does not restart it. Start it again', skep.forceUpdate(name), clusterId);
  return cause?.next ?? viewStep('See its tasks', skep.listTasks(name));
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

export const detectTaskProblem = async (
  service: Service,
  tasks: readonly Task[],
  context: DetectionContext,
): Promise<DetectedProblem | null> => {
  const { clusterId, nodes, now } = context;
  const slots = [...groupTasksBySlot(service, tasks).values()];
  const desiredSlots = slots.filter((slotTasks) => isSlotDesired(service, slotTasks, context));
  if (desiredSlots.length === 0 && service.mode === 'GLOBAL')
    return detectUnplaceable(service, tasks, context);

  const failingSlots = desiredSlots
    .flatMap((slotTasks) => diagnoseSlot(service, omitRemovedNodes(slotTasks, context), now) ?? [])
    .sort((a, b) => kindsByPriority.indexOf(a.kind) - kindsByPriority.indexOf(b.kind));
  const kind = failingSlots[0]?.kind;
  const runningCount = tasks.filter(isRunning).length;
  if (!kind) return detectUnreplacedTasks(service, slots, runningCount, context);

  const desiredCount = service.mode === 'REPLICATED' ? (service.replicas ?? 0) : desiredSlots.length;
  const stableCount = runningCount - failingSlots.filter(({ isRunningNow }) => isRunningNow).length;
  if (stableCount >= desiredCount) return null;

  const cause = await findMainCause(failingSlots, context);
  const isDown = stableCount === 0 && !failingSlots.some(({ loop }) => loop?.isSlow);
  const mayBeDisplaced = (kind === 'TASKS_MISSING' || kind === 'RESTART_GIVEN_UP') && !cause?.isStranded;
  const tasksBySlot = failingSlots.map((slot) => slot.tasks);
  return {
    ...identifyFinding(service, context),
    kind,
    severity: isDown ? 'ERROR' : 'WARNING',
    what: describeShortage(service, failingSlots, stableCount, desiredCount),
    since: new Date(Math.min(...failingSlots.map(({ since }) => since.getTime()))),
    ...(!isJob(service) && { summary: cause?.summary ?? notStartedMessage }),
    cause: cause?.text ?? notStartedMessage,
    next: suggestStep(service, kind, cause, clusterId),
    graceMs: getGraceMs(service, failingSlots, now),
    ...(mayBeDisplaced && findVacatedNodes(tasksBySlot, nodes)),
  };
};
