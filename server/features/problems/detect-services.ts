// Detects problems of a cluster's services from their tasks. A failed task is a problem immediately; one that
// has not started yet gets a grace period.

import { setImmediate } from 'node:timers/promises';
import { sh } from '../../../shared/shell-quote.ts';
import { nextStep } from '../../operations/next-step.ts';
import { explainUnschedulable } from '../../swarm/nodes/explain-placement.ts';
import { suggestPlacementStep } from '../../swarm/nodes/placement-step.ts';
import type { Cause } from '../../swarm/nodes/task-cause.ts';
import { hasNotEnded, type Task } from '../../swarm/nodes/tasks.ts';
import {
  groupTasksBySlot,
  hasFailed,
  isComplete,
  isJob,
} from '../../swarm/services/rollout/rollout-status.ts';
import type { Service } from '../../swarm/services/swarm-service.ts';
import type { TaskExplainer } from '../../swarm/services/task-explainer.ts';
import { findRestartLoop, getRestartGraceMs, type RestartLoop } from './detect-restart-loops.ts';
import { findVacatedNodes, type NodeStates } from './displaced-tasks.ts';
import type { Finding, ProblemKind } from './problem.ts';

type DetectionContext = { clusterId: string; explainTask: TaskExplainer; now: Date; nodes?: NodeStates };

const crashLoopThreshold = 3;
const crashWindowMs = 600_000;
/** A restarted task that has run this long no longer counts as being between crashes. */
const stableAfterMs = 30_000;
const stuckMs = 300_000;
/** The shorter limit for an update whose new task waits for a node while the old one keeps running. */
const stuckPendingMs = 30_000;
/** How many slots of a service are diagnosed. The others usually have the same cause. */
const maxCauses = 5;

/** How long a task may take to start, depending on its state. */
const getStartupGraceMs = ({ state }: Task): number => {
  if (state === 'PENDING') return 2_000;
  return state === 'PREPARING' || state === 'STARTING' ? 120_000 : 30_000;
};

const isRunning = ({ state, desiredState }: Task): boolean =>
  state === 'RUNNING' && desiredState === 'RUNNING';
