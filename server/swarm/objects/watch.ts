// One watcher a cluster of its services with their tasks, networks, secrets and configs: reads what an event names at once,
// what is changing every second, and everything on a timer, since events are lossy.
import type { Notice } from '../../../protocol/messages.ts';
import type { Host } from '../../hosts/host.ts';
import { Failure } from '../../platform/failure.ts';
import type { ClusterDeps } from '../clusters/deps.ts';
import type { KillCache } from '../nodes/out-of-memory.ts';
import { hasNotEnded, type Task } from '../nodes/tasks.ts';
import type { ReadChanges } from '../services/read-changes.ts';
import type { WritableSwarmState } from '../services/state.ts';
import type { Service } from '../services/swarm-service.ts';
import { createReadHints, type ReadHints } from './hints.ts';
import { type ObjectKind, objectKinds } from './object.ts';
import type { PublishObjects } from './publish.ts';
import type { ReadObjects } from './read.ts';

/** Events come in bursts, one for each manager; one read answers them. */
const debounceMs = 50;
/** While tasks are not as they are to be, they are read this often; twice as long after each read without news. */
const unsettledMs = 1_000;
/** All tasks: those on hosts without an agent change without a word. */
const allTasksMs = 60_000;

/** More at once are cheaper to list with all others. */
const maxNamed = 200;
/** Between two reads of everything, as many times as long as one takes: a large cluster is read up to once a minute. */
const restFactor = 30;

const missed: Notice = { gap: true, nodes: [], seen: [], objects: [], services: [], containers: [] };

const isUnsettled = ({ runningTasks, desiredTasks, updateStatus }: Service): boolean =>
  runningTasks !== desiredTasks || ['updating', 'rollback_started'].includes(updateStatus?.state ?? '');

/** Docker does not count a task of a global service that is to be started again, and one that is rejected has no container. */
const isRetried = ({ state, desiredState }: Task): boolean =>
  desiredState === 'READY' || (desiredState === 'RUNNING' && state !== 'RUNNING' && hasNotEnded({ state }));

