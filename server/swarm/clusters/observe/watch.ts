// One watcher a cluster: reads on every hint and on a timer, so that what the engine's lossy events miss is seen too.
import type { Notice } from '../../../../protocol/messages.ts';
import { Failure } from '../../../platform/failure.ts';
import { createWakeSignal, type WakeSignal } from '../../../platform/wake-signal.ts';
import type { ClusterDeps } from '../deps.ts';
import type { LeaderlessGuard } from '../health/leaderless.ts';
import type { RecordReadError } from '../health/read-errors.ts';
import type { ReadCluster } from './read.ts';

export type Watch = ReturnType<typeof createWatch>;

/** Events come in bursts of a few milliseconds; one read answers them all. */
const debounceMs = 5;
/** What the event told of is published already: a read looks soon whether anything else is new. */
const afterSeenMs = 250;

/** @param intervalMs between two reads without a hint: leader, reachability and tokens send no events. */
export const createWatch = ({
  clusters,
  hosts,
  read,
  unlessLeaderless,
  recordReadError,
  intervalMs,
  clock,
  log,
}: Pick<ClusterDeps, 'clusters' | 'hosts' | 'clock' | 'log'> & {
  read: ReadCluster;
  unlessLeaderless: LeaderlessGuard;
  recordReadError: RecordReadError;
  intervalMs: number;
}) => {
  const stopping = new AbortController();
  const hints = new Map<string, WakeSignal>();
  const later = new Map<string, () => void>();

  const watch = async (clusterId: string, wakeSignal: WakeSignal): Promise<void> => {
    while (!stopping.signal.aborted && clusters.find(clusterId)?.dissolvedAt === null) {
      // Listening before reading: what happens meanwhile is read again.
      const hint = wakeSignal.wait(intervalMs, stopping.signal);
      const reading = read.fresh(clusterId);
      // Long before the read itself fails, which notes its trouble too.
      unlessLeaderless(clusterId, reading).catch((error: unknown) => {
        if (error instanceof Failure && error.code === 'NO_LEADER') void recordReadError(clusterId, error);
      });
      await reading.catch((error: unknown) => {
        if (!(error instanceof Failure))
          log.error({ err: error, cluster: clusterId }, 'the watcher could not read');
      });
      if ((await hint) === 'woken') await clock.delay(debounceMs);
    }
    hints.delete(clusterId);
  };

  const begin = (clusterId: string): void => {
    if (hints.has(clusterId)) return;
    const wakeSignal = createWakeSignal(clock);
    hints.set(clusterId, wakeSignal);
    watch(clusterId, wakeSignal).catch((error: unknown) =>
      log.error({ err: error, cluster: clusterId }, 'a watcher ended'),
    );
  };

  const hint = (clusterId: string | null | undefined): void => {
    if (!clusterId) return;
    later.get(clusterId)?.();
    later.delete(clusterId);
    hints.get(clusterId)?.wake();
  };
  const hintLater = (clusterId: string): void => {
    if (!later.has(clusterId))
      later.set(
        clusterId,
        clock.after(afterSeenMs, () => hint(clusterId)),
      );
  };

  for (const { id } of clusters.list()) begin(id);
  clusters.onChange(({ id }) => begin(id));
  hosts.onChange((host, before) => {
    const isSame = before?.report === host.report && before?.membership === host.membership;
    // That a worker's agent came or went says nothing of its cluster; a thousand of them would have it read again and again.
    if (isSame && !host.report?.swarm?.controlAvailable) return;
    hint(host.report?.swarm?.clusterId);
    hint(host.membership?.clusterId);
  });
  return {
    /** An agent heard something of its swarm. Resolves when what it read by itself is published. */
    notice: async (hostId: string, { gap, seen, nodes, objects, containers }: Notice): Promise<void> => {
      // Of services and the like: nothing that is watched here.
      if (!gap && nodes.length === 0 && objects.length + containers.length > 0) return;
      const clusterId = hosts.find(hostId)?.report?.swarm?.clusterId;
      if (!clusterId) return;
      const isTold = !gap && seen && seen.length > 0 && (await read.seen(clusterId, hostId, seen));
      if (isTold) hintLater(clusterId);
      else hint(clusterId);
    },
    stop: (): void => {
      stopping.abort();
      for (const cancel of later.values()) cancel();
    },
  };
};