const getStateAgeMs = ({ stateAt }: Task, now: Date): number => now.getTime() - Date.parse(stateAt);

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
  const failures = slotTasks.filter(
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
  if (running && !isCrashing) return null;
  const firstFailure = failures.at(-1);
  // Prefer the last failure, because a task that waits for its restart does not show the cause.
  const representative = loop?.lastEnded ?? lastFailure ?? newest;
  const isGivenUp = !running && hasFailed(newest) && newest.desiredState !== 'READY';
  const kind = representative.endedByOomKill
    ? 'OUT_OF_MEMORY'
    : isCrashing
      ? 'CRASH_LOOP'
      : isGivenUp && getStateAgeMs(newest, now) > 2_000
        ? 'RESTART_GIVEN_UP'
        : 'TASKS_MISSING';
  return {
    tasks: slotTasks,
    representative,
    pending: newest.state === 'PENDING' ? newest : null,
    kind,
    since: new Date((representative === newest ? newest : (firstFailure ?? newest)).stateAt),
    graceMs:
      loop || hasFailed(representative)
        ? 0
        : Math.max(getStartupGraceMs(representative), getRestartGraceMs(service, slotTasks, now)),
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
  const causes = new Map<string, { reason: Cause; count: number }>();
  for (const { representative, pending, loop } of slots.slice(0, maxCauses)) {
    const pendingReason = pending && (await explainTask.explain(clusterId, pending));
    // If some node can run the pending task, it is only waiting between two attempts.
    const isUnschedulable =
      pendingReason !== null &&
      pendingReason.nodes > 0 &&
      pendingReason.excluded.length === pendingReason.nodes;
    const reason = isUnschedulable
      ? pendingReason
      : (loop?.cause ?? (await explainTask.explain(clusterId, representative)));
    if (reason) causes.set(reason.text, { reason, count: (causes.get(reason.text)?.count ?? 0) + 1 });
  }
  const [first, ...others] = [...causes.values()].sort((a, b) => b.count - a.count);
  if (!first) return null;
  const text = [first, ...others].map(({ reason }) => reason.text).join('; ');
  return { summary: first.reason.summary, text, next: first.reason.next };
};

/**
 * Whether Docker intends to run a task in the slot. It does not on a node that was drained or lost a label.
 */
const isSlotDesired = (service: Service, [newest]: readonly Task[]): boolean =>
  newest !== undefined &&
  !isComplete(service, newest) &&
  !(isJob(service) && newest.state === 'COMPLETE' && !hasFailed(newest)) &&
  (!['SHUTDOWN', 'REMOVE'].includes(newest.desiredState) ||
    (hasFailed(newest) && !newest.error?.endsWith('no longer meets constraints')));

/** Docker reports nothing for a global service that matches no node: the service simply has no tasks. */
const detectUnplaceable = (
  { id, name, constraints }: Service,
  { clusterId, explainTask }: DetectionContext,
): Finding[] => {
  const needs = { constraints, platforms: [], maxReplicas: 0, nanoCpus: 0, memoryBytes: 0 };
  const placement = explainTask.placement(clusterId, needs, id);
  const reason = explainUnschedulable(placement);
  return reason === null
    ? []
    : [
        {
          topic: 'service',
          kind: 'TASKS_MISSING',
          severity: 'WARNING',
          clusterId,
          subject: { kind: 'SERVICE', id, name },
          what: `${name} has no tasks`,
          since: null,
          summary: reason.summary,
          cause: reason.text,
          next: suggestPlacementStep(placement, { cluster: clusterId, service: name }),
          graceMs: 5_000,
        },
      ];
};

/** Tasks on a lost node are not replaced if the service's restart policy disables restarts. */
const detectUnreplacedTasks = (
  service: Service,
  running: number,
  complete: number,
  { clusterId }: DetectionContext,
): Finding[] => {
  const { id, name, replicas } = service;
  if (service.mode !== 'REPLICATED' || running + complete >= (replicas ?? 0)) return [];
  const cause = 'Docker does not replace the others, because the service is not to be restarted';
  return [
    {
      topic: 'service',
      kind: 'RESTART_GIVEN_UP',
      severity: running === 0 ? 'ERROR' : 'WARNING',
      clusterId,
      subject: { kind: 'SERVICE', id, name },
      what: `${name} has ${running} of ${replicas} tasks`,
      since: null,
      summary: cause,
      cause,
      next: nextStep('Start them again', sh`skep service update --force ${name}`, {
        name: 'updateService',
        input: { cluster: clusterId, service: name, forceUpdate: true },
      }),
      graceMs: 60_000,
    },
  ];
};

const notStartedMessage = 'its tasks have not started yet';

const detectTaskProblems = async (
  service: Service,
  tasks: readonly Task[],
  context: DetectionContext,
): Promise<Finding[]> => {
  const { id, name } = service;
  const slots = [...groupTasksBySlot(service, tasks).values()];
  const desiredSlots = slots.filter((slotTasks) => isSlotDesired(service, slotTasks));
  const withVacatedNodes = (findings: Finding[], affected: readonly (readonly Task[])[]): Finding[] =>
    findings.map((finding) => ({ ...finding, ...findVacatedNodes(affected, context.nodes) }));
  if (desiredSlots.length === 0 && service.mode === 'GLOBAL')
    return withVacatedNodes(detectUnplaceable(service, context), slots);
  const failingSlots = desiredSlots
    .flatMap((slotTasks) => diagnoseSlot(service, slotTasks, context.now) ?? [])
    .sort((a, b) => kindsByPriority.indexOf(a.kind) - kindsByPriority.indexOf(b.kind));
  const [worst] = failingSlots;
  const running = tasks.filter(isRunning).length;
  const desired = service.mode === 'REPLICATED' ? (service.replicas ?? 0) : desiredSlots.length;
  const complete = slots.filter(([newest]) => isComplete(service, newest)).length;
  if (!worst)
    return withVacatedNodes(
      detectUnreplacedTasks(service, running, complete, context),
      slots.filter((slotTasks) => !slotTasks.some(isRunning) && !isComplete(service, slotTasks[0])),
    );
  if (desired === 0 || (running >= desired && worst.kind === 'TASKS_MISSING')) return [];
  const cause = await findMainCause(failingSlots, context);
  const stableCount = running - failingSlots.filter(({ isRunningNow }) => isRunningNow).length;
  return [
    {
      topic: 'service',
      kind: worst.kind,
      severity: stableCount === 0 ? 'ERROR' : 'WARNING',
      clusterId: context.clusterId,
      subject: { kind: 'SERVICE', id, name },
      what: isJob(service)
        ? `${failingSlots.length} ${failingSlots.length === 1 ? 'task' : 'tasks'} of the job ${name} cannot run`
        : failingSlots.every(({ loop }) => loop?.isIntermittent)
          ? `${name} keeps restarting`
          : `${name} has ${stableCount} of ${desired} tasks`,
      since: new Date(Math.min(...failingSlots.map(({ since }) => since.getTime()))),
      ...(!isJob(service) && { summary: cause?.summary ?? notStartedMessage }),
      cause: cause?.text ?? notStartedMessage,
      next: cause?.next ?? nextStep('See its tasks', sh`skep service ps ${name}`),
      graceMs: Math.min(...failingSlots.map(({ graceMs }) => graceMs)),
      ...((worst.kind === 'TASKS_MISSING' || worst.kind === 'RESTART_GIVEN_UP') &&
        findVacatedNodes(
          failingSlots.map((slot) => slot.tasks),
          context.nodes,
        )),
    },
  ];
};

const detectUpdateProblems = async (
  service: Service,
  tasks: readonly Task[],
  context: DetectionContext,
): Promise<Finding[]> => {
  const { id, name, updateStatus: status } = service;
  const base = {
    clusterId: context.clusterId,
    subject: { kind: 'SERVICE' as const, id, name },
    severity: 'WARNING' as const,
  };
  const rollBack = nextStep('Roll back', sh`skep service rollback ${name}`, {
    name: 'rollbackService',
    input: { cluster: context.clusterId, service: name },
  });
  if (status?.state === 'paused' || status?.state === 'rollback_paused') {
    const failed = tasks.find((task) => status.message?.includes(task.id)) ?? tasks.find(hasFailed);
    const endedWell = failed?.state === 'COMPLETE' && !hasFailed(failed);
    const slots = [...groupTasksBySlot(service, tasks).values()];
    const isFromThisUpdate = ({ createdAt }: Task): boolean =>
      Date.parse(createdAt) >= (status.startedAt?.getTime() ?? 0);
    // The update of a one-time service has nothing left to do once it has run in every slot.
    if (
      endedWell &&
      slots.every(([newest]) => newest && isComplete(service, newest) && isFromThisUpdate(newest))
    )
      return [];
    const cause = failed && (await context.explainTask.explain(context.clusterId, failed));
    const isUpdate = status.state === 'paused';
    // The task's program did not fail, so the update itself may be correct.
    const wasInterrupted = failed !== undefined && !cause;
    return [
      {
        ...base,
        kind: 'UPDATE_PAUSED',
        what: `the ${isUpdate ? 'update' : 'rollback'} of ${name} is paused`,
        summary: `the ${isUpdate ? 'update' : 'rollback'} is paused`,
        since: status.completedAt ?? status.startedAt,
        cause:
          cause?.text ??
          (endedWell
            ? 'a new task ended with exit code 0, which Swarm counts as a failure during an update'
            : wasInterrupted
              ? 'a new task was stopped before it ran steadily, as when its node or engine stops'
              : (status.message ?? 'a new task failed')),
        next:
          isUpdate && !wasInterrupted
            ? rollBack
            : nextStep(
                wasInterrupted ? 'Continue it' : 'Correct it and update it again',
                sh`skep service update --force ${name}`,
              ),
        graceMs: 0,
      },
    ];
  }
  if (status?.state !== 'updating') return [];
  const lastProgressAt = Math.max(
    status.startedAt?.getTime() ?? 0,
    ...tasks.map(({ stateAt }) => Date.parse(stateAt)),
  );
  const waiting = tasks.find((task) => hasNotEnded(task) && !isRunning(task));
  if (!waiting) return [];
  const isUnschedulable =
    waiting.state === 'PENDING' && tasks.filter(isRunning).length >= (service.replicas ?? 1);
  if (context.now.getTime() - lastProgressAt < (isUnschedulable ? stuckPendingMs : stuckMs)) return [];
  const cause = await context.explainTask.explain(context.clusterId, waiting);
  return [
    {
      ...base,
      kind: 'UPDATE_STUCK',
      what: `the update of ${name} makes no progress`,
      summary: 'the update makes no progress',
      since: new Date(lastProgressAt),
      cause: cause?.text ?? 'a new task does not start',
      next: cause?.next ?? rollBack,
      graceMs: 0,
    },
  ];
};

/** Caches the task lists of healthy services whose status cannot change through time alone. */
const healthyCache = new WeakMap<readonly Task[], Service>();
/** How many services are checked before yielding to the event loop. */
const batchSize = 50;

export const detectServiceProblems = async (
  services: readonly Service[],
  getServiceTasks: (id: string) => readonly Task[],
  context: DetectionContext,
): Promise<Finding[]> => {
  const findings: Finding[] = [];
  let checkedCount = 0;
  for (const service of services) {
    const tasks = getServiceTasks(service.id);
    if (healthyCache.get(tasks) === service) continue;
    const serviceFindings = [
      ...(await detectTaskProblems(service, tasks, context)),
      ...(await detectUpdateProblems(service, tasks, context)),
    ];
    findings.push(...serviceFindings);
    if (
      serviceFindings.length === 0 &&
      tasks.length > 0 &&
      !tasks.some(hasFailed) &&
      service.updateStatus?.state !== 'updating'
    )
      healthyCache.set(tasks, service);
    checkedCount += 1;
    if (checkedCount % batchSize === 0) await setImmediate();
  }
  return findings;
};
