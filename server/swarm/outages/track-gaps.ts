// Records the periods in which a cluster could not be read. An election is no gap, because nothing changes during it.
import type { Host } from '../../hosts/host.ts';
import type { Operation } from '../../operations/operation.ts';
import { uuidv7 } from '../../platform/ids.ts';
import { type Cluster, getClusterState, maxElectionMs } from '../clusters/cluster.ts';
import type { ClusterDeps } from '../clusters/deps.ts';
import { findOfflineMajority, isAnyLeaderless, listManagers } from '../clusters/health/manager-states.ts';
import { computeQuorum, findQuorumLossTime } from '../clusters/health/quorum.ts';
import { type GapCause, getEarliest, getElapsedMs, getLatest, type ObservationGap } from './period.ts';
import type { PeriodStore } from './store.ts';
import { type AbsenceTracker, getLastPresentAt } from './track-absences.ts';

export type GapTracker = Awaited<ReturnType<typeof createGapTracker>>;

/** Consecutive gaps of a cluster, which differ in their cause. `gaps` is oldest first. */
export type GapSeries = { clusterId: string; from: Date; to: Date; gaps: readonly ObservationGap[] };

/** Bounds the memory for a cluster whose cause keeps changing. */
const maxSeriesLength = 1_000;

/**
 * @param lastAliveAt when the previous process is last known to have run.
 * @param isAwaited whether the host's agent may still be reconnecting after the start of the server.
 */
