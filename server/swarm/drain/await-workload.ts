// Waits until the services of a drained node are as complete as before, and explains those that are not.

import { abbreviateList } from '../../../shared/format-names.ts';
import type { Run, UpdateStep } from '../../operations/action.ts';
import { computeDeadline, waitFor } from '../../operations/wait.ts';
import { catchFailure, Failure, ignoreFailure } from '../../platform/failure.ts';
import { requireCluster } from '../clusters/find.ts';
import type { WorkloadReader } from '../nodes/workload.ts';
import type { ServicesDeps } from '../services/deps.ts';
import { getServiceKind } from '../services/kinds/service-kind.ts';
import type { ServiceRead } from '../services/read.ts';
import { groupTasksBySlot, hasFailed } from '../services/rollout/rollout-status.ts';
import { summarizeTaskErrors } from '../services/rollout/task-errors.ts';
import { matchesAllConstraints } from '../tasks/constraints.ts';
import type { Task } from '../tasks/tasks.ts';
import { type Baseline, groupRunningTasks, type ServiceBaseline } from './baseline.ts';

export type WorkloadDeps = ServicesDeps & { workload: WorkloadReader };

/** A service that is less complete than its baseline. `hasFailed` means that waiting is unlikely to help. */
export type Shortfall = { id: string; name: string; text: string; hasFailed: boolean };

export type WorkloadCheck = {
  clusterId: string;
  nodeId: string;
  baseline: Baseline;
  /**
   * LEAVING: the node's own tasks do not count, and global services are ignored. BACK: they count, and each
   * global service needs a task on the node.
   */
  node: 'LEAVING' | 'BACK';
  /** Other nodes whose tasks are about to stop. */
  otherLeavingIds?: ReadonlySet<string>;
  /** How long a task must have run before it counts. */
  stableMs?: number;
};

export const pollIntervalMs = 500;
/** Docker's default period for monitoring the tasks of an update. */
export const defaultStableMs = 5_000;
/** A task that follows failed ones may only be between two crashes until it has run this long. */
export const stableAfterFailureMs = 30_000;
/** A task may be pending for a while until the task that it replaces has freed its resources. */
const pendingTimeoutMs = 30_000;
const minWaitAfterRestartSeconds = 120;
const maxFailuresPerSlot = 2;
const maxNamedServices = 5;

/** The server's downtime may have used up the deadline, and healthy tasks must not fail because of that. */
export const extendAfterRestart = ({ clock, resumed }: Run, deadline: Date): Date => {
  const earliest = computeDeadline(clock, clock.now(), minWaitAfterRestartSeconds);
  return resumed && earliest > deadline ? earliest : deadline;
};

export const formatShortfalls = (shortfalls: readonly Shortfall[]): string => {
  const sorted = shortfalls.toSorted((a, b) => Number(b.hasFailed) - Number(a.hasFailed));
  return abbreviateList(
    sorted.map(({ text }) => text),
    maxNamedServices,
  ).join('; ');
};

/** Returns the tasks of each slot that are newer than its last task on the node, newest first. */
const listReplacements = ({ service, tasks }: ServiceRead, nodeId: string): Task[][] =>
  [...groupTasksBySlot(service, tasks).values()].map((slotTasks) => {
    const last = slotTasks.findIndex(
      (task) => task.nodeId === nodeId && ['RUNNING', 'SHUTDOWN'].includes(task.state),
    );
    return last === -1 ? slotTasks : slotTasks.slice(0, last);
  });

/**
 * Returns a function that reads the cluster and lists the shortfalls. It remembers since when each task has run or
 * been pending, because the clocks of the engines may differ from the server's.
 * @throws Failure from that function, if the cluster cannot be read.
 */
