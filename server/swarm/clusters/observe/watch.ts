// Runs one watcher per cluster. It reads after every event and also on a timer, because the engine's events
// can be lost.
import type { Notice } from '../../../../protocol/messages.ts';
import { Failure } from '../../../platform/failure.ts';
import { createWakeSignal, type WakeSignal } from '../../../platform/wake-signal.ts';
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
  const stopping = new AbortController();
  const wakeSignals = new Map<string, WakeSignal>();
  const delayedWakes = new Map<string, () => void>();

  const watch = async (clusterId: string, wakeSignal: WakeSignal): Promise<void> => {
    while (!stopping.signal.aborted && clusters.find(clusterId)?.dissolvedAt === null) {
      // Start listening before the read, so that an event during the read triggers another one.
      const wakeup = wakeSignal.wait(intervalMs, stopping.signal);
      const began = clock.now();
      const pendingRead = read.fresh(clusterId);
      // This records the error long before the read itself fails and records it too.
      unlessLeaderless(clusterId, pendingRead).catch((error: unknown) => {
        if (error instanceof Failure && error.code === 'NO_LEADER')
          void recordReadError(clusterId, error, began);
      });
      await pendingRead.catch((error: unknown) => {
        if (!(error instanceof Failure))
          log.error({ err: error, cluster: clusterId }, 'the watcher could not read');
      });
      if ((await wakeup) === 'woken') await clock.delay(debounceMs);
    }
    wakeSignals.delete(clusterId);
  };

  const startWatching = (clusterId: string): void => {
    if (wakeSignals.has(clusterId)) return;
    const wakeSignal = createWakeSignal(clock);
    wakeSignals.set(clusterId, wakeSignal);
    watch(clusterId, wakeSignal).catch((error: unknown) =>
      log.error({ err: error, cluster: clusterId }, 'a watcher ended'),
    );
  };

  const wake = (clusterId: string | null | undefined): void => {
    if (!clusterId) return;
    delayedWakes.get(clusterId)?.();
    delayedWakes.delete(clusterId);
    wakeSignals.get(clusterId)?.wake();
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
    stop: (): void => {
      stopping.abort();
      for (const cancel of delayedWakes.values()) cancel();
    },
  };
};