export const createGapTracker = async ({
  db,
  clusters,
  hosts,
  managers,
  store,
  absences,
  lastAliveAt,
  isAwaited,
  openOperations,
  clock,
}: Pick<ClusterDeps, 'db' | 'clusters' | 'hosts' | 'managers' | 'clock'> & {
  store: PeriodStore;
  absences: AbsenceTracker;
  lastAliveAt: Date;
  isAwaited: (host: Host) => boolean;
  openOperations: () => readonly Operation[];
}) => {
  const serverStartedAt = clock.now();
  /** The last gap of each list is ongoing. */
  const ongoing = new Map<string, ObservationGap[]>();
  const lastEnded = new Map<string, GapSeries>();

  /** Ends the cluster's ongoing gap, and returns it after the gaps that directly preceded it. */
  const endCurrent = (clusterId: string, at: Date): ObservationGap[] => {
    const gaps = ongoing.get(clusterId) ?? [];
    const current = gaps.at(-1);
    if (!current) return [];
    const ended = { ...current, endedAt: getLatest(at, current.startedAt) };
    store.saveGap(ended);
    ongoing.delete(clusterId);
    return [...gaps.slice(-maxSeriesLength, -1), ended];
  };

  const begin = ({ id: clusterId, name: clusterName }: Cluster, cause: GapCause, at: Date): void => {
    const earlier = endCurrent(clusterId, at);
    const startedAt = earlier.at(-1)?.endedAt ?? at;
    const gap = {
      id: uuidv7(),
      clusterId,
      clusterName,
      cause,
      startedAt,
      endedAt: null,
      recoveredSince: null,
    };
    store.saveGap(gap);
    ongoing.set(clusterId, [...earlier, gap]);
  };

  const finish = (clusterId: string): void => {
    const to = clock.now();
    const gaps = endCurrent(clusterId, to);
    if (!gaps[0]) return;
    lastEnded.set(clusterId, { clusterId, from: gaps[0].startedAt, to, gaps });
  };

  /** Returns null while an election, or agents that reconnect, can explain the failed reads. */
  const findCause = (
    cluster: Cluster,
    { code, since, leaderlessSince }: NonNullable<Cluster['readError']>,
  ) => {
    if (getClusterState(cluster) === 'QUORUM_LOST') return 'NO_QUORUM';
    const states = listManagers(cluster, hosts);
    if (states.some(({ host }) => host && isAwaited(host))) return null;
    if (managers.listConnected(cluster).length === 0)
      return code === 'SWARM_LOCKED' ? 'NO_QUORUM' : 'NO_MANAGER';
    const running = states.filter(({ state }) => state !== 'ENGINE_DOWN');
    if (states.length > 0 && computeQuorum(states.length, running.length).tolerates < 0) return 'NO_QUORUM';
    if (isAnyLeaderless(states) && findOfflineMajority(states).length > 0) return 'NO_QUORUM';
    // The remaining evidence is weak, so it never replaces a cause that this process has already found.
    const current = ongoing.get(cluster.id)?.at(-1);
    const hasCause = current !== undefined && current.cause !== 'SERVER_DOWN';
    if (hasCause || getElapsedMs(since, clock.now()) <= maxElectionMs) return null;
    return leaderlessSince ? 'NO_QUORUM' : 'NO_MANAGER';
  };

  /** A leader that has lost its majority responds to reads until it steps down, but cannot record anything. */
  const findLastSeenAt = (cluster: Cluster, cause: GapCause, observedAt: Date): Date => {
    if (cause !== 'NO_QUORUM') return observedAt;
    const lostAt = findQuorumLossTime(
      listManagers(cluster, hosts).map(({ host }) => {
        const absence = host && absences.list().get(host.id);
        return absence && !absence.end ? getLastPresentAt(absence) : null;
      }),
    );
    return lostAt && getElapsedMs(lostAt, observedAt) <= maxElectionMs
      ? getEarliest(lostAt, observedAt)
      : observedAt;
  };

  const isDissolving = ({ id }: Cluster): boolean =>
    openOperations().some(
      ({ traits, clusterId }) => traits?.wholeCluster === 'dissolves' && clusterId === id,
    );

  const update = (cluster: Cluster): void => {
    const { id, readError, observedAt, dissolvedAt } = cluster;
    if (!readError || dissolvedAt) finish(id);
    if (!readError || dissolvedAt || !observedAt) return;
    const cause = findCause(cluster, readError);
    const current = ongoing.get(id)?.at(-1);
    if (cause === null || cause === current?.cause || isDissolving(cluster)) return;
    if (current) begin(cluster, cause, current.cause === 'SERVER_DOWN' ? serverStartedAt : clock.now());
    else begin(cluster, cause, getLatest(findLastSeenAt(cluster, cause, observedAt), lastEnded.get(id)?.to));
  };

  for (const row of await db.read.observationGap.findMany({ where: { endedAt: null } }))
    ongoing.set(row.clusterId, [row as ObservationGap]);
  for (const cluster of clusters.list()) {
    const { id, observedAt, dissolvedAt } = cluster;
    if (observedAt && !dissolvedAt && ongoing.get(id)?.[0]?.cause !== 'SERVER_DOWN')
      begin(cluster, 'SERVER_DOWN', getEarliest(getLatest(lastAliveAt, observedAt), serverStartedAt));
  }

  return {
    /** Call it for each change of a cluster, so that no short gap is missed. It is cheap while reads succeed. */
    update,
    updateAll: (): void => {
      for (const cluster of clusters.list()) update(cluster);
      for (const id of [...ongoing.keys(), ...lastEnded.keys()]) {
        if (clusters.find(id)) continue;
        endCurrent(id, clock.now());
        lastEnded.delete(id);
      }
    },
    findOngoingCause: (clusterId: string): GapCause | null => ongoing.get(clusterId)?.at(-1)?.cause ?? null,
    /** Returns the latest gaps of the cluster that ended in this process. */
    findLastEnded: (clusterId: string): GapSeries | null => lastEnded.get(clusterId) ?? null,
    /**
     * Notes that the changes from `since` to the end of the gaps were read from an engine afterwards. Gaps that
     * began at that time or later count as recovered.
     */
    markRecovered: ({ gaps }: GapSeries, since: Date): void => {
      for (const gap of gaps)
        if (gap.endedAt && (since < gap.endedAt || since <= gap.startedAt))
          store.saveGap({ ...gap, recoveredSince: getLatest(since, gap.startedAt) });
    },
  };
};
