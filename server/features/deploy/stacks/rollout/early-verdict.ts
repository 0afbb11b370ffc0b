// Ends a deployment with automatic rollback before its deadline once it has clearly failed. Docker does that only for
// an update whose new task fails: not for a new service, a task that finds no node, or `failure_action: continue`.
import type { Run } from '../../../../operations/action.ts';
import type { Target } from '../../../../operations/operation.ts';
import type { Failure } from '../../../../platform/failure.ts';
import { getServiceKind } from '../../../../swarm/services/kinds/service-kind.ts';
import type { ServiceRead } from '../../../../swarm/services/read.ts';
import type { EarlyVerdict } from '../../../../swarm/services/rollout/converge.ts';
import { hasDied } from '../../../../swarm/services/rollout/crash-loop.ts';
import { createNotConvergedFailure } from '../../../../swarm/services/rollout/rollout-failure.ts';
import {
  getUpdateState,
  groupTasksBySlot,
  hasUnschedulableTask,
  isJob,
} from '../../../../swarm/services/rollout/rollout-status.ts';
import { createConditionTimer, type Verdict } from '../../../../swarm/services/rollout/verdict.ts';
import { hasNotEnded, type Task } from '../../../../swarm/tasks/tasks.ts';
import { isReplacedTarget } from './replaced-services.ts';

/** What the deployment does to a service. */
type ServiceChange = {
  isWritten: boolean;
  isNew: boolean;
  /** How many running tasks were stopped for it, at least. With any, the change is disruptive: waiting costs uptime. */
  replacedTasks: number;
};

const maxCrashes = { disruptive: 2, other: 3 };
/** A task that fails only after this long, as with a health check, fails the service at once if no other runs. */
const slowStartMs = 30_000;
const maxPendingMs = 20_000;
/** A service may crash until another one is ready. A new database initializes for a while after its task has started. */
const dependencyGraceMs = { created: 60_000, updated: 10_000 };
/** A disruptive change waits this long for other services at most. */
const maxDisruptionMs = 30_000;
/** Once the rollback is certain, the other services get this long to finish their rollout. */
const maxWaitAfterFailureMs = 15_000;

const isServer = (read: ServiceRead): boolean =>
  !isJob(read.service) && getServiceKind(read).kind === 'server';

const isPlaced = (task: Task): boolean => hasNotEnded(task) && !['NEW', 'PENDING'].includes(task.state);

/** Returns a function that counts crashes across reads, because Docker may list only one ended task of a slot. */
const createCrashDetector = ({ clock }: Run, limit: number) => {
  const crashedIds = new Map<string, Set<string>>();
  let firstStartMs: number | undefined;
  return ({ read, startedIds, recovery }: Verdict): { hasCrashed: boolean; keepsCrashing: boolean } => {
    if (recovery || !isServer(read)) return { hasCrashed: false, keepsCrashing: false };
    const started = read.tasks.filter(({ id }) => startedIds.has(id) && read.upToDate.has(id));
    const nowMs = clock.monotonicMs();
    if (started.some((task) => ['STARTING', 'RUNNING'].includes(task.state) || hasDied(task)))
      firstStartMs ??= nowMs;
    const isOverdue =
      nowMs - (firstStartMs ?? nowMs) >= slowStartMs && !started.some(({ state }) => state === 'RUNNING');
    const failing = [...groupTasksBySlot(read.service, started)].filter(([slot, tasks]) => {
      const known = crashedIds.get(slot) ?? new Set();
      const ids = new Set([...known, ...tasks.filter(hasDied).map(({ id }) => id)]);
      if (ids.size > 0) crashedIds.set(slot, ids);
      // A task that has just started gets its chance.
      const isTrying = ids.size === known.size && ['STARTING', 'RUNNING'].includes(tasks[0]?.state ?? '');
      return !isTrying && ids.size >= (isOverdue ? 1 : limit);
    });
    return { hasCrashed: crashedIds.size > 0, keepsCrashing: failing.length > 0 };
  };
};

/** Returns a function that creates the early verdict of each service of one deployment. */
export const createEarlyVerdicts = (
  run: Run,
  targets: readonly Target[],
): ((name: string, change: ServiceChange) => EarlyVerdict) => {
  const { clock } = run;
  /** By service that starts without trouble: until when others may still be missing it. */
  const readyAtMs = new Map<string, number>();
  const observedNames = new Set<string>();
  /** On a busy cluster, one service can crash repeatedly before another has been created. */
  const hasUnobservedService = (): boolean =>
    targets.some(
      ({ kind, name, state }) => kind === 'SERVICE' && state === 'RUNNING' && !observedNames.has(name),
    );
  const timeFailed = createConditionTimer(run);
  const findFailedTarget = (): Target | undefined =>
    targets.find((target) => target.state === 'FAILED' && !isReplacedTarget(target));

  return (name, { isWritten, isNew, replacedTasks }) => {
    const isDisruptive = replacedTasks > 0;
    const startMs = clock.monotonicMs();
    const detectCrashes = createCrashDetector(run, isDisruptive ? maxCrashes.disruptive : maxCrashes.other);
    const timePending = createConditionTimer(run);
    const mayMissOthers = (nowMs: number): boolean =>
      !(isDisruptive && nowMs - startMs >= maxDisruptionMs) &&
      (hasUnobservedService() || [...readyAtMs.values()].some((atMs) => atMs > nowMs));

    const findFailure = (verdict: Verdict): Failure | null => {
      const { service, tasks } = verdict.read;
      observedNames.add(name);
      // Docker's own rollback ends with its own failure.
      if (!isWritten || getUpdateState(service) === 'rollback_started') return null;
      const nowMs = clock.monotonicMs();
      const { hasCrashed, keepsCrashing } = detectCrashes(verdict);
      const isPending = hasUnschedulableTask(service, tasks);
      // A hold ends by itself when the old task has stopped.
      const pendingMs = timePending(isPending && !verdict.hold?.isNodeReady);
      if (hasCrashed || isPending) readyAtMs.delete(name);
      else readyAtMs.set(name, nowMs + (isNew ? dependencyGraceMs.created : dependencyGraceMs.updated));
      // A pending task that costs no running one may be waiting for a node that reboots, or that an autoscaler adds.
      const staysPending = pendingMs >= maxPendingMs && tasks.filter(isPlaced).length < replacedTasks;
      if (!(keepsCrashing || staysPending) || mayMissOthers(nowMs)) return null;
      return createNotConvergedFailure(
        verdict,
        keepsCrashing ? 'its new tasks keep failing' : 'a new task stays pending',
      );
    };

    const findSkipReason = ({ read }: Verdict): string | null => {
      const failed = findFailedTarget();
      const isOverdue = timeFailed(failed !== undefined) >= maxWaitAfterFailureMs;
      // The rollback must not overlap a migration.
      const isRunOpen =
        !isServer(read) && read.tasks.some(({ id, state }) => read.upToDate.has(id) && state === 'RUNNING');
      return isOverdue && !isRunOpen ? `was not awaited, because ${failed?.name} failed` : null;
    };

    return { findFailure, findSkipReason };
  };
};
