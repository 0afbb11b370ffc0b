// Decides when each source deploys. It calls neither an engine nor a registry while no source has work.

import { groupBy } from '../../../../../shared/group-by.ts';
import { createConcurrencyLimit } from '../../../../platform/concurrency-limit.ts';
import { ignoreFailure, toFailureInfo } from '../../../../platform/failure.ts';
import { createLoop } from '../../../../platform/loop.ts';
import type { Platform } from '../../../../platform/platform.ts';
import { getStalledSinceMs } from '../../../../swarm/services/rollout/stuck.ts';
import { orderStacks } from '../../stacks/order.ts';
import { readStackState } from '../../stacks/stack-state.ts';
import type { Repositories } from '../repository/repository.ts';
import { type AttemptDeps, resumeAttempt, runAttempt } from './attempt.ts';
import { hashApprovals, hasObject } from './blockers.ts';
import { createHeadInputs, type HeadInputs } from './head-inputs.ts';
import { createObstacleChecks, waitsForObstacle } from './obstacle-checks.ts';
import { createHeadMovedFailure } from './requests.ts';
import { dropRequest, type GitSource } from './source.ts';
import { createSyncMonitor, type SyncMonitor, type SyncMonitorDeps } from './sync-monitor.ts';
import { hasNewInputs, isSyncDue } from './sync-state.ts';

export type SyncLoopDeps = Omit<AttemptDeps, 'headInputs' | 'monitor' | 'limitPlanning' | 'stopping'> &
  SyncMonitorDeps &
  Parameters<typeof createHeadInputs>[0] &
  Pick<Platform, 'events'> & { repositories: Repositories };

/** Each plan reads the whole cluster. Rollouts are not limited, so that a slow one holds up no other stack. */
const maxPlanning = 4;
const maxIdleMs = 60_000;
/** The pause after an error, such as a source whose state could not be stored. */
const errorDelayMs = 5_000;
const objectTopics: ReadonlySet<string> = new Set(['NETWORK', 'SECRET', 'CONFIG']);

