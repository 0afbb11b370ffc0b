// Adds the outages that an engine's events reveal after a gap, and notes how much of the gap those events cover.
import type { Operation } from '../../operations/operation.ts';
import { uuidv7 } from '../../platform/ids.ts';
import type { GapFindings } from '../clusters/changes/gap-recovery.ts';
import { getEventTime } from '../clusters/changes/node-event-log.ts';
import type { Cluster } from '../clusters/cluster.ts';
import type { ClusterDeps } from '../clusters/deps.ts';
import { findOutageManagerId, mapNodesInMaintenance } from '../nodes/in-maintenance.ts';
import { getEarliest, getLatest } from './period.ts';
import type { PeriodStore } from './store.ts';
import type { AbsenceTracker } from './track-absences.ts';
import type { GapSeries, GapTracker } from './track-gaps.ts';

export const createEventRecovery = ({
  db,
  clusters,
  hosts,
  store,
  gaps,
  absences,
  openOperations,
  clock,
}: Pick<ClusterDeps, 'db' | 'clusters' | 'hosts' | 'clock'> & {
  store: PeriodStore;
  gaps: GapTracker;
  absences: AbsenceTracker;
  openOperations: () => readonly Operation[];
}) => {
  const serverStartedAt = clock.now();
  /** By host id, the run of each manager's engine as the previous server last knew it. */
  const markersAtStart = new Map(
    hosts
      .list()
      .flatMap(({ id, report }) =>
        report?.swarm?.controlAvailable ? [[id, report.engineStart?.marker]] : [],
      ),
  );

  const addOutages = async (
    cluster: Cluster,
    series: GapSeries,
    { downPeriods }: GapFindings,
  ): Promise<void> => {
    const inMaintenance = mapNodesInMaintenance(openOperations());
    if (findOutageManagerId(cluster, inMaintenance)) return;
    for (const { node, from, to } of downPeriods) {
      const host = hosts.find(node.hostId ?? '');
      // Since the server has started, an agent may have reported the same outage.
      if (inMaintenance.has(node.id) || to < series.from || (host && to > serverStartedAt)) continue;
      const endedAt = getEarliest(to, series.to);
      const startedAt = getEarliest(from, endedAt);
      await store.flush();
      const overlapping = await db.sql.all(
        'SELECT 1 FROM "Outage" WHERE "nodeId" = ? AND "startedAt" <= ? AND ("endedAt" IS NULL OR "endedAt" >= ?) LIMIT 1',
        [node.id, endedAt, startedAt],
      );
      if (overlapping.length > 0) continue;
      store.saveOutage({
        id: uuidv7(),
        clusterId: cluster.id,
        nodeId: node.id,
        hostId: node.hostId,
        machineName: node.hostname || (host?.name ?? node.id),
        cause: 'UNKNOWN',
        startedAt,
        // The times are those at which the managers noticed, by their own clocks.
        isStartExact: false,
        endedAt,
        isEndExact: false,
        endReason: 'RECOVERED',
      });
    }
  };

  /** An engine emits nothing while it is stopped or a worker, and afterwards repeats a few old events. */
  const wasManagerThroughout = ({ hostId, buffer }: GapFindings, { from }: GapSeries): boolean => {
    const host = hosts.find(hostId);
    const marker = markersAtStart.get(hostId);
    if (!host || !marker || host.report?.engineStart?.marker !== marker) return false;
    return !buffer.events.some(
      (event) =>
        event.nodeId === host.membership?.nodeId &&
        'role.new' in event.attributes &&
        getEventTime(event) > from,
    );
  };

  const markRecovered = (findings: GapFindings, series: GapSeries): void => {
    const { buffer, isExplained } = findings;
    const downtime = series.gaps.find(({ cause }) => cause === 'SERVER_DOWN');
    const [oldest] = buffer.events;
    if (!downtime || !isExplained || !wasManagerThroughout(findings, series)) return;
    if (!buffer.isFull) gaps.markRecovered(series, downtime.startedAt);
    else if (oldest) gaps.markRecovered(series, getLatest(downtime.startedAt, getEventTime(oldest)));
  };

  /** By host id. An agent can respond to a read before it has reported whether its engine has restarted. */
  const awaitingReport = new Map<string, { findings: GapFindings; series: GapSeries }>();
  const noteReport = (hostId: string): void => {
    const awaiting = awaitingReport.get(hostId);
    const host = hosts.find(hostId);
    if (!awaiting || !host || !absences.isReporting(host)) return;
    awaitingReport.delete(hostId);
    markRecovered(awaiting.findings, awaiting.series);
  };

  return {
    noteReport,
    noteFindings: async (findings: GapFindings): Promise<void> => {
      const cluster = clusters.find(findings.clusterId);
      const series = gaps.findLastEnded(findings.clusterId);
      if (!cluster || !series) return;
      await addOutages(cluster, series, findings);
      awaitingReport.set(findings.hostId, { findings, series });
      noteReport(findings.hostId);
    },
  };
};
