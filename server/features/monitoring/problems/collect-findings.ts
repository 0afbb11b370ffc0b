// Runs all detectors on the current state of clusters, hosts and the server.

import type { ApiKeys } from '../../../access/api-keys.ts';
import type { RejectedAgents } from '../../../hosts/agents/rejected-agents.ts';
import type { SuspendedEnrolments } from '../../../hosts/suspended-enrolments.ts';
import type { Operation } from '../../../operations/operation.ts';
import { failpoint } from '../../../platform/failpoints.ts';
import type { Platform } from '../../../platform/platform.ts';
import { mapInSlices } from '../../../platform/time-slices.ts';
import type { ApprovalStore } from '../../../swarm/approvals/store.ts';
import { getClusterState, protectsData } from '../../../swarm/clusters/cluster.ts';
import type { ClusterDeps } from '../../../swarm/clusters/deps.ts';
import { isListedMissing } from '../../../swarm/clusters/health/diagnose-node.ts';
import type { Outages } from '../../../swarm/outages/open.ts';
import type { NetworkWatcher } from '../../../swarm/overlay/watch.ts';
import type { DataTracker } from '../../../swarm/services/data/inventory/tracker.ts';
import { isHome, isLocal } from '../../../swarm/services/data/locate-data.ts';
import type { PinStore } from '../../../swarm/services/data/pins/store.ts';
import type { UnpinnedDeps } from '../../../swarm/services/data/pins/unpinned.ts';
import { locateCachedData } from '../../../swarm/services/data/service-data.ts';
import type { CachedService, SwarmState } from '../../../swarm/services/state.ts';
import type { TaskExplainer } from '../../../swarm/services/task-explainer.ts';
import type { OldTaskReader } from '../../../swarm/tasks/old-tasks.ts';
import type { VersionStore } from '../../../swarm/versions/store.ts';
import type { GitSources } from '../../deploy/git/follow/store.ts';
import type { RepositoryService } from '../../deploy/git/repository/repositories.ts';
import { isReplacedCluster } from '../../disaster-recovery/recovery/lost-hosts.ts';
import type { RebuildRecords } from '../../disaster-recovery/recovery/rebuild-records.ts';
import type { Usage } from '../../inspect/usage/usage.ts';
import type { EphemeralHosts } from '../../machines/ephemeral/watch.ts';
import type { Declarations } from '../../machines/fleet/declarations.ts';
import type { AutomaticPinState } from '../../storage/automatic-pins/state.ts';
import type { MoveStore } from '../../storage/move/store.ts';
import type { OverlapStore } from '../overlaps/store.ts';
import { addCutOffWriters } from './cut-off-writers.ts';
import { createAgentlessCopyDetector } from './detect-agentless-copies.ts';
import { detectAnonymousData } from './detect-anonymous-data.ts';
import { detectExpiringKeys } from './detect-api-keys.ts';
import { type BackupSource, detectBackupProblems } from './detect-backups.ts';
import {
  createServerCertificateDetector,
  detectNodeCertificates,
  type GetServerCertificate,
} from './detect-certificates.ts';
import { detectClusterProblems } from './detect-clusters.ts';
import { detectContainerProblems } from './detect-containers.ts';
import { detectDataProblems } from './detect-data.ts';
import { addDataBackupFindings } from './detect-data-backups.ts';
import { type DeliveryTarget, detectFailingDeliveries } from './detect-deliveries.ts';
import { createDiskDetector, type DiagnoseDisk } from './detect-disks.ts';
import { detectEmptyStarts } from './detect-empty-starts.ts';
import { detectEngineFaults } from './detect-engine-faults.ts';
import { detectFailoverProblems } from './detect-failover.ts';
import { createFlappingDetector } from './detect-flapping.ts';
import { detectHostProblems } from './detect-hosts.ts';
import { detectJoinLineProblems, type JoinLineSources } from './detect-join-lines.ts';
import { addJoinFindings } from './detect-joins.ts';
import { detectDrainedNodes, detectTemporaryChanges } from './detect-leftovers.ts';
import { detectCopiedNode, detectOrphanedHost } from './detect-memberships.ts';
import { addMoveFindings } from './detect-moves.ts';
import { createNetworkDetector } from './detect-network.ts';
import { detectNodeProblems } from './detect-nodes.ts';
import { detectOutdatedAgents, detectUnsupportedRuntimes } from './detect-outdated-agents.ts';
import { detectOverbookedNodes } from './detect-overbooked-nodes.ts';
import { detectOverlaps } from './detect-overlaps.ts';
import { detectPinHoldProblems, explainStopByHold } from './detect-pin-holds.ts';
import { detectPinProblems, linkToPinProblems } from './detect-pins.ts';
import { detectUnfinishedRebuilds, refineForRebuilds } from './detect-rebuilds.ts';
import { detectRejections, linkToNodeFault } from './detect-rejections.ts';
import { addReplacementFindings, isReplacementUnknown } from './detect-replacements.ts';
import { detectOverdueFetches } from './detect-repositories.ts';
import { createRiskDetector } from './detect-risks.ts';
import { detectSecondTasks } from './detect-second-tasks.ts';
import { detectDatabaseDamage, detectServerProblems } from './detect-server.ts';
import { detectServiceProblems } from './detect-services.ts';
import { detectSplitVolumes } from './detect-split-volumes.ts';
import { addCopyFindings } from './detect-stale-data.ts';
import { detectStalledPull } from './detect-stalled-pull.ts';
import type { StandbyDetector } from './detect-standby.ts';
import { detectSuspendedEnrolments } from './detect-suspended-enrolments.ts';
import { detectSyncDrift } from './detect-sync-drift.ts';
import { addSyncFindings, isSyncUndecided } from './detect-syncs.ts';
import { detectTwoWriters } from './detect-two-writers.ts';
import { detectUnappliedPorts } from './detect-unapplied-ports.ts';
import { detectUnpinnedData } from './detect-unpinned-data.ts';
import { detectUnprotectedData } from './detect-unprotected-data.ts';
import type { DetectedProblem, Problem } from './problem.ts';
import { dropRemovedSubjects, refineForEphemeralHosts } from './refine-ephemeral.ts';
import { refineOutage } from './refine-outages.ts';
import { refineRollbacks } from './refine-rollbacks.ts';
import { addPauseForPinnedTasks } from './returning-writers.ts';

