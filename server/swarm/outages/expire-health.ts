// Marks the clusters as unrecorded while the database takes no writes. Memory changes only after a commit, so their
// nodes would otherwise keep their last health for as long as that lasts.
import { createLoop } from '../../platform/loop.ts';
import type { Cluster } from '../clusters/cluster.ts';
import type { ClusterDeps } from '../clusters/deps.ts';
import { createUnrecordedMarker } from './unrecorded-marker.ts';

const intervalMs = 1_000;
/** A lock or a failover of PostgreSQL that ends within this time changes nothing. */
const graceMs = 10_000;
/** A nearly full disk takes small writes. A large one that it refuses is repeated within this time. */
const recoveryMs = 10_000;

/** Failed writes without a pause of `recoveryMs` between them. */
type FailureSeries = { since: Date; firstMs: number; lastMs: number };

/** @param probe writes a row. A transaction without one also succeeds on a full disk. */
export const createHealthExpiry = ({
  db,
  clusters,
  probe,
  storeUnrecorded,
  dataDir,
  clock,
  log,
}: Pick<ClusterDeps, 'db' | 'clusters' | 'clock' | 'log'> & {
  probe: () => Promise<void>;
  storeUnrecorded: (since: Date) => Promise<void>;
  dataDir: string;
}) => {
  const marker = createUnrecordedMarker(dataDir, log);
  const loop = createLoop({
    intervalMs,
    onError: (err) => log.warn({ err }, 'the recovery of the database could not be stored'),
    clock,
  });
  let failureCount = db.countFailures();
  let series: FailureSeries | null = null;
  let isProbing = false;
  /** The last read of each cluster before the last failure, by cluster id. */
  let lastReads = new Map<string, Date | null>();

  /** The loop must not await the probe, because a write can hang. */
  const startProbe = (): void => {
    isProbing = true;
    void probe()
      .catch(() => undefined)
      .finally(() => {
        isProbing = false;
      });
  };

  const noteFailure = (nowMs: number): void => {
    series = { since: clock.now(), firstMs: nowMs, ...series, lastMs: nowMs };
    lastReads = new Map(clusters.list().map(({ id, observedAt }) => [id, observedAt]));
    if (nowMs - series.firstMs >= clock.workTimeoutMs(graceMs, graceMs / 2))
      clusters.markUnrecorded(series.since);
    marker.update(clusters.getUnrecordedSince() !== null);
    if (!isProbing) startProbe();
  };

  /**
   * Each node must have its unknown health stored, so that an event follows for those who have queried it. Its next
   * diagnosis must not rest on a read from before the failure.
   */
  const canResume = ({ id, nodes, observedAt, readError, dissolvedAt }: Cluster): boolean =>
    dissolvedAt !== null ||
    ((readError !== null || observedAt !== lastReads.get(id)) &&
      [...nodes.values()].every(({ health }) => health.cause === 'NOT_RECORDED'));

  const run = async (): Promise<void> => {
    const [nowMs, previousCount] = [clock.monotonicMs(), failureCount];
    failureCount = db.countFailures();
    if (failureCount > previousCount || isProbing || db.problem()) return noteFailure(nowMs);
    if (series && nowMs - series.lastMs < recoveryMs) return;
    series = null;
    for (const cluster of clusters.list())
      if (cluster.unrecordedSince && canResume(cluster))
        await clusters.change(cluster.id, () => ({ unrecordedSince: null }));
    marker.update(clusters.getUnrecordedSince() !== null);
  };

  return {
    start: async (): Promise<void> => {
      // Clients may still hold the unknown health that the previous process reported. Once that is stored, the next
      // diagnosis corrects it with an event.
      const since = marker.previousSince;
      if (since) await storeUnrecorded(since).catch(() => clusters.markUnrecorded(since));
      loop.start(run);
    },
    stop: loop.stop,
  };
};
