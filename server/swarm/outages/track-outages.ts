// Opens and closes the outages of nodes. Departures and restarts that were planned are left out.
import type { Host } from '../../hosts/host.ts';
import type { Operation } from '../../operations/operation.ts';
import { uuidv7 } from '../../platform/ids.ts';
import { type Cluster, isUnfinishedJoin, type ObservedNode } from '../clusters/cluster.ts';
import type { ClusterDeps } from '../clusters/deps.ts';
import { diagnoseNode } from '../clusters/health/diagnose-node.ts';
import { getDetectionMs } from '../clusters/health/health-delays.ts';
import { findOutageManagerId, mapNodesInMaintenance } from '../nodes/in-maintenance.ts';
import { addEarlierCause, chooseFinalCause, type EarlierCauses } from './final-cause.ts';
import {
  type Evidence,
  findOutageEnd,
  findOutageStart,
  isAbsenceDisproved,
  isListedUp,
  type Listing,
  updateListing,
} from './outage-rules.ts';
import {
  getElapsedMs,
  getLatest,
  type Moment,
  type Outage,
  type OutageCause,
  type OutageEndReason,
  toOutageCause,
} from './period.ts';
import type { PeriodStore } from './store.ts';
import type { AbsenceTracker } from './track-absences.ts';
import type { GapTracker } from './track-gaps.ts';

/** What is remembered about a node while it is, or may be, down. */
type Suspect = {
  listing: Listing;
  wasDownAtStart: boolean;
  /** A start that waits for the agent, which may report that the host has left. */
  pendingStart?: Moment | undefined;
  /** When a maintenance last explained the node's state. */
  plannedUntil?: Date;
  /** Set if the ongoing outage has changed its cause. */
  earlierCauses?: EarlierCauses | undefined;
  /** Whether a host that has since been forgotten left this node. */
  hasFormerHostLeft?: boolean;
};

const createSuspect = (wasDownAtStart = false): Suspect => ({
  listing: { upSince: null, missingSince: null, lastNotUpAt: null },
  wasDownAtStart,
});

