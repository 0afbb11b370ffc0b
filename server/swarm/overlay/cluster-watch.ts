// Watches the overlay network of one cluster, and stores the faults of its nodes.
import type { DataPathFault } from '../../hosts/preflight/data-path-faults.ts';
import type { Hosts } from '../../hosts/registry.ts';
import type { Cluster } from '../clusters/cluster.ts';
import { storeNodeFaults } from '../clusters/health/store-node-faults.ts';
import type { Clusters } from '../clusters/registry.ts';
import { createAddressFaultTracker } from './address-faults.ts';
import {
  type BrokenPath,
  findNetworkFault,
  groupGossipGaps,
  groupPaths,
  groupWrongSources,
  isPathUsed,
  type NetworkAssessment,
  type PathGroup,
} from './assess-network.ts';
import { listAttachedNetworks } from './attachments.ts';
import type { Path } from './blame.ts';
import { createGossipTracker, type GossipView } from './gossip.ts';
import { allowsRoutineProbes, listOverlayMembers } from './members.ts';
import type { MissingTaskDeps } from './missing-tasks.ts';
import { createEventDetector } from './network-events.ts';
import { createUsageTracker } from './path-usage.ts';
import type { FaultKind } from './probe-ledger.ts';
import { createProber, type ProberDeps } from './prober.ts';
import { createTableChecks } from './table-checks.ts';

export type ClusterWatchDeps = ProberDeps &
  MissingTaskDeps & { config: { networkProbes: 'on' | 'off' }; hosts: Hosts; clusters: Clusters };

/** The first probes and reads after a start of the server have ended by then. */
const settleMs = 30_000;

const causeByKind = {
  BLOCKED: 'DATA_PATH_BLOCKED',
  MTU_LOW: 'PATH_MTU_LOW',
  WRONG_SOURCE: 'SOURCE_ADDRESS_MISMATCH',
} as const;

