// Runs one watcher per cluster for its services, tasks, networks, secrets and configs. It reads an object as
// soon as an event names it, changing objects every second, and everything on a timer, because events can be
// lost.
import type { Notice } from '../../../protocol/messages.ts';
import type { Host } from '../../hosts/host.ts';
import { Failure } from '../../platform/failure.ts';
import { createLoop, type Loop } from '../../platform/loop.ts';
import { findLeader } from '../clusters/cluster.ts';
import type { ClusterDeps } from '../clusters/deps.ts';
import type { ReadChanges } from '../services/read-changes.ts';
import type { WritableSwarmState } from '../services/state.ts';
import type { Service } from '../services/swarm-service.ts';
import type { KillCache } from '../tasks/out-of-memory.ts';
import { hasNotEnded, type Task } from '../tasks/tasks.ts';
import { createReadHints, type ReadHints } from './hints.ts';
import { type ObjectKind, objectKinds } from './object.ts';
import type { PublishObjects } from './publish.ts';
import type { ReadObjects } from './read.ts';

/** Events arrive in bursts, one per manager, and one read covers a whole burst. */
const debounceMs = 50;
/**
 * The poll interval while tasks are not in their desired state. It doubles after each read without changes.
 */
const unsettledMs = 1_000;
/** The interval for reading all tasks, because tasks on hosts without an agent change without any event. */
const allTasksIntervalMs = 60_000;

/** Above this number, listing all services is cheaper than reading them by id. */
const maxServicesById = 200;
/**
 * The pause between full reads, as a multiple of one read's duration. For a large cluster it grows to at most
 * a minute.
 */
const restFactor = 30;

const gapNotice: Notice = { gap: true, nodes: [], seen: [], objects: [], services: [], containers: [] };

const isUnsettled = ({ runningTasks, desiredTasks, updateStatus }: Service): boolean =>
  runningTasks !== desiredTasks || ['updating', 'rollback_started'].includes(updateStatus?.state ?? '');

/**
 * Docker does not count a global service's task that is waiting to restart, and a rejected task has no
 * container.
 */
const isRetried = ({ state, desiredState }: Task): boolean =>
  desiredState === 'READY' || (desiredState === 'RUNNING' && state !== 'RUNNING' && hasNotEnded({ state }));