/** @param isAwaited whether the host's agent may still be reconnecting after the start of the server. */
export const createOutageTracker = async ({
  db,
  clusters,
  hosts,
  store,
  absences,
  gaps,
  isAwaited,
  isAbsenceExpected,
  isProbablyShutdown,
  openOperations,
  clock,
}: Pick<ClusterDeps, 'db' | 'clusters' | 'hosts' | 'clock'> & {
  store: PeriodStore;
  absences: AbsenceTracker;
  gaps: GapTracker;
  isAwaited: (host: Host) => boolean;
  isAbsenceExpected: (host: Host) => boolean;
  isProbablyShutdown: (host: Host, nodeId: string) => boolean;
  openOperations: () => readonly Operation[];
}) => {
  /** Both by node id. */
  const ongoing = new Map<string, Outage>();
  const suspects = new Map<string, Suspect>();
  for (const row of await db.read.outage.findMany({ where: { endedAt: null } }))
    ongoing.set(row.nodeId, row as Outage);
  for (const { nodes } of clusters.list())
    for (const { id, status } of nodes.values())
      if (status.state === 'DOWN') suspects.set(id, createSuspect(true));

  const save = (outage: Outage): void => {
    if (outage.endedAt) ongoing.delete(outage.nodeId);
    else ongoing.set(outage.nodeId, outage);
    store.saveOutage(outage);
  };

  const close = (outage: Outage, endReason: OutageEndReason, { at, isExact }: Moment): void => {
    const suspect = suspects.get(outage.nodeId);
    const endedAt = getLatest(at, outage.startedAt);
    const cause = chooseFinalCause(addEarlierCause(suspect?.earlierCauses, outage, endedAt));
    if (suspect) suspect.earlierCauses = undefined;
    save({ ...outage, cause, endReason, endedAt, isEndExact: isExact });
  };

  /** For something that Skep learns of only now, and that may have happened in a gap. */
  const getCurrentMoment = (clusterId: string, nodeId: string): Moment => {
    const gapEnd = gaps.findLastEnded(clusterId)?.to;
    const lastListedAt = suspects.get(nodeId)?.listing.lastNotUpAt;
    return { at: clock.now(), isExact: !gapEnd || (lastListedAt != null && gapEnd <= lastListedAt) };
  };

  /** A copy of a machine that leaves does not take the node with it. */
  const hasLeft = async (nodeId: string, suspect: Suspect): Promise<boolean> => {
    const pastHosts = hosts.listByPastNode(nodeId);
    if (pastHosts.some((host) => !host.retiredAt && isProbablyShutdown(host, nodeId))) return false;
    if (pastHosts.length > 0)
      return pastHosts.every(
        ({ retiredAt, memberships }) =>
          retiredAt || memberships.some((membership) => membership.nodeId === nodeId && membership.leftAt),
      );
    if (suspect.hasFormerHostLeft === undefined) {
      const sql = 'SELECT "leftAt" FROM "HostMembership" WHERE "nodeId" = ?';
      const rows = await db.sql.all<{ leftAt: string | null }>(sql, [nodeId]);
      suspect.hasFormerHostLeft = rows.length > 0 && rows.every(({ leftAt }) => leftAt !== null);
    }
    return suspect.hasFormerHostLeft;
  };

  /** The managers can mark a demoted leader as Down before its host has left. */
  const isLeaving = (host: Host | null): boolean =>
    openOperations().some(
      ({ traits, targets }) =>
        traits?.outOfService?.isLeave &&
        targets.some(({ id, state }) => id === host?.id && state === 'RUNNING'),
    );

  const collectEvidence = (cluster: Cluster, node: ObservedNode, suspect: Suspect, now: Date): Evidence => {
    const host = hosts.findByMember(node.id);
    const found = host && absences.list().get(host.id);
    const absence = found?.nodeId === node.id ? found : null;
    return {
      cluster,
      node,
      diagnosis: diagnoseNode(cluster, node, hosts),
      listing: suspect.listing,
      host,
      absence,
      hasRestarted: host !== null && absence !== null && absences.hasRestarted(host, absence),
      isHostUp: host !== null && absences.isReporting(host) && host.report?.swarm?.localState === 'ACTIVE',
      lastGaps: gaps.findLastEnded(cluster.id),
      wasDownAtStart: suspect.wasDownAtStart,
      now,
    };
  };

  /** The proof of a restart can arrive after its maintenance has ended. */
  const dropPlannedAbsence = (evidence: Evidence, { plannedUntil }: Suspect): Evidence => {
    const { host, absence } = evidence;
    if (!host || !absence?.end || !plannedUntil || plannedUntil < absence.start.at) return evidence;
    absences.delete(host.id);
    return { ...evidence, absence: null, hasRestarted: false };
  };

  /** Returns null unless the node is down now, and its agent is either gone or has reported on this connection. */
  const findCause = ({ diagnosis, host }: Evidence): OutageCause | null =>
    diagnosis.state !== 'DOWN' || (host?.status === 'CONNECTED' && !absences.isReporting(host))
      ? null
      : toOutageCause(diagnosis.cause);

  const open = (evidence: Evidence, suspect: Suspect): void => {
    const { cluster, node, listing, host, absence, hasRestarted } = evidence;
    const start = findOutageStart(evidence) ?? suspect.pendingStart;
    if (!start || isUnfinishedJoin(node)) return;
    const isWaiting = host !== null && isAwaited(host) && !listing.upSince;
    suspect.pendingStart = isWaiting ? start : undefined;
    if (isWaiting) return;
    const isAbsent = absence !== null && (hasRestarted || !absence.end);
    const startedAt = getLatest(start.at, suspect.plannedUntil);
    save({
      id: uuidv7(),
      clusterId: cluster.id,
      nodeId: node.id,
      hostId: host?.id ?? node.hostId,
      machineName: node.hostname || (host?.name ?? node.id),
      cause: isAbsent ? absence.cause : (findCause(evidence) ?? 'UNKNOWN'),
      startedAt,
      // The end of a maintenance is known exactly.
      isStartExact: start.isExact || startedAt > start.at,
      endedAt: null,
      isEndExact: true,
      endReason: null,
    });
  };

  /** An ongoing outage follows the health of its node, so that the two agree. */
  const refineCause = (evidence: Evidence, suspect: Suspect, outage: Outage): void => {
    const { cluster, node, diagnosis, now } = evidence;
    const cause = findCause(evidence);
    if (cause === null || cause === outage.cause || cause === 'UNKNOWN') return;
    // An agent can seem connected for half a minute after its machine is gone.
    const isGuess = outage.cause === 'NO_HEARTBEAT' || outage.cause === 'UNKNOWN';
    if (!isGuess || getElapsedMs(outage.startedAt, now) >= getDetectionMs(cluster)) {
      if (diagnosis.cause !== node.health.cause) return;
      suspect.earlierCauses = addEarlierCause(suspect.earlierCauses, outage, now);
    }
    save({ ...outage, cause });
  };

  const updateNode = (evidence: Evidence, suspect: Suspect, isPlanned: boolean): void => {
    const { node, listing, host, absence } = evidence;
    if (!ongoing.has(node.id) && !isPlanned) open(evidence, suspect);
    const outage = ongoing.get(node.id);
    const end = outage && findOutageEnd(evidence, outage);
    if (outage && end) {
      close(outage, 'RECOVERED', end);
      if (host) absences.noteRecovery(host.id);
    } else if (outage) refineCause(evidence, suspect, outage);
    if (ongoing.has(node.id) || !listing.upSince || (absence && !end && !isAbsenceDisproved(evidence)))
      return;
    if (host) absences.delete(host.id);
    suspects.delete(node.id);
  };

  const updateCluster = async (cluster: Cluster, absentNodeIds: ReadonlySet<string>): Promise<void> => {
    // The first read since the start of the server is still expected.
    if (gaps.findOngoingCause(cluster.id) === 'SERVER_DOWN') return;
    const nodes: ObservedNode[] = [];
    for (const node of cluster.nodes.values())
      if (!isListedUp(node) || suspects.has(node.id) || ongoing.has(node.id) || absentNodeIds.has(node.id))
        nodes.push(node);
    if (nodes.length === 0) return;
    const now = clock.now();
    const inMaintenance = mapNodesInMaintenance(openOperations());
    // After a restart of the only manager, any node may reconnect too late.
    const isManagerRestarting = inMaintenance.size > 0 && findOutageManagerId(cluster, inMaintenance);
    for (const node of nodes) {
      const suspect = suspects.get(node.id) ?? createSuspect();
      suspects.set(node.id, suspect);
      if (await hasLeft(node.id, suspect)) {
        const outage = ongoing.get(node.id);
        if (outage) close(outage, 'LEFT', getCurrentMoment(cluster.id, node.id));
        continue;
      }
      // An ephemeral host can be removed during this loop. Without its host, the node's absence would look unexpected.
      if (!clusters.findByNode(node.id)) continue;
      suspect.listing = updateListing(suspect.listing, cluster, node, now);
      const evidence = collectEvidence(cluster, node, suspect, now);
      const isLate = Boolean(isManagerRestarting) && evidence.isHostUp && !evidence.hasRestarted;
      const isPlanned = inMaintenance.has(node.id) || isLate || isLeaving(evidence.host);
      if (isPlanned) suspect.plannedUntil = now;
      const isExpected = evidence.host?.autoJoin?.nodeId === node.id && isAbsenceExpected(evidence.host);
      updateNode(dropPlannedAbsence(evidence, suspect), suspect, isPlanned || isExpected);
    }
  };

  return {
    findOngoing: (nodeId: string): Outage | null => ongoing.get(nodeId) ?? null,
    hasSuspects: (): boolean => suspects.size + ongoing.size > 0,
    /** Looks only at the state of each node, unless the node is a suspect. */
    updateAll: async (): Promise<void> => {
      const absentNodeIds = new Set([...absences.list().values()].map(({ nodeId }) => nodeId));
      for (const { id } of clusters.list()) {
        const cluster = clusters.find(id);
        if (cluster) await updateCluster(cluster, absentNodeIds);
      }
      for (const outage of ongoing.values()) {
        const { clusterId, nodeId } = outage;
        const cluster = clusters.find(clusterId);
        if (cluster?.dissolvedAt !== null) close(outage, 'CLUSTER_GONE', { at: clock.now(), isExact: true });
        else if (!cluster.nodes.has(nodeId)) close(outage, 'REMOVED', getCurrentMoment(clusterId, nodeId));
      }
      for (const id of suspects.keys()) if (!clusters.findByNode(id)) suspects.delete(id);
      for (const [hostId, { nodeId }] of absences.list())
        if (!clusters.findByNode(nodeId)) absences.delete(hostId);
    },
  };
};