export type FindingSources = Pick<ClusterDeps, 'clusters' | 'hosts'> & {
  state: SwarmState;
  outages: Pick<Outages, 'isReporting'>;
  explainTask: TaskExplainer;
  usage: Usage;
  versions: Pick<VersionStore, 'list' | 'readContent'>;
  declarations: Declarations;
  repositories: Pick<RepositoryService, 'get' | 'listStored' | 'onChange'>;
  gitSources: Pick<GitSources, 'find' | 'get' | 'list' | 'onChange'>;
  apiKeys: Pick<ApiKeys, 'list'>;
  backups: BackupSource;
  rebuilds: RebuildRecords;
  moves: Pick<MoveStore, 'list' | 'onChange'>;
  standby: StandbyDetector;
  webhooks: { list(): readonly DeliveryTarget[]; onChange(listener: () => void): void };
  rejectedAgents: RejectedAgents;
  suspendedEnrolments: SuspendedEnrolments;
  networkWatcher: NetworkWatcher;
  dataTracker: DataTracker;
  oldTasks: OldTaskReader;
  ephemeralHosts: EphemeralHosts;
  approvals: ApprovalStore;
  pins: PinStore;
  overlaps: OverlapStore;
  automaticPins: AutomaticPinState;
  registries: UnpinnedDeps['registries'];
  diagnoseDisk: DiagnoseDisk;
  getServerCertificate: GetServerCertificate;
  /** How long a lost connection is tolerated. */
  connectionGraceMs: number;
  agentUrls: readonly string[];
  serverVersion: string;
  keyRotatedAt: Date | null;
} & JoinLineSources;

/** Agents can need this long to reconnect after a start. Until theirs has, an earlier problem is assumed to persist. */
const settleMs = 30_000;

/**
 * @param wake is called when the findings may have changed.
 * @param published the problems of the previous process.
 */