export const createWorkloadCheck = (
  deps: WorkloadDeps,
  { clock }: Pick<Run, 'clock'>,
  { clusterId, nodeId, baseline, node, otherLeavingIds, stableMs = 0 }: WorkloadCheck,
): (() => Promise<Shortfall[]>) => {
  const firstSeenMs = new Map<string, number>();
  const getAgeMs = ({ id, state }: { id: string; state: string }): number => {
    const key = `${id} ${state}`;
    if (!firstSeenMs.has(key)) firstSeenMs.set(key, clock.monotonicMs());
    return clock.monotonicMs() - (firstSeenMs.get(key) ?? 0);
  };
  const isCounted = ({ isGlobal }: ServiceBaseline, task: { nodeId: string | null }): boolean =>
    isGlobal
      ? task.nodeId === nodeId
      : (node === 'BACK' || task.nodeId !== nodeId) && !otherLeavingIds?.has(task.nodeId ?? '');

  /** An agent that may not read services leaves the cause and the current replica count unknown. */
  const explain = async (
    before: ServiceBaseline,
    running: number,
    stable: number,
  ): Promise<Shortfall | null> => {
    const { id, name, isGlobal } = before;
    const desired = isGlobal ? 1 : before.running;
    const read = running >= desired ? null : await deps.services.one(clusterId, id).catch(ignoreFailure);
    const needed = isGlobal ? 1 : Math.min(desired, read?.service.replicas ?? desired);
    // A service in its first run may have passed for a server when the baseline was recorded.
    if (stable >= needed || (read && !before.mayNeedRestart && getServiceKind(read).kind !== 'server'))
      return null;
    const slots = (read ? listReplacements(read, nodeId) : []).filter(
      ([newest]) => newest && newest.state !== 'RUNNING' && (!isGlobal || newest.nodeId === nodeId),
    );
    const causes = read
      ? summarizeTaskErrors(
          read.service,
          slots.flat(),
          (task) => getAgeMs(task) > defaultStableMs,
          () => deps.services.describeFullSubnet(clusterId, id),
          { hold: deps.services.findHoldWait(clusterId, read.service), read },
        ).join(', ')
      : '';
    const isHopeless = slots.some(
      (tasks) =>
        tasks.filter(hasFailed).length >= maxFailuresPerSlot ||
        tasks.some(
          (task) => task.state === 'PENDING' && task.error !== null && getAgeMs(task) > pendingTimeoutMs,
        ),
    );
    const status =
      running >= needed
        ? 'must keep running for a moment'
        : isGlobal
          ? 'has no running task on the node'
          : `runs ${running} of ${needed} tasks${node === 'LEAVING' ? ' on other nodes' : ''}`;
    return { id, name, text: `${name} ${status}${causes && `: ${causes}`}`, hasFailed: isHopeless };
  };

  return async () => {
    const workload = await deps.workload.ofCluster(clusterId);
    const runningByService = groupRunningTasks(workload);
    const constraintsByService = new Map(workload.services.map(({ id, constraints }) => [id, constraints]));
    const observedNode = requireCluster(deps.clusters, clusterId).nodes.get(nodeId);
    const shortfalls = await Promise.all(
      baseline.map((before) => {
        const constraints = constraintsByService.get(before.id);
        if (!constraints) return null;
        if (
          before.isGlobal &&
          !(node === 'BACK' && observedNode && matchesAllConstraints(constraints, observedNode))
        )
          return null;
        const running = (runningByService.get(before.id) ?? []).filter((task) => isCounted(before, task));
        const stable = running.filter((task) => getAgeMs(task) >= stableMs).length;
        return stable >= (before.isGlobal ? 1 : before.running)
          ? null
          : explain(before, running.length, stable);
      }),
    );
    return shortfalls.filter((shortfall) => shortfall !== null);
  };
};

export type WorkloadWait = WorkloadCheck & {
  deadline: Date;
  /** Ends the wait before the deadline once a replacement has failed. */
  failFast: boolean;
  shouldStop?: () => boolean;
  /** Is called for each incomplete service after each check. A Failure does not end the wait. */
  repair?: (serviceId: string) => Promise<void>;
};

/** @returns what is still missing when the wait ends, also by a cancellation, or null if nothing is. */
export const awaitWorkload = async (
  deps: WorkloadDeps,
  run: Run,
  wait: WorkloadWait,
  updateStep: UpdateStep,
): Promise<string | null> => {
  const check = createWorkloadCheck(deps, run, { stableMs: defaultStableMs, ...wait });
  let missing = 'the services were not checked';
  const poll = async (): Promise<'DONE' | 'STOPPED' | null> => {
    const shortfalls = await check().catch(catchFailure);
    if (!(shortfalls instanceof Failure) && shortfalls.length === 0) {
      updateStep('the services are as complete as before');
      return 'DONE';
    }
    if (!(shortfalls instanceof Failure))
      for (const { id } of shortfalls) await wait.repair?.(id).catch(ignoreFailure);
    missing =
      shortfalls instanceof Failure
        ? `the services cannot be read: ${shortfalls.message}`
        : formatShortfalls(shortfalls);
    const isHopeless =
      !(shortfalls instanceof Failure) && shortfalls.some((shortfall) => shortfall.hasFailed);
    updateStep(missing, { waitReason: isHopeless ? missing : undefined });
    return (isHopeless && wait.failFast) || run.cancel.aborted || wait.shouldStop?.() ? 'STOPPED' : null;
  };
  const deadline = extendAfterRestart(run, wait.deadline);
  return (await waitFor(run, poll, { deadline, intervalMs: pollIntervalMs })) === 'DONE' ? null : missing;
};

/** Names the replacements that do not run yet, without waiting for them. */
export const warnOfPendingReplacements = async (
  deps: WorkloadDeps,
  run: Run,
  check: WorkloadCheck,
): Promise<void> => {
  if (check.baseline.length === 0) return;
  const shortfalls = await createWorkloadCheck(deps, run, check)().catch(catchFailure);
  if (shortfalls instanceof Failure)
    run.warn({
      code: 'WORKLOAD_UNKNOWN',
      message: `Skep could not check the replacement tasks: ${shortfalls.message}`,
      target: check.nodeId,
    });
  else if (shortfalls.length > 0)
    run.warn({
      code: 'REPLACEMENTS_PENDING',
      message: `some replacement tasks do not run yet: ${formatShortfalls(shortfalls)}`,
      target: check.nodeId,
    });
};