export const createClusterWatch = (deps: ClusterWatchDeps) => {
  const { config, hosts, clusters, state, dataPathFaults, clock } = deps;
  const settledAtMs = clock.monotonicMs() + settleMs;
  const detectEvents = createEventDetector();
  const tables = createTableChecks(deps);
  let trackGossip = createGossipTracker(hosts);
  const trackAddresses = createAddressFaultTracker(hosts);
  let assessment: NetworkAssessment | null = null;

  const prober = createProber(deps, (fault) => {
    const paths = fault.kind === 'GOSSIP_BLOCKED' ? [] : (assessment?.[causeByKind[fault.kind]].paths ?? []);
    const path = paths.find(({ detail }) => detail.from === fault.from && detail.to === fault.to);
    return !path || isPathUsed(path);
  });

  const getNodeId = (hostId: string): string => hosts.find(hostId)?.membership?.nodeId ?? '';
  const getHostId = (nodeId: string): string => hosts.findByMember(nodeId)?.id ?? '';
  const toPath = ({ from, to }: DataPathFault): Path => ({ from: getNodeId(from), to: getNodeId(to) });
  const trackUsage = createUsageTracker({
    request: ({ from, to }) => prober.requestRetest(getHostId(from), getHostId(to)),
    isPending: ({ from, to }, sinceMs) => prober.isRetestPending(getHostId(from), getHostId(to), sinceMs),
  });

  /** Only a fault that is tested again may impair a node, because nothing else would end it. */
  const isRetested = ({ from, to, isGuessed }: DataPathFault): boolean =>
    config.networkProbes === 'on' &&
    !isGuessed &&
    [from, to].map(hosts.find).every((host) => host !== null && allowsRoutineProbes(host));

  const addBlockedPorts = ({ id }: Cluster, view: GossipView): GossipView => {
    const blocked = dataPathFaults
      .list(id)
      .filter((fault) => fault.kind === 'GOSSIP_BLOCKED' && isRetested(fault));
    if (blocked.length === 0) return view;
    const gaps = blocked.map(({ from, to, foundAt }) => ({
      from: getNodeId(from),
      to: getNodeId(to),
      sinceMs: Date.parse(foundAt),
      isLasting: true,
      isPortBlocked: true,
    }));
    return {
      gaps: [...gaps, ...view.gaps],
      areConnected: (a, b) =>
        view.areConnected(a, b) && prober.areConnected(getHostId(a), getHostId(b), 'GOSSIP_BLOCKED'),
    };
  };

  const assess = (cluster: Cluster, gossip: GossipView): NetworkAssessment => {
    const nowMs = clock.now().getTime();
    const listNetworks = trackUsage(
      () => listAttachedNetworks(state, cluster.id),
      prober.listSuspects().map(toPath),
      nowMs,
    );
    const listPaths = (kind: FaultKind): BrokenPath<DataPathFault>[] =>
      dataPathFaults.list(cluster.id).flatMap((fault) => {
        const path = toPath(fault);
        return fault.kind === kind
          ? { ...path, sinceMs: Date.parse(fault.foundAt), networks: listNetworks(path), detail: fault }
          : [];
      });
    const groupFaults = (kind: 'BLOCKED' | 'MTU_LOW'): PathGroup<DataPathFault> => {
      const areConnected = (a: string, b: string): boolean =>
        prober.areConnected(getHostId(a), getHostId(b), kind);
      return groupPaths(cluster, causeByKind[kind], listPaths(kind), {
        isEvidence: isRetested,
        areConnected,
      });
    };
    return {
      DATA_PATH_BLOCKED: groupFaults('BLOCKED'),
      GOSSIP_BROKEN: groupGossipGaps(
        cluster,
        addBlockedPorts(cluster, gossip),
        tables.listGaps(),
        listNetworks,
        nowMs,
      ),
      PATH_MTU_LOW: groupFaults('MTU_LOW'),
      SOURCE_ADDRESS_MISMATCH: groupWrongSources(cluster, listPaths('WRONG_SOURCE'), isRetested, nowMs),
    };
  };

  /** The paths of a node that is down are tested when it returns. Those of a blamed node must then pass first. */
  const dropFaultsOfDownNodes = ({ id, nodes }: Cluster): Promise<void> =>
    dataPathFaults.update(
      ({ clusterId, from, to }) =>
        clusterId === id &&
        config.networkProbes === 'on' &&
        [from, to].some((hostId) => {
          const node = nodes.get(getNodeId(hostId));
          return node?.faults?.address || (node?.status.state === 'DOWN' && !node.faults?.network);
        }),
      [],
    );

  /** Returns the cluster with the new faults, and its gossip. */
  const updateAddressFaults = async (before: Cluster): Promise<{ cluster: Cluster; gossip: GossipView }> => {
    const nowMs = clock.now().getTime();
    const gossip = trackGossip(before, nowMs);
    const faults = trackAddresses(before, gossip, nowMs);
    await storeNodeFaults(clusters, before.id, 'address', faults);
    const cluster = clusters.find(before.id) ?? before;
    if (![...faults.values()].includes(null)) return { cluster, gossip };
    // The gaps of a repaired node have lasted, but its engine needs time to rejoin gossip.
    trackGossip = createGossipTracker(hosts);
    return { cluster, gossip: trackGossip(cluster, nowMs) };
  };

  return {
    /** Null while the cluster cannot be read, and shortly after the start. */
    getAssessment: (): NetworkAssessment | null => assessment,
    probe: async (cluster: Cluster, signal: AbortSignal): Promise<void> => {
      const members = listOverlayMembers(cluster, hosts);
      const events = detectEvents(members);
      for (const member of [...events.started, ...events.withChangedGossip])
        tables.request(member, clock.now().getTime());
      await tables.runDue(cluster, members, clock.now().getTime());
      await prober.run(cluster, members, events, signal);
    },
    update: async (cluster: Cluster): Promise<void> => {
      const isSettling = clock.monotonicMs() < settledAtMs;
      const isWaitingForTasks =
        isSettling && (state.readAt(cluster.id).tasks === null || state.networks(cluster.id) === null);
      if (cluster.readError || isWaitingForTasks) {
        // Gaps are timed anew after a period in which they could not be observed.
        trackGossip = createGossipTracker(hosts);
        assessment = null;
        return;
      }
      const updated = await updateAddressFaults(cluster);
      const current = assess(updated.cluster, updated.gossip);
      assessment = current;
      const changes = [...cluster.nodes.values()].flatMap(({ id, status, faults }) => {
        const [stored, fault] = [faults?.network, findNetworkFault(current, id)];
        const isUnknown = status.state !== 'READY' || (isSettling && stored?.cause === 'GOSSIP_BROKEN');
        return isUnknown || stored?.cause === fault?.cause ? [] : [[id, fault] as const];
      });
      await storeNodeFaults(clusters, cluster.id, 'network', new Map(changes));
      await dropFaultsOfDownNodes(cluster);
    },
  };
};