/** @param intervalMs between two reads of everything but the tasks. */
export const createWatchObjects = ({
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
  const stopping = new AbortController();
  const watched = new Map<string, ReadHints>();
  const listeners: ((clusterId: string) => void)[] = [];

  /** Nobody can be asked now, or no agent may tell: that is told where it is asked for. */
  const unlessRefused = (clusterId: string, kind: ObjectKind | 'TASK', error: unknown): void => {
    if (!(error instanceof Failure) && !stopping.signal.aborted)
      log.error({ err: error, cluster: clusterId, kind }, 'a cluster could not be read or published');
  };

  /** @returns whether there was anything new. */
  const look = async (
    clusterId: string,
    kind: ObjectKind,
    ids: string[] | null,
    restless: Set<string>,
  ): Promise<boolean> => {
    const began = clock.now();
    try {
      const { taken, ...seen } = await read(kind, clusterId, ids);
      // No event told of these, so none told of their tasks either.
      if (kind === 'SERVICE' && ids === null) for (const { id } of seen.seen) restless.add(id);
      const isTold = await publish({ clusterId, kind, ...seen, ids, began, ended: clock.now() });
      taken();
      if (isTold) for (const listener of listeners) listener(clusterId);
      return isTold;
    } catch (error) {
      if (kind === 'SERVICE') state.failed(clusterId);
      unlessRefused(clusterId, kind, error);
      return false;
    }
  };

  const lookAtTasks = async (clusterId: string, services: string[] | null): Promise<void> => {
    const began = clock.now();
    try {
      await changes.tasks(clusterId, services ?? state.services(clusterId).map(({ id }) => id));
      if (services === null) state.hasAllTasks(clusterId, began);
    } catch (error) {
      unlessRefused(clusterId, 'TASK', error);
    }
  };

  const watch = async (clusterId: string, hints: ReadHints): Promise<void> => {
    let allAt = Number.NEGATIVE_INFINITY;
    let allEveryMs = intervalMs;
    let allTasksAt = Number.NEGATIVE_INFINITY;
    let soonMs = unsettledMs;
    /** Whose tasks may be on their way to something else. */
    let moving: readonly string[] = [];
    const isDue = (sinceMs: number, everyMs: number): boolean =>
      // A timer may end a moment early.
      clock.monotonicMs() - sinceMs >= 0.9 * everyMs;
    while (!stopping.signal.aborted && clusters.find(clusterId)?.dissolvedAt === null) {
      // Listening before reading: what happens meanwhile is read again.
      const hint = new AbortController();
      const woken = hints.wakeSignal.wait(intervalMs, AbortSignal.any([stopping.signal, hint.signal]));
      const named = hints.take();
      const restless = new Set([...moving, ...named.taskServices]);
      const some = [...new Set([...restless, ...named.services])];
      const isAll = isDue(allAt, allEveryMs) || state.hasFailed(clusterId);
      const kinds = new Set(isAll ? objectKinds : named.kinds);
      if (some.length > maxNamed) kinds.add('SERVICE');

      const beganMs = clock.monotonicMs();
      let isNews = named.taskServices.size > 0;
      for (const kind of kinds) isNews = (await look(clusterId, kind, null, restless)) || isNews;
      if (isAll) {
        allAt = clock.monotonicMs();
        allEveryMs = Math.max(intervalMs, Math.min(allTasksMs, (allAt - beganMs) * restFactor));
      }
      if (!kinds.has('SERVICE') && some.length > 0)
        isNews = (await look(clusterId, 'SERVICE', some, restless)) || isNews;

      const unsettled = state
        .services(clusterId)
        .filter(
          (each) =>
            isUnsettled(each) || (each.mode === 'GLOBAL' && state.tasks(clusterId, each.id).some(isRetried)),
        );
      const isKnown = state.readAt(clusterId).services !== null;
      if (isKnown && isDue(allTasksAt, Math.max(allTasksMs, intervalMs))) {
        // Of a large cluster it takes seconds, in which nothing else waits.
        allTasksAt = Number.POSITIVE_INFINITY;
        void lookAtTasks(clusterId, null).finally(() => {
          allTasksAt = clock.monotonicMs();
        });
      }
      for (const { id } of unsettled) restless.add(id);
      for (const id of some) if (state.tasks(clusterId, id).length === 0) restless.add(id);
      // Containers of a service that was removed still end, and the engine refuses to list its tasks.
      const due = [...restless].filter((id) => state.service(clusterId, id) !== null);
      if (due.length > 0) await lookAtTasks(clusterId, due);

      // The managers may hear of a container later than its host: it is looked at twice.
      moving = [...named.taskServices, ...unsettled.map(({ id }) => id)];
      soonMs = isNews ? unsettledMs : Math.min(2 * soonMs, intervalMs);
      const isSoon = moving.length > 0 || state.hasFailed(clusterId);
      const cancel = isSoon ? clock.after(soonMs, () => hint.abort()) : undefined;
      const isHinted = (await woken) === 'woken';
      cancel?.();
      if (isHinted) await clock.delay(debounceMs);
    }
    watched.delete(clusterId);
  };

  const begin = (clusterId: string): ReadHints => {
    const known = watched.get(clusterId);
    if (known) return known;
    const hints = createReadHints({ clusterId, state, kills, clock });
    watched.set(clusterId, hints);
    watch(clusterId, hints).catch((error: unknown) =>
      log.error({ err: error, cluster: clusterId }, 'a watcher of objects ended'),
    );
    return hints;
  };

  for (const { id } of clusters.list()) begin(id);
  clusters.onChange(({ id, nodes }) => begin(id).onNodes(nodes));
  const hear = (host: Host, notice: Notice): void => {
    const clusterId = host.report?.swarm?.clusterId ?? host.membership?.clusterId;
    if (clusterId) watched.get(clusterId)?.onNotice(host, notice);
  };
  hosts.onChange((host, before) => {
    // What its agent heard without a connection is lost.
    if (host.status === 'CONNECTED' && before?.status !== 'CONNECTED') hear(host, missed);
  });
  return {
    /** An agent heard something of its swarm's objects or of its own containers, or may have missed it. */
    notice: (hostId: string, notice: Notice): void => {
      const host = hosts.find(hostId);
      if (host) hear(host, notice);
    },
    /** Told of a cluster after a change of its objects was published. */
    onChange: (listener: (clusterId: string) => void): void => void listeners.push(listener),
    stop: (): void => stopping.abort(),
  };
};