/** @param intervalMs the time between full reads of everything except tasks. */
export const createObjectWatcher = ({
  clusters,
  hosts,
  read,
  changes,
  state,
  kills,
  publish,
  intervalMs,
  clock,
  log,
}: Pick<ClusterDeps, 'clusters' | 'hosts' | 'clock' | 'log'> & {
  read: ReadObjects;
  changes: ReadChanges;
  state: WritableSwarmState;
  kills: KillCache;
  publish: PublishObjects;
  intervalMs: number;
}) => {
  let isStopped = false;
  const watched = new Map<string, { hints: ReadHints; loop: Loop }>();
  /** The kinds of each cluster that have caught up since its managers were last unavailable. */
  const currentKinds = new Set<string>();
  const listeners: ((clusterId: string) => void)[] = [];

  /** The managers may come back from a copy, with lower versions. */
  const noteGap = (clusterId: string): void => {
    for (const kind of objectKinds) currentKinds.delete(`${clusterId} ${kind}`);
    changes.forgetTasks(clusterId);
  };

  /** Any other manager may have lower versions only because it lags. */
  const isReadThroughLeader = (clusterId: string): boolean => {
    const cluster = clusters.find(clusterId);
    const leader = cluster?.readError === null ? findLeader(cluster) : null;
    return leader !== null && hosts.findByMember(leader.id)?.id === cluster?.watchedThrough;
  };

  /**
   * A Failure means that no manager is available or allowed to respond. It is reported to callers that
   * request the data, so it is not logged here.
   */
  const logUnexpectedError = (clusterId: string, kind: ObjectKind | 'TASK', error: unknown): void => {
    if (!(error instanceof Failure) && !isStopped)
      log.error({ err: error, cluster: clusterId, kind }, 'a cluster could not be read or published');
  };

  /** @returns whether anything changed. */
  const pollObjects = async (
    clusterId: string,
    kind: ObjectKind,
    ids: string[] | null,
    taskServices: Set<string>,
  ): Promise<boolean> => {
    const began = clock.now();
    const key = `${clusterId} ${kind}`;
    const isAfterGap = !currentKinds.has(key);
    const acceptsOlder = isAfterGap && isReadThroughLeader(clusterId);
    try {
      const { acknowledge, ...result } = await read(kind, clusterId, ids);
      // No event named these services, so none reported their tasks either.
      if (kind === 'SERVICE' && ids === null) for (const { id } of result.seen) taskServices.add(id);
      const objectsRead = { clusterId, kind, ...result, ids, acceptsOlder, began, ended: clock.now() };
      const { isPublished, hasOlder } = await publish(objectsRead);
      // Otherwise the objects are read again, until the leader confirms or corrects their versions.
      if (!(isAfterGap && hasOlder)) {
        acknowledge();
        if (ids === null) currentKinds.add(key);
      }
      if (isPublished) for (const listener of listeners) listener(clusterId);
      return isPublished;
    } catch (error) {
      if (kind === 'SERVICE') state.failed(clusterId);
      if (error instanceof Failure && error.code === 'CLUSTER_UNREACHABLE') noteGap(clusterId);
      logUnexpectedError(clusterId, kind, error);
      return false;
    }
  };

  const pollTasks = async (clusterId: string, services: string[] | null): Promise<void> => {
    const began = clock.now();
    try {
      await changes.tasks(clusterId, services ?? state.services(clusterId).map(({ id }) => id));
      if (services === null) state.hasAllTasks(clusterId, began);
    } catch (error) {
      logUnexpectedError(clusterId, 'TASK', error);
    }
  };

  /** @returns a function that reads what is due, and returns the milliseconds from its start to the next read. */
  const createPoll = (clusterId: string, hints: ReadHints): (() => Promise<number>) => {
    let lastFullReadMs = Number.NEGATIVE_INFINITY;
    let fullReadIntervalMs = intervalMs;
    let lastTaskReadMs = Number.NEGATIVE_INFINITY;
    let nextPollMs = unsettledMs;
    /** Services whose tasks may be changing state. */
    let moving: readonly string[] = [];
    const isDue = (sinceMs: number, everyMs: number): boolean =>
      // A timer may fire slightly early.
      clock.monotonicMs() - sinceMs >= 0.9 * everyMs;
    return async () => {
      const pending = hints.take();
      const taskServices = new Set([...moving, ...pending.taskServices]);
      const serviceIds = [...new Set([...taskServices, ...pending.services])];
      const isFullRead = isDue(lastFullReadMs, fullReadIntervalMs) || state.hasFailed(clusterId);
      const kinds = new Set(isFullRead ? objectKinds : pending.kinds);
      if (serviceIds.length > maxServicesById) kinds.add('SERVICE');

      const startedMs = clock.monotonicMs();
      let hasChanges = pending.taskServices.size > 0;
      for (const kind of kinds)
        hasChanges = (await pollObjects(clusterId, kind, null, taskServices)) || hasChanges;
      if (isFullRead) {
        lastFullReadMs = clock.monotonicMs();
        fullReadIntervalMs = Math.max(
          intervalMs,
          Math.min(allTasksIntervalMs, (lastFullReadMs - startedMs) * restFactor),
        );
      }
      if (!kinds.has('SERVICE') && serviceIds.length > 0)
        hasChanges = (await pollObjects(clusterId, 'SERVICE', serviceIds, taskServices)) || hasChanges;

      const unsettled = state
        .services(clusterId)
        .filter(
          (service) =>
            isUnsettled(service) ||
            (service.mode === 'GLOBAL' && state.tasks(clusterId, service.id).some(isRetried)),
        );
      const hasReadServices = state.readAt(clusterId).services !== null;
      if (hasReadServices && isDue(lastTaskReadMs, Math.max(allTasksIntervalMs, intervalMs))) {
        // This takes seconds in a large cluster, so it is not awaited.
        lastTaskReadMs = Number.POSITIVE_INFINITY;
        void pollTasks(clusterId, null).finally(() => {
          lastTaskReadMs = clock.monotonicMs();
        });
      }
      for (const { id } of unsettled) taskServices.add(id);
      for (const id of serviceIds) if (state.tasks(clusterId, id).length === 0) taskServices.add(id);
      // Containers of a service that was removed still end, and the engine refuses to list its tasks.
      const due = [...taskServices].filter((id) => state.service(clusterId, id) !== null);
      if (due.length > 0) await pollTasks(clusterId, due);

      // The managers may learn of a container's change later than its host does, so these services are read
      // twice.
      moving = [...pending.taskServices, ...unsettled.map(({ id }) => id)];
      nextPollMs = hasChanges ? unsettledMs : Math.min(2 * nextPollMs, intervalMs);
      const isSoon = moving.length > 0 || state.hasFailed(clusterId);
      return isSoon ? Math.min(intervalMs, clock.monotonicMs() - startedMs + nextPollMs) : intervalMs;
    };
  };

  const startWatching = (clusterId: string): ReadHints => {
    const existing = watched.get(clusterId);
    if (existing) return existing.hints;
    const loop = createLoop({
      intervalMs,
      isFixedRate: true,
      debounceMs,
      onError: (err) => log.error({ err, cluster: clusterId }, 'a cluster could not be read or published'),
      clock,
    });
    const hints = createReadHints({ clusterId, state, kills, wake: loop.wake });
    const poll = createPoll(clusterId, hints);
    watched.set(clusterId, { hints, loop });
    loop.start(() => {
      if (!isStopped && clusters.find(clusterId)?.dissolvedAt === null) return poll();
      watched.delete(clusterId);
      noteGap(clusterId);
      return void loop.stop();
    });
    return hints;
  };

  for (const { id } of clusters.list()) startWatching(id);
  clusters.onChange(({ id, nodes, readError }) => {
    if (readError !== null) noteGap(id);
    startWatching(id).onNodes(nodes);
  });
  const handleNotice = (host: Host, notice: Notice): void => {
    const clusterId = host.report?.swarm?.clusterId ?? host.membership?.clusterId;
    if (clusterId) watched.get(clusterId)?.hints.onNotice(host, notice);
  };
  hosts.onChange((host, before) => {
    // Events that the agent received while it was disconnected are lost.
    if (host.status === 'CONNECTED' && before?.status !== 'CONNECTED') handleNotice(host, gapNotice);
  });
  return {
    /**
     * Handles an agent's events about swarm objects or its own containers, or its report that it may have
     * missed some.
     */
    notice: (hostId: string, notice: Notice): void => {
      const host = hosts.find(hostId);
      if (host) handleNotice(host, notice);
    },
    /** Registers a listener that is called after a change to a cluster's objects was published. */
    onChange: (listener: (clusterId: string) => void): void => void listeners.push(listener),
    stop: async (): Promise<void> => {
      isStopped = true;
      await Promise.all([...watched.values()].map(({ loop }) => loop.stop()));
    },
  };
};
