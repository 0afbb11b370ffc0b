// Decides from the cached services and tasks when a stack's versions need a review. A stack at rest causes no reads.
import type { Operation } from '../../../../operations/operation.ts';
import { Failure } from '../../../../platform/failure.ts';
import { createLoop } from '../../../../platform/loop.ts';
import type { Platform } from '../../../../platform/platform.ts';
import { getStackName } from '../../../../swarm/clusters/object-rules/stack-scope.ts';
import { hasFailed } from '../../../../swarm/services/rollout/rollout-status.ts';
import type { CachedService } from '../../../../swarm/services/state.ts';
import { withConcurrencyLimits } from '../concurrency.ts';
import type { BaselineDeps } from '../rollback/baseline.ts';
import { reviewStack } from './review-stack.ts';

const intervalMs = 1_000;
const idleIntervalMs = 60_000;
/** `docker stack deploy` writes one service after another, and all of them belong to one release. */
const minDelayMs = 5_000;
const maxDelayMs = 300_000;
/** For this long after a change, a failed task can show that a release crashes from its start. */
const crashWindowMs = 600_000;
/** After a start of the server every stack is due, and each review lists the cluster's networks, secrets and configs. */
const maxReviewsPerInterval = 5;

type WatchedStack = {
  /** Changes with every write to one of the stack's services. */
  revision: string;
  failedTaskIds: string;
  changedAtMs: number;
  dueAtMs: number;
};

const groupByStack = (services: readonly CachedService[]): Map<string, CachedService[]> => {
  const stacks = new Map<string, CachedService[]>();
  for (const service of services) {
    const name = getStackName(service);
    if (name === null) continue;
    if (!stacks.has(name)) stacks.set(name, []);
    stacks.get(name)?.push(service);
  }
  return stacks;
};

/** @returns a function that stops it. */
export const watchReleases = (
  deps: BaselineDeps & Pick<Platform, 'log'>,
  listOpenOperations: () => readonly Operation[],
): (() => Promise<void>) => {
  const { clusters, services, state, versions, clock, log } = deps;
  const stacksByCluster = new Map<string, Map<string, WatchedStack>>();
  const changedClusters = new Set(clusters.list().map(({ id }) => id));
  const loop = createLoop({
    intervalMs,
    onError: (err) => log.error({ err }, 'the releases of stacks were not checked'),
    clock,
  });
  let isIdle = false;
  const unsubscribe = state.onChange((clusterId) => {
    changedClusters.add(clusterId);
    if (isIdle) loop.wake();
  });

  const scheduleReviews = (clusterId: string): void => {
    const nowMs = clock.monotonicMs();
    const stacks = new Map<string, WatchedStack>();
    for (const [name, members] of groupByStack(state.services(clusterId))) {
      const known = stacksByCluster.get(clusterId)?.get(name);
      const stack = known ?? { revision: '', failedTaskIds: '', changedAtMs: nowMs, dueAtMs: Infinity };
      stacks.set(name, stack);
      const revision = members.map(({ id, version }) => `${id} ${version}`).join();
      if (revision !== stack.revision)
        Object.assign(stack, {
          revision,
          changedAtMs: nowMs,
          dueAtMs: Math.min(stack.dueAtMs, nowMs + minDelayMs),
        });
      if (nowMs - stack.changedAtMs > crashWindowMs) continue;
      const failedTaskIds = members
        .flatMap(({ id }) => state.tasks(clusterId, id).filter(hasFailed))
        .map(({ id }) => id)
        .sort()
        .join();
      if (failedTaskIds !== stack.failedTaskIds)
        Object.assign(stack, { failedTaskIds, dueAtMs: Math.min(stack.dueAtMs, nowMs) });
    }
    stacksByCluster.set(clusterId, stacks);
  };

  const isBusy = (clusterId: string, stack: string): boolean =>
    listOpenOperations().some(
      (operation) =>
        operation.clusterId === clusterId &&
        (Object(operation.plan).stack === stack || operation.traits?.wholeCluster === 'rebuilds'),
    );

  const review = async (clusterId: string, name: string, stack: WatchedStack): Promise<void> => {
    const isSettled = await reviewStack(withConcurrencyLimits(deps), clusterId, name, () =>
      isBusy(clusterId, name),
    ).catch((err: unknown) => {
      if (!(err instanceof Failure) && !loop.signal.aborted)
        log.error({ err, clusterId, stack: name }, 'the versions of a stack were not updated');
      return false;
    });
    const nowMs = clock.monotonicMs();
    const backoffMs = Math.min(maxDelayMs, Math.max(minDelayMs, (nowMs - stack.changedAtMs) / 4));
    stack.dueAtMs = isSettled ? Infinity : nowMs + backoffMs;
  };

  const reviewDueStacks = async (
    clusterId: string,
    stacks: ReadonlyMap<string, WatchedStack>,
  ): Promise<void> => {
    const due = [...stacks]
      .filter(([name, { dueAtMs }]) => dueAtMs <= clock.monotonicMs() && !isBusy(clusterId, name))
      .sort(([, a], [, b]) => a.dueAtMs - b.dueAtMs);
    if (due.length === 0 || !services.isCurrent(clusterId)) return;
    await Promise.all(
      due.slice(0, maxReviewsPerInterval).map(([name, stack]) => review(clusterId, name, stack)),
    );
  };

  const runPass = async (): Promise<number> => {
    isIdle = false;
    const hadChanges = changedClusters.size > 0;
    for (const clusterId of changedClusters) scheduleReviews(clusterId);
    changedClusters.clear();
    for (const clusterId of stacksByCluster.keys())
      if (!clusters.find(clusterId)) stacksByCluster.delete(clusterId);
    await Promise.all([...stacksByCluster].map(([clusterId, stacks]) => reviewDueStacks(clusterId, stacks)));
    const stacks = [...stacksByCluster.values()].flatMap((byName) => [...byName.values()]);
    isIdle = !hadChanges && changedClusters.size === 0 && stacks.every(({ dueAtMs }) => dueAtMs === Infinity);
    return isIdle ? idleIntervalMs : intervalMs;
  };
  if (versions.isEnabled) loop.start(runPass);
  return () => {
    unsubscribe();
    return loop.stop();
  };
};
