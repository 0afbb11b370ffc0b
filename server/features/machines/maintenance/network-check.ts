// Tests the overlay network around one node of a maintenance. The results are compared with those before its drain, so
// that a fault which was already there holds nothing up.

import { formatSortedNames } from '../../../../shared/format-names.ts';
import { formatDirections } from '../../../hosts/format-directions.ts';
import {
  type CheckedDataPath,
  canTestDataPath,
  disprovesFault,
  listMismatchedPaths,
} from '../../../hosts/preflight/check-data-paths.ts';
import { formatOverlayPorts } from '../../../hosts/preflight/pairs.ts';
import { explainMismatches } from '../../../hosts/preflight/source-address-findings.ts';
import type { Run } from '../../../operations/action.ts';
import { catchFailure, Failure } from '../../../platform/failure.ts';
import { requireCluster } from '../../../swarm/clusters/find.ts';
import { readOverlayMtu } from '../../../swarm/networks/mtu.ts';
import { listAttachedNetworks } from '../../../swarm/overlay/attachments.ts';
import { isGossipPortOpen } from '../../../swarm/overlay/gossip-port.ts';
import {
  canReadOverlayState,
  hasNodeAddress,
  listOverlayMembers,
  type OverlayMember,
  toDataPathLink,
  toDataPathMember,
} from '../../../swarm/overlay/members.ts';
import { readMissingTasks } from '../../../swarm/overlay/missing-tasks.ts';
import type { MaintenanceDeps } from './deps.ts';

/**
 * One thing that works or does not. `key` names it across a restart of the server. `isWorking` is null if the test
 * was inconclusive.
 */
export type NetworkResult = {
  kind: 'gossip' | 'gossipPort' | 'source' | 'port' | 'mtu' | 'tasks';
  key: string;
  isWorking: boolean | null;
  from: string;
  to: string;
  detail: string;
};

export type NetworkScope = { clusterId: string; nodeId: string; peerIds: readonly string[] };

const readTimeoutMs = 5_000;

const listEnds = (deps: MaintenanceDeps, { clusterId, nodeId, peerIds }: NetworkScope) => {
  const cluster = requireCluster(deps.clusters, clusterId);
  const members = listOverlayMembers(cluster, deps.hosts);
  return {
    cluster,
    own: members.find(({ node }) => node.id === nodeId),
    peers: members.filter(({ node }) => peerIds.includes(node.id)),
  };
};

const toResult = (
  kind: NetworkResult['kind'],
  from: OverlayMember,
  to: OverlayMember,
  isWorking: boolean | null,
  detail = '',
): NetworkResult => ({
  kind,
  key: `${kind} ${from.node.id} ${to.node.id}`,
  isWorking,
  from: from.host.name,
  to: to.host.name,
  detail,
});

/** Tests whether the node and each peer list each other as gossip peers. */
export const testGossip = async (deps: MaintenanceDeps, scope: NetworkScope): Promise<NetworkResult[]> => {
  const { own, peers } = listEnds(deps, scope);
  if (!own) return [];
  const testView = async (
    viewer: OverlayMember,
    others: readonly OverlayMember[],
  ): Promise<NetworkResult[]> => {
    if (!canReadOverlayState(viewer.host)) return [];
    const body = { kind: 'ReadOverlayState', networks: [] as string[] } as const;
    const response = await deps.commands.read(viewer.host.id, body, readTimeoutMs).catch(catchFailure);
    return others.map((other) => {
      const address = other.host.report?.swarm?.nodeAddress ?? '';
      return toResult(
        'gossip',
        viewer,
        other,
        response instanceof Failure ? null : response.peers.includes(address),
      );
    });
  };
  return (await Promise.all([testView(own, peers), ...peers.map((peer) => testView(peer, [own]))])).flat();
};

const toPathResults = (link: CheckedDataPath, from: OverlayMember, to: OverlayMember): NetworkResult[] => {
  const { result } = link;
  const reason = result.state === 'INCONCLUSIVE' ? result.reason : '';
  const isOpen = disprovesFault(link, 'BLOCKED') || (result.state === 'BLOCKED' ? false : null);
  const isWide = disprovesFault(link, 'MTU_LOW') || (result.state === 'MTU_LOW' ? false : null);
  const [mismatch] = explainMismatches(listMismatchedPaths([link]));
  const isSourceRight = disprovesFault(link, 'WRONG_SOURCE') || (mismatch ? false : null);
  const sourceDetail = mismatch?.description ?? 'the source address is unknown';
  return [
    toResult('source', from, to, isSourceRight, sourceDetail),
    toResult('port', from, to, isOpen, reason),
    toResult('mtu', from, to, isWide, reason),
  ];
};