export const createFindingCollector = (
  sources: FindingSources & Pick<Platform, 'db' | 'events' | 'clock' | 'log'>,
  wake: () => void,
  published: readonly Problem[],
) => {
  const { clusters, hosts, state, explainTask, usage, declarations, rejectedAgents, dataTracker } = sources;
  const { events, clock, log, connectionGraceMs, agentUrls } = sources;
  let auditUnavailableSince: Date | null = null;
  const risks = createRiskDetector({ state, clock, log, wake });
  const network = createNetworkDetector(sources);
  const detectFlapping = createFlappingDetector(connectionGraceMs, published, clock.now(), hosts);
  const detectAgentlessCopies = createAgentlessCopyDetector(hosts);
  const disks = createDiskDetector({ diagnoseDisk: sources.diagnoseDisk, usage, state, wake, clock, log });
  const detectServerCertificate = createServerCertificateDetector(sources.getServerCertificate);

  clusters.onChange(wake);
  events.reader.onCommitted((rows) => {
    if (rows.some(({ topic }) => topic === 'FLEET')) wake();
  });
  clusters.onForgotten(wake);
  clusters.onForgotten(risks.forget);
  dataTracker.onChange(wake);
  sources.ephemeralHosts.onChange(wake);
  hosts.onChange(wake);
  hosts.onRemove(wake);
  hosts.onRemove(disks.forget);
  rejectedAgents.onChange(wake);
  sources.db.damage.onDetected(wake);
  sources.networkWatcher.onChange(wake);
  sources.repositories.onChange(wake);
  sources.gitSources.onChange(wake);
  sources.webhooks.onChange(wake);
  sources.rebuilds.onChange(wake);
  sources.joinLines.onChange(wake);
  sources.suspendedEnrolments.onChange(wake);
  sources.moves.onChange(wake);
  sources.approvals.onChange(wake);
  sources.pins.onChange(wake);
  sources.overlaps.onChange(wake);
  const unsubscribe = state.onChange(wake);

  const collect = async (now: Date, operations: readonly Operation[]): Promise<DetectedProblem[]> => {
    const earlierHosts = hosts.list().filter(({ isEphemeral }) => isEphemeral);
    const findings = detectServerProblems(
      rejectedAgents.list(),
      auditUnavailableSince,
      clusters.getUnrecordedSince(),
    );
    findings.push(
      ...detectDatabaseDamage(sources.db),
      ...detectServerCertificate(now),
      ...detectBackupProblems(sources.backups, now),
      ...detectExpiringKeys(sources.apiKeys.list(), now),
      ...detectJoinLineProblems(sources, now),
      ...detectSuspendedEnrolments(sources.suspendedEnrolments.list()),
      ...detectFailingDeliveries(sources.webhooks.list()),
      ...sources.standby.detect(),
      ...(await detectUnfinishedRebuilds(sources, operations)),
    );
    findings.push(...detectAgentlessCopies(clusters.list(), now));
    findings.push(...detectOutdatedAgents(hosts.list(), clusters, sources.serverVersion));
    findings.push(...detectUnsupportedRuntimes(hosts.list(), clusters, now));
    for (const cluster of clusters.list()) {
      if (cluster.dissolvedAt) continue;
      findings.push(
        ...detectClusterProblems(cluster, hosts, declarations.find(cluster.id), now, connectionGraceMs),
      );
      const gitSources = sources.gitSources.list(cluster.id);
      findings.push(
        ...detectOverdueFetches(sources.repositories.listStored(cluster.id), gitSources, connectionGraceMs),
        ...gitSources.flatMap((source) => detectSyncDrift(sources, source)),
      );
      if (cluster.readError) {
        // A node that was down keeps its problem. Its cause and steps are updated unless they would soon change back:
        // after an election, or when its agent has reconnected to a server that has just started.
        const isLasting = cluster.watchedThrough !== null && getClusterState(cluster) !== 'NO_LEADER';
        for (const node of [...cluster.nodes.values()].filter(isListedMissing)) {
          const host = hosts.findByMember(node.id);
          if (isLasting || (host && sources.outages.isReporting(host)))
            findings.push(...detectNodeProblems(cluster, node, hosts, connectionGraceMs));
        }
        continue;
      }
      await mapInSlices([...cluster.nodes.values()], (node) =>
        findings.push(
          ...detectCopiedNode(cluster, node, hosts, connectionGraceMs),
          ...detectRejections(sources, cluster, node),
          ...detectStalledPull(hosts, cluster, node),
          ...detectNodeProblems(cluster, node, hosts, connectionGraceMs, (explanation, isCutOff) => {
            const withPause = addPauseForPinnedTasks(state, cluster, node, explanation, isCutOff);
            return isCutOff ? addCutOffWriters(sources, cluster.id, node, withPause) : withPause;
          }),
        ),
      );
      const leftBehind: DetectedProblem[] = [];
      for (const [id, records] of dataTracker.listHomes(cluster.id)) {
        const service = records.some(({ move }) => move !== null) && state.service(cluster.id, id);
        if (!service) continue;
        // A move becomes a problem once the inventory has recorded it.
        const homes = locateCachedData(sources, cluster, service)
          .filter((place) => isHome(place) && (isLocal(place) || place.move))
          .flatMap(({ record }) => (record?.role === 'HOME' ? record : []));
        const replacedIds = hosts.list().flatMap(({ replaces }) => replaces.map((former) => former.id));
        leftBehind.push(
          ...detectDataProblems(hosts, cluster, service, homes, state.tasks(cluster.id, id), replacedIds),
        );
      }
      const dataFindings = addCopyFindings(sources, cluster, leftBehind);
      findings.push(
        ...dataFindings,
        ...detectSplitVolumes(sources, cluster).filter(
          ({ subject }) => !dataFindings.some((other) => other.subject.id === subject.id),
        ),
        ...detectEmptyStarts(sources, cluster),
        ...detectTwoWriters(sources, cluster),
        ...detectUnprotectedData(sources, cluster),
        ...detectUnpinnedData(sources, cluster),
        ...detectSecondTasks(sources, cluster),
      );
      for (const [id, records] of dataTracker.listAnonymousData(cluster.id))
        findings.push(...detectAnonymousData(sources, cluster, id, records));
      findings.push(
        ...detectDrainedNodes(cluster, operations),
        ...detectTemporaryChanges(cluster, state.services(cluster.id), operations),
        ...detectPinProblems(sources, cluster, operations, now),
        ...detectPinHoldProblems(sources, cluster),
        ...risks.detect(cluster),
        ...detectNodeCertificates(cluster, now),
        ...detectEngineFaults(cluster, state),
        ...detectOverbookedNodes(cluster, state),
        ...detectUnappliedPorts(cluster, state),
      );
      const context = { clusterId: cluster.id, explainTask, now, nodes: cluster.nodes };
      // A replicated service always has tasks, so an empty list that is not confirmed only shows that a read failed.
      const isRead = ({ id, mode }: CachedService): boolean =>
        mode !== 'REPLICATED' || state.tasks(cluster.id, id).length > 0 || state.knowsTasks(cluster.id, id);
      const serviceFindings = await detectServiceProblems(
        state.services(cluster.id).filter(isRead),
        (id) => state.tasks(cluster.id, id),
        context,
      );
      findings.push(
        ...serviceFindings.map((finding) =>
          linkToNodeFault(sources, cluster, explainStopByHold(sources, cluster, finding)),
        ),
      );
    }
    const allHosts = hosts.list();
    await mapInSlices(allHosts, (host) => {
      const hostUsage = {
        usage: usage.getHostUsage(host.id),
        clockAheadMs: usage.clockAheadMs(host.id),
        unreadableDisk: usage.getUnreadableDisk(host.id),
      };
      findings.push(
        ...detectHostProblems(host, hostUsage, connectionGraceMs, allHosts),
        ...detectOrphanedHost(host, sources, connectionGraceMs),
        ...detectFailoverProblems(host, agentUrls),
        ...disks.detect(host),
        ...detectContainerProblems(sources, host, usage.getHostTasks(host.id)),
      );
    });
    await failpoint('problems.detected');
    const followed = sources.gitSources
      .list()
      .filter(({ clusterId }) => !clusters.find(clusterId)?.dissolvedAt);
    const refined = (await refineRollbacks(sources, linkToPinProblems(findings))).map((finding) =>
      refineOutage(sources, finding),
    );
    const withReplacements = refineForEphemeralHosts(
      sources,
      addReplacementFindings(
        sources,
        addJoinFindings(sources, dropRemovedSubjects(sources, earlierHosts, refined)),
      ),
    );
    const withSyncs = addSyncFindings(sources, followed, operations, withReplacements);
    const all = detectFlapping(
      network.addFindings(withSyncs, operations, now),
      clusters.list(),
      operations,
      now,
    );
    const current = await refineForRebuilds(sources, operations, addMoveFindings(sources, operations, all));
    return [...addDataBackupFindings(sources, current), ...detectOverlaps(sources, current)];
  };

  /** Whether the agent has yet to report what shows if this problem of its host has ended. */
  const isHostUnknown = ({ kind, subject, clusterId }: Problem): boolean => {
    // Rejected agents are not hosts, and are known only when they try again.
    if (kind === 'HOST_REJECTED') return true;
    const host = hosts.find(subject.id);
    if (!host || kind === 'AGENT_SILENT' || kind === 'HOST_QUARANTINED') return false;
    if (!sources.outages.isReporting(host)) return true;
    if (kind === 'CLOCK_DIFFERENCE') return usage.clockAheadMs(host.id) === null;
    if (kind === 'MEMORY_FULL' || kind === 'DISK_UNREADABLE') return usage.getHostUsage(host.id) === null;
    const needsNodes = kind === 'HOST_ORPHANED' || kind === 'JOIN_FAILED';
    return needsNodes && Boolean(clusters.find(clusterId ?? '')?.readError);
  };

  /**
   * Whether it is unknown if an earlier problem has ended, because its source is unreadable or has not been
   * read since the server started.
   */
  const isUnobservable = (problem: Problem, now: Date, startedAt: Date): boolean => {
    const { kind, clusterId, subject } = problem;
    const isSettling = now.getTime() - startedAt.getTime() < settleMs;
    if (network.isUnobservable({ kind, clusterId }, isSettling)) return true;
    // These kinds are derived from the stored reports.
    if (kind === 'NO_FAILOVER' || kind === 'AGENT_OUTDATED' || kind === 'FETCH_OVERDUE') return false;
    if (kind === 'AGENT_RUNTIME_UNSUPPORTED') return false;
    if (kind === 'REBUILD_UNFINISHED' || kind === 'VOLUME_OVERLAP') return false;
    if (kind === 'SERVICE_MOVING' || kind === 'MOVE_UNFINISHED' || kind === 'STRAY_DATA') return false;
    if (subject.kind === 'HOST' && kind === 'HOST_REPLACED')
      return isSettling && isReplacementUnknown(sources, problem, startedAt);
    if (subject.kind !== 'HOST' && isReplacedCluster(sources, clusterId)) return false;
    if (kind === 'SYNC_FAILED' || kind === 'SYNC_DRIFT')
      return isSyncUndecided(sources.gitSources.get(subject.id));
    // Agents reconnect gradually, and only then report their engines and disks.
    if (kind === 'TASK_PAUSED' || kind === 'TASK_LEFT_RUNNING') return isSettling;
    if ((kind === 'NODE_COPIED' || kind === 'TWO_WRITERS') && isSettling) return true;
    if (kind === 'DISK_FULL' && disks.isUnobservable(hosts.find(subject.id))) return true;
    if (subject.kind === 'HOST') return isSettling && isHostUnknown(problem);
    const cluster = clusterId === null ? null : clusters.find(clusterId);
    if (!cluster || cluster.dissolvedAt) return false;
    if (kind === 'LOW_SPARE_CAPACITY' || kind === 'REPLICAS_ON_ONE_NODE')
      return cluster.readError !== null || !risks.hasResult(cluster.id);
    if (kind === 'ENGINE_FAULTS' && cluster.readError) return true;
    if (kind === 'ENGINES_INCOMPATIBLE')
      return (
        cluster.readError !== null ||
        state.networks(cluster.id) === null ||
        state.readAt(cluster.id).tasks === null
      );
    if (kind === 'PINS_NOT_HELD')
      return cluster.readError !== null || state.readAt(cluster.id).services === null;
    if (kind === 'NO_DATA_BACKUP')
      return cluster.readError !== null || state.readAt(cluster.id).tasks === null;
    if (kind === 'DATA_UNPROTECTED' && cluster.readError) return !protectsData(cluster);
    const wasRead = cluster.observedAt !== null && cluster.observedAt > startedAt;
    if (subject.kind === 'CLUSTER') return !wasRead && !cluster.readError;
    if (!wasRead || cluster.readError) return true;
    const needsTasks = subject.kind === 'SERVICE' || kind === 'REPLACEMENT_WITHOUT_DATA';
    return needsTasks && state.readAt(cluster.id).tasks === null;
  };

  return {
    collect,
    isUnobservable,
    /** Reports whether the latest change could be written to the audit log. */
    onAuditWrite: (succeeded: boolean): void => {
      auditUnavailableSince = succeeded ? null : (auditUnavailableSince ?? clock.now());
      wake();
    },
    isAuditUnavailable: (): boolean => auditUnavailableSince !== null,
    stop: unsubscribe,
  };
};
