// Runs the trackers of health, outages and gaps in a loop of their own, so that the watcher never waits for them.
import { type Reconnects, restartGraceMs } from '../../hosts/agents/reconnects.ts';
import type { Host } from '../../hosts/host.ts';
import type { Operation } from '../../operations/operation.ts';
import { readSetting, writeSetting } from '../../platform/database/metadata.ts';
import { createLoop } from '../../platform/loop.ts';
import type { GapFindings } from '../clusters/changes/gap-recovery.ts';
import { createLeaveConfirmer } from '../clusters/changes/unconfirmed-leaves.ts';
import type { ClusterDeps } from '../clusters/deps.ts';
import { createHealthExpiry } from './expire-health.ts';
import { getLatest } from './period.ts';
import { createEventRecovery } from './recover-from-events.ts';
import { createPeriodStore } from './store.ts';
import { createAbsenceTracker } from './track-absences.ts';
import { createGapTracker } from './track-gaps.ts';
import { createHealthTracker } from './track-health.ts';
import { createOutageTracker } from './track-outages.ts';

export type Outages = Awaited<ReturnType<typeof openOutages>>;

const lastAliveKey = 'lastAliveAt';
/** The gap of a server that is killed starts up to this much too early. Each write costs one fsync. */
const aliveIntervalMs = 30_000;
const retentionIntervalMs = 3_600_000;
const intervalMs = 1_000;
/** While all nodes are healthy, only a change of a cluster or a host can matter, and it wakes the loop. */
const settledIntervalMs = 10_000;
/** A burst of changes causes at most four runs per second. */
const minIntervalMs = 250;

export const openOutages = async ({
  reconnects,
  ...deps
}: Pick<ClusterDeps, 'db' | 'clusters' | 'hosts' | 'managers' | 'clock' | 'log'> & {
  reconnects: Reconnects;
  dataDir: string;
  openOperations: () => readonly Operation[];
}) => {
  const { db, clusters, hosts, clock, log } = deps;
  const logError = (err: unknown): void => log.warn({ err }, 'health, outages or gaps could not be stored');
  const loop = createLoop({ intervalMs, minIntervalMs, onError: logError, clock });
  const store = createPeriodStore({ db, onSave: loop.wake });
  const absences = createAbsenceTracker({ hosts, clock });

  let reconnectDeadlineMs = Number.POSITIVE_INFINITY;
  const isAwaited = (host: Host): boolean =>
    host.status === 'CONNECTED'
      ? !absences.isReporting(host)
      : clock.monotonicMs() < reconnectDeadlineMs || reconnects.isPending(({ id }) => id === host.id);

  // Earlier versions did not store the setting, but noted when each agent connected and disconnected.
  const stored = await readSetting(db, lastAliveKey);
  const lastAliveAt = hosts
    .list()
    .reduce((latest, { lastSeenAt }) => getLatest(latest, lastSeenAt), new Date(stored ?? 0));
  const gaps = await createGapTracker({ ...deps, store, absences, lastAliveAt, isAwaited });
  const leaves = createLeaveConfirmer(deps);
  const { isProbablyShutdown } = leaves;
  let isAbsenceExpected = (_host: Host): boolean => false;
  const outages = await createOutageTracker({
    isAbsenceExpected: (host) => isAbsenceExpected(host),
    ...deps,
    store,
    absences,
    gaps,
    isAwaited,
    isProbablyShutdown,
  });

  const health = createHealthTracker({ ...deps, absences, isAwaited });
  const eventRecovery = createEventRecovery({ ...deps, store, gaps, absences });

  const storeAlive = async (at: Date): Promise<void> => {
    if (clusters.list().length > 0)
      await db.write(async (tx) => writeSetting(tx.$sql, lastAliveKey, at.toISOString()));
  };

  const expiry = createHealthExpiry({
    ...deps,
    probe: () => storeAlive(clock.now()),
    storeUnrecorded: health.storeUnrecorded,
  });

  let aliveDueMs = 0;
  let retentionDueMs = 0;
  const run = async (): Promise<number> => {
    gaps.updateAll();
    await leaves.update();
    await outages.updateAll();
    await store.flush();
    const areAllHealthy = await health.updateAll();
    const nowMs = clock.monotonicMs();
    if (nowMs >= aliveDueMs) {
      aliveDueMs = nowMs + aliveIntervalMs;
      await storeAlive(clock.now());
    }
    if (nowMs >= retentionDueMs) {
      retentionDueMs = nowMs + retentionIntervalMs;
      await store.deleteExpired(clock.now(), loop.signal);
    }
    const isSettled = areAllHealthy && !outages.hasSuspects() && !leaves.hasHeldLeaves();
    return isSettled ? Math.min(settledIntervalMs, aliveDueMs - nowMs) : intervalMs;
  };

  return {
    /** Call it once the first read after a gap is stored. Never rejects. */
    noteGapFindings: (findings: GapFindings): Promise<void> =>
      eventRecovery.noteFindings(findings).catch(logError),
    findOngoing: outages.findOngoing,
    /** Sets the check for hosts that may vanish without an outage. A later slice knows them. */
    expectAbsences: (check: (host: Host) => boolean): void => {
      isAbsenceExpected = check;
    },
    /** Whether the host's agent has reported on its current connection. Otherwise its report may be outdated. */
    isReporting: absences.isReporting,
    /** Call it after each report of an agent is stored. */
    noteReport: (hostId: string): void => {
      absences.noteReport(hostId);
      eventRecovery.noteReport(hostId);
      loop.wake();
    },
    /** Call it once the open operations are recovered, and before agents can connect. */
    start: async (): Promise<void> => {
      reconnectDeadlineMs = clock.monotonicMs() + clock.workTimeoutMs(restartGraceMs);
      clusters.onChange((cluster) => {
        if (!loop.signal.aborted) gaps.update(cluster);
        loop.wake();
      });
      hosts.onChange((host) => {
        absences.noteHostChange(host);
        loop.wake();
      });
      hosts.onRemove((hostId) => {
        absences.forgetHost(hostId);
        loop.wake();
      });
      // Once the server listens, nobody may see a history without the gap that its downtime left.
      await store.flush().catch(logError);
      await expiry.start();
      loop.start(run);
    },
    /** The agents that disconnect afterwards cause no outage. */
    stop: async (): Promise<void> => {
      const stoppedAt = clock.now();
      await Promise.all([loop.stop(), expiry.stop()]);
      await store
        .flush()
        .then(() => storeAlive(stoppedAt))
        .catch(logError);
    },
  };
};