export const createSyncLoop = (loopDeps: SyncLoopDeps) => {
  const { gitSources, repositories, clusters, clock, log } = loopDeps;
  const loop = createLoop({
    intervalMs: errorDelayMs,
    onError: (err) => log.error({ err }, 'syncs could not be scheduled'),
    clock,
  });
  const { wake } = loop;
  const headInputs = createHeadInputs(loopDeps, () => {
    wake();
    monitor.wake();
  });
  const monitor: SyncMonitor = createSyncMonitor(loopDeps, headInputs);
  const limitPlanning = createConcurrencyLimit(maxPlanning);
  const deps: AttemptDeps = { ...loopDeps, headInputs, monitor, limitPlanning, stopping: loop.signal };
  /** Each source has one task at a time. */
  const tasks = new Map<string, Promise<void>>();
  /** The sources whose missing objects were looked for since the last new object. */
  const searched = new Set<string>();
  /** The sources whose missing objects have appeared, or whose obstacle is gone. */
  const unblocked = new Set<string>();
  const obstacleChecks = createObstacleChecks(deps);

  const startTask = ({ id, stack }: GitSource, work: () => Promise<void>): void => {
    const task = work().catch(async (err: unknown) => {
      if (!loop.signal.aborted) log.error({ err, stack }, 'a sync could not go on');
      await clock.delay(errorDelayMs, loop.signal);
    });
    tasks.set(id, task);
    void task.then(() => {
      tasks.delete(id);
      wake();
    });
  };

  const isReachable = (clusterId: string): boolean => {
    const cluster = clusters.find(clusterId);
    return cluster !== null && !cluster.readError && deps.managers.listConnected(cluster).length > 0;
  };

  /** followStack stores its approvals before its request, and both would cause a deployment. */
  const isBeingFollowed = ({ clusterId, stack }: GitSource): boolean =>
    deps
      .operations()
      .listOpen()
      .some(
        (open) =>
          open.action === 'followStack' && open.clusterId === clusterId && open.stacks.includes(stack),
      );

  /** Waiting uses up no try: the same inputs deploy again once the cause may be gone. */
  const isRetryDue = (source: GitSource): boolean => {
    const { attempt } = source.status;
    if (!attempt?.issue || source.pause || hasNewInputs(source.status)) return false;
    if (attempt.retryAt !== null) return Date.parse(attempt.retryAt) <= clock.now().getTime();
    if (attempt.issue.kind === 'FAILED' || isBeingFollowed(source)) return false;
    return unblocked.has(source.id) || attempt.approvalsHash !== hashApprovals(deps, source);
  };

  /** A request does not wait for an unreachable cluster, so that its user gets the failure. */
  const selectInputs = (source: GitSource): HeadInputs | null =>
    (isSyncDue(source) || isRetryDue(source)) &&
    (source.status.request?.isPending || isReachable(source.clusterId))
      ? headInputs.get(source.id)
      : null;

  const deploy = async (source: GitSource, { commit }: HeadInputs): Promise<void> => {
    const { id, isManual, status } = source;
    if (isManual && status.request?.isPending && status.request.commitId !== commit.id) {
      const failure = toFailureInfo(createHeadMovedFailure(status.request.commitId, commit.id));
      return gitSources.updateStatus(id, (current) => dropRequest(current, failure));
    }
    await runAttempt(deps, id, (current) => {
      const inputs = selectInputs(current);
      if (!inputs || (isManual && inputs.commit.id !== commit.id)) return null;
      unblocked.delete(id);
      searched.add(id);
      return inputs;
    });
  };

  const searchObjects = async ({ id, clusterId, stack, status }: GitSource): Promise<void> => {
    searched.add(id);
    const objects = await readStackState(deps, clusterId, stack).catch((error: unknown) => {
      searched.delete(id);
      ignoreFailure(error);
      return clock.delay(errorDelayMs, loop.signal);
    });
    if (objects && status.attempt?.issue?.missingObjects?.every((object) => hasObject(objects, object)))
      unblocked.add(id);
  };

  const checkObstacle = (source: GitSource): void => {
    const isDue = obstacleChecks.isDue(source) && !unblocked.has(source.id) && isReachable(source.clusterId);
    const inputs = isDue && headInputs.get(source.id);
    if (inputs)
      startTask(source, async () => {
        if (await limitPlanning(() => obstacleChecks.check(source, inputs))) unblocked.add(source.id);
      });
  };

  /** A stalled stack has created its objects already. */
  const isProgressing = ({ id, status }: GitSource): boolean => {
    const operation = deps
      .operations()
      .listOpen()
      .find((open) => open.id === status.attempt?.operationId);
    return tasks.has(id) && !(operation && getStalledSinceMs(operation) !== null);
  };

  /** @returns whether a source waits for another one. */
  const startInOrder = (sources: readonly GitSource[]): boolean => {
    const candidates = sources.flatMap((source) => {
      const inputs = tasks.has(source.id)
        ? isProgressing(source) && headInputs.get(source.id)
        : selectInputs(source);
      return inputs
        ? [{ name: source.stack, creates: inputs.creates, needs: inputs.needs, source, inputs }]
        : [];
    });
    const idle = orderStacks(candidates).filter(({ source }) => !tasks.has(source.id));
    for (const { source, inputs, after } of idle)
      if (after.length === 0) startTask(source, () => deploy(source, inputs));
    return idle.some(({ after }) => after.length > 0);
  };

  /** @returns the milliseconds until it must run again. */
  const runPass = (): number => {
    headInputs.releaseDeployed();
    for (const id of searched) if (!gitSources.get(id)) searched.delete(id);
    for (const source of gitSources.list()) {
      const { attempt } = source.status;
      if (tasks.has(source.id) || !attempt) continue;
      if (attempt.isOpen) startTask(source, () => resumeAttempt(deps, source, attempt));
      else if (waitsForObstacle(source)) checkObstacle(source);
      else if (
        attempt.issue?.kind === 'NEEDS_OBJECT' &&
        !searched.has(source.id) &&
        isReachable(source.clusterId)
      )
        startTask(source, () => searchObjects(source));
    }
    const isWaiting = [...groupBy(gitSources.list(), ({ clusterId }) => clusterId).values()].map(
      startInOrder,
    );
    const hasWork = gitSources
      .list()
      .some(
        (source) =>
          !source.pause &&
          (isSyncDue(source) ||
            source.status.attempt?.retryAt ||
            waitsForObstacle(source) ||
            (source.status.attempt?.issue && isBeingFollowed(source))),
      );
    return hasWork || isWaiting.includes(true) ? 1_000 : maxIdleMs;
  };

  return {
    refresh: headInputs.refresh,
    monitor,
    /** Call it once the open operations have been resumed. */
    start: (): void => {
      gitSources.onChange(wake);
      deps.approvals.onChange(wake);
      repositories.onFetched(({ id }) => {
        if (!loop.signal.aborted) headInputs.refresh(id);
      });
      loopDeps.events.reader.onCommitted((rows) => {
        if (rows.some(({ topic }) => topic === 'NODE')) obstacleChecks.expire();
        if (!rows.some(({ topic, kind }) => kind === 'ADDED' && objectTopics.has(topic))) return;
        searched.clear();
        wake();
      });
      // Nothing deploys before a fetch, because the stored head may be outdated. A waiting user learns if it fails.
      const requested = gitSources.list().filter(({ status }) => status.request?.isPending);
      for (const id of new Set(requested.map(({ repositoryId }) => repositoryId)))
        repositories
          .fetch(id)
          .catch((error: unknown) => (loop.signal.aborted ? undefined : headInputs.failRequests(id, error)))
          .catch((err: unknown) => log.error({ err }, 'the state of syncs was not stored'));
      loop.start(runPass);
      monitor.start();
    },
    stop: async (): Promise<void> => {
      await Promise.all([loop.stop(), monitor.stop(), ...tasks.values(), headInputs.waitUntilIdle()]);
    },
  };
};
