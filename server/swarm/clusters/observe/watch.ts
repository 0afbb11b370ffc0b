// Runs one watcher per cluster. It reads after every event and also on a timer, because the engine's events
// can be lost.
import type { Notice } from '../../../../protocol/messages.ts';
import { Failure, ignoreFailure } from '../../../platform/failure.ts';
import { createLoop, type Loop } from '../../../platform/loop.ts';
import type { Cluster } from '../cluster.ts';
import type { ClusterDeps } from '../deps.ts';
import type { LeaderlessGuard } from '../health/leaderless.ts';
import type { RecordReadError } from '../health/read-errors.ts';
import type { ClusterReader } from './read.ts';

export type ClusterWatcher = ReturnType<typeof createClusterWatcher>;

/** Events arrive in bursts of a few milliseconds, and one read covers a whole burst. */
const debounceMs = 5;
/** If the event's change is already published, a read follows after this delay to check for other changes. */
const followUpDelayMs = 250;
/**
 * Each node adds 1.7 kB to a list, so the timer lists all nodes only once in this time per node. In between, it reads
 * only the managers, for whose changes Docker has no events.
 */
const listIntervalMsPerNode = 10;
const maxListIntervalMs = 10_000;

/**
 * @param intervalMs the time between reads when there is no event. Docker emits no events for the leader,
 * reachability or tokens.
 */
export const createClusterWatcher = ({
  clusters,
  hosts,
  read,
  unlessLeaderless,
  recordReadError,
  intervalMs,
  clock,
  log,
}: Pick<ClusterDeps, 'clusters' | 'hosts' | 'clock' | 'log'> & {
  read: ClusterReader;
  unlessLeaderless: LeaderlessGuard;
  recordReadError: RecordReadError;
  intervalMs: number;
}) => {
  let isStopped = false;
  const loops = new Map<string, Loop>();
  const delayedWakes = new Map<string, () => void>();

  /** The clusters with a hint of a change that no full read has followed yet. */
  const hintedIds = new Set<string>();

  const isListDue = ({ id, nodes, observedAt }: Cluster): boolean => {
    const listIntervalMs = Math.min(maxListIntervalMs, nodes.size * listIntervalMsPerNode);
    const ageMs = clock.now().getTime() - (observedAt?.getTime() ?? 0);
    // The next run of the timer would be too late. The age is negative after the clock was set back.
    return (
      hintedIds.has(id) ||
      ageMs < 0 ||
      ageMs + intervalMs / 2 >= listIntervalMs ||
      listIntervalMs <= intervalMs
    );
  };

  const readCluster = async (cluster: Cluster): Promise<void> => {
    const clusterId = cluster.id;
    if (!isListDue(cluster) && (await read.checkManagers(clusterId))) return;
    hintedIds.delete(clusterId);
    const began = clock.now();
    const pendingRead = read.fresh(clusterId);
    // This records the error long before the read itself fails and records it too.
    unlessLeaderless(clusterId, pendingRead).catch((error: unknown) => {
      if (error instanceof Failure && error.code === 'NO_LEADER')
        void recordReadError(clusterId, error, began);
    });
    await pendingRead.catch(ignoreFailure);
  };

  const startWatching = (clusterId: string): void => {
    if (loops.has(clusterId) || isStopped) return;
    const loop = createLoop({
      intervalMs,
      isFixedRate: true,
      debounceMs,
      onError: (err) => log.error({ err, cluster: clusterId }, 'the watcher could not read'),
      clock,
    });
    loops.set(clusterId, loop);
    loop.start(() => {
      const cluster = clusters.find(clusterId);
      if (cluster?.dissolvedAt === null) return readCluster(cluster);
      hintedIds.delete(clusterId);
      loops.delete(clusterId);
      return void loop.stop();
    });
  };

  const wake = (clusterId: string | null | undefined): void => {
    if (!clusterId) return;
    delayedWakes.get(clusterId)?.();
    delayedWakes.delete(clusterId);
    if (loops.has(clusterId)) hintedIds.add(clusterId);
    loops.get(clusterId)?.wake();
  };
  const wakeLater = (clusterId: string): void => {
    if (!delayedWakes.has(clusterId))
      delayedWakes.set(
        clusterId,
        clock.after(followUpDelayMs, () => wake(clusterId)),
      );
  };

  for (const { id } of clusters.list()) startWatching(id);
  clusters.onChange(({ id }) => startWatching(id));
  hosts.onChange((host, before) => {
    const isSame = before?.report === host.report && before?.membership === host.membership;
    // A worker's agent connecting or disconnecting does not change the cluster, and a thousand of them would
    // trigger constant reads.
    if (isSame && !host.report?.swarm?.controlAvailable) return;
    wake(host.report?.swarm?.clusterId);
    wake(host.membership?.clusterId);
  });
  return {
    /**
     * Handles a swarm event from an agent. Resolves when the nodes that the agent read on its own are
     * published.
     */
    notice: async (hostId: string, { gap, seen, nodes, objects, containers }: Notice): Promise<void> => {
      // The event concerns only services and other objects, which are not watched here.
      if (!gap && nodes.length === 0 && objects.length + containers.length > 0) return;
      const clusterId = hosts.find(hostId)?.report?.swarm?.clusterId;
      if (!clusterId) return;
      const isPublished =
        !gap && seen && seen.length > 0 && (await read.publishReportedNodes(clusterId, hostId, seen));
      if (isPublished) wakeLater(clusterId);
      else wake(clusterId);
    },
    stop: async (): Promise<void> => {
      isStopped = true;
      for (const cancel of delayedWakes.values()) cancel();
      await Promise.all([...loops.values()].map((loop) => loop.stop()));
    },
  };
};