/** Tests both directions between the node and each peer, with full-size packets and on 7946/tcp. */
export const testDataPaths = async (
  deps: MaintenanceDeps,
  run: Run,
  scope: NetworkScope,
): Promise<NetworkResult[]> => {
  const { cluster, own, peers } = listEnds(deps, scope);
  const toEnd = (member: OverlayMember | undefined) => {
    if (!member || !hasNodeAddress(member.host) || !canTestDataPath(member.host)) return [];
    const { address } = deps.dataPaths.addresses.getKnown(member.host);
    // Only a path that worked before counts, so its address is no guess.
    return address === null ? [] : [{ member, end: toDataPathMember(member.host, address, false) }];
  };
  const pairs = toEnd(own).flatMap((a) =>
    peers.flatMap(toEnd).flatMap(
      (b) =>
        [
          [a, b],
          [b, a],
        ] as const,
    ),
  );
  if (pairs.length === 0) return [];
  const requiredMtu = await readOverlayMtu(deps, cluster.id);
  const links = pairs.map(([from, to]) => toDataPathLink(cluster, from.end, to.end, requiredMtu));
  const [checked, gossipPorts] = await Promise.all([
    deps.dataPaths.measure(links, run),
    Promise.all(links.map((link) => isGossipPortOpen(deps.commands, link))),
  ]);
  return pairs.flatMap(([from, to], index) => {
    const link = checked[index];
    const gossipPort = toResult(
      'gossipPort',
      from.member,
      to.member,
      gossipPorts[index] ?? null,
      'an agent did not respond',
    );
    return link ? [...toPathResults(link, from.member, to.member), gossipPort] : [];
  });
};

/**
 * Lists the nodes whose tasks the engines of the node and its peers do not know. There is no result for what works.
 * @param viewerIds limits the engines that are asked.
 */
export const listUnknownTasks = async (
  deps: MaintenanceDeps,
  scope: NetworkScope,
  viewerIds: ReadonlySet<string> | null,
): Promise<(NetworkResult & { viewerId: string })[]> => {
  const { cluster, own, peers } = listEnds(deps, scope);
  const attached = listAttachedNetworks(deps.state, cluster.id) ?? [];
  const viewers = [...(own ? [own] : []), ...peers].filter(
    ({ node, host }) => canReadOverlayState(host) && (viewerIds?.has(node.id) ?? true),
  );
  const testView = async (viewer: OverlayMember) => {
    const base = { kind: 'tasks' as const, viewerId: viewer.node.id, from: viewer.host.name };
    const tasks = await readMissingTasks(deps, cluster, attached, viewer);
    if (tasks === null)
      return [
        {
          ...base,
          key: `tasks ${viewer.node.id}`,
          isWorking: null,
          to: 'other nodes',
          detail: 'its engine does not respond',
        },
      ];
    return tasks.map(({ nodeId, serviceId }) => ({
      ...base,
      key: `tasks ${viewer.node.id} ${nodeId}`,
      isWorking: false,
      to: cluster.nodes.get(nodeId ?? '')?.hostname ?? '',
      detail: deps.state.service(cluster.id, serviceId ?? '')?.name ?? '',
    }));
  };
  return (await Promise.all(viewers.map(testView))).flat();
};

/** Says what does not work and what to do about it, for the most basic kind of fault among the results. */
export const explainResults = (
  deps: MaintenanceDeps,
  clusterId: string,
  results: readonly NetworkResult[],
): string => {
  const port = requireCluster(deps.clusters, clusterId).swarm?.dataPathPort;
  const ofKind = (kind: NetworkResult['kind']): NetworkResult[] =>
    results.filter((result) => result.kind === kind);
  const formatAll = (field: 'from' | 'to' | 'detail'): string =>
    formatSortedNames(results.map((result) => result[field]));
  const ports = `every node must reach every other on ${formatOverlayPorts(port)}`;
  const [wrongSource] = ofKind('source');
  if (wrongSource) return wrongSource.detail;
  if (ofKind('port').length > 0)
    return `the traffic of overlay networks is blocked ${formatDirections(ofKind('port'))}; ${ports}`;
  if (ofKind('gossipPort').length > 0)
    return `7946/tcp is blocked ${formatDirections(ofKind('gossipPort'))}; ${ports}`;
  if (ofKind('gossip').length > 0)
    return `gossip does not work yet ${formatDirections(ofKind('gossip'))}, which can take a minute; ${ports}`;
  if (ofKind('mtu').length > 0)
    return `large packets of overlay networks are lost ${formatDirections(ofKind('mtu'))}; restore the MTU of that path`;
  return `Docker on ${formatAll('from')} has not learned of the tasks of ${formatAll('detail')} on ${formatAll('to')} yet; if that stays so for over two minutes, restart Docker on ${formatAll('from')}`;
};
