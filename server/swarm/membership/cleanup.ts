// Finds leftovers in a cluster by host identity: nodes without a host, and hosts whose node is no longer
// listed.

import { quoteForShell } from '../../../shared/shell-quote.ts';
import { type Host, isEarlierNode, isRetiredAndOffline } from '../../hosts/host.ts';
import { toHostReference } from '../../hosts/host-reference.ts';
import type { Hosts } from '../../hosts/registry.ts';
import type { Cluster, ObservedNode } from '../clusters/cluster.ts';
import { findLeftNodeIds, getMembership } from '../clusters/observe/host-membership.ts';
import type { Clusters } from '../clusters/registry.ts';
import { findHostOfNode } from '../nodes/node-host.ts';

/**
 * - NODE_SUPERSEDED: its host has joined again as a different node.
 * - NODE_LEFT: its host has left the swarm.
 * - NODE_DOWN: it has been Down for a long time.
 * - HOST_ORPHANED: the engine considers itself a member, but the cluster does not list it.
 */
export const cleanupKinds = ['NODE_SUPERSEDED', 'NODE_LEFT', 'NODE_DOWN', 'HOST_ORPHANED'] as const;

export type CleanupAdvice = {
  kind: (typeof cleanupKinds)[number];
  nodeId: string | null;
  hostId: string | null;
  since: Date | null;
  advice: string;
  /** The mutation that cleans it up, or null if none is safe now. */
  mutation: 'decommissionNodes' | 'leaveSwarm' | null;
};

/**
 * Returns when the node went Down. Falls back to `updatedAt` for nodes that were stored before `downSince`
 * existed.
 */
const getDownSinceDate = ({ status, downSince, updatedAt }: ObservedNode): Date | null =>
  status.state === 'DOWN' ? new Date(downSince ?? updatedAt) : null;

/** Whether the host has joined again as a different node, so that the old node cannot come back. */
const hasRejoined = (host: Host, nodeId: string, clusters: Clusters): boolean => {
  const currentNodeId = host.report?.swarm?.nodeId ?? null;
  return currentNodeId !== null && currentNodeId !== nodeId && clusters.findByNode(currentNodeId) !== null;
};

/**
 * Whether no engine runs as this node any more, because its host has left the swarm or is a different node
 * now.
 */
export const hasLeft = (
  { clusters, hosts }: { clusters: Clusters; hosts: Hosts },
  nodeId: string,
): boolean => {
  const hostId = clusters.findByNode(nodeId)?.nodes.get(nodeId)?.hostId ?? null;
  const host = hostId === null ? null : hosts.find(hostId);
  return (
    findLeftNodeIds(hosts).has(nodeId) ||
    (host !== null &&
      (hasRejoined(host, nodeId, clusters) || (!hosts.findByMember(nodeId) && isEarlierNode(host, nodeId))))
  );
};

const adviseOnNode = (
  { clusters, hosts }: { clusters: Clusters; hosts: Hosts },
  node: ObservedNode,
  isDownLong: boolean,
): Omit<CleanupAdvice, 'since' | 'nodeId'> | null => {
  const host = findHostOfNode(hosts, node);
  const managerNote =
    node.role === 'MANAGER' || node.managerStatus
      ? ' It still counts as a manager; decommissioning demotes it first.'
      : '';
  const hostId = host?.id ?? null;
  const remove = { hostId, mutation: 'decommissionNodes' as const };
  if (host && hasRejoined(host, node.id, clusters))
    return {
      kind: 'NODE_SUPERSEDED',
      ...remove,
      advice: `node ${node.id} is safe to remove: its host ${host.name} has joined again as node ${host.report?.swarm?.nodeId}.${managerNote}`,
    };
  if (findLeftNodeIds(hosts).has(node.id))
    return {
      kind: 'NODE_LEFT',
      ...remove,
      advice: `node ${node.id} is safe to remove: its host ${host?.name ?? ''} has left the swarm.${managerNote}`,
    };
  if (!isDownLong) return null;
  if (host?.status === 'CONNECTED' && host.report?.swarm?.nodeId === node.id)
    return {
      kind: 'NODE_DOWN',
      hostId,
      mutation: null,
      advice: `node ${node.id} is in use: the engine of host ${host.name} and its containers run, but the managers cannot reach it. Check the network between them (port 2377). To remove it for good, run: skep decommission ${quoteForShell(node.id)}`,
    };
  return {
    kind: 'NODE_DOWN',
    ...remove,
    advice: `node ${node.id} is safe to remove if its machine (${node.hostname}) does not come back: no engine answers as this node.${managerNote}`,
  };
};

/**
 * Lists all leftovers as of the last read, sorted by kind (nodes that cannot come back first), then by age.
 */
export const getCleanupAdvice = (
  deps: { clusters: Clusters; hosts: Hosts },
  cluster: Cluster,
  downForSeconds: number,
  now: Date,
): CleanupAdvice[] => {
  const nodes = [...cluster.nodes.values()].flatMap((node): CleanupAdvice[] => {
    const since = getDownSinceDate(node);
    if (since === null) return [];
    const isDownLong = now.getTime() - since.getTime() >= downForSeconds * 1_000;
    const advice = adviseOnNode(deps, node, isDownLong);
    return advice ? [{ ...advice, nodeId: node.id, since }] : [];
  });
  const orphans = deps.hosts
    .list()
    .filter(
      (host) =>
        host.revokedAt === null &&
        !isRetiredAndOffline(host) &&
        host.membership?.clusterId === cluster.id &&
        getMembership(host, deps.clusters) === 'ORPHANED',
    )
    .map(
      (host): CleanupAdvice => ({
        kind: 'HOST_ORPHANED',
        nodeId: null,
        hostId: host.id,
        since: null,
        advice: `host ${host.name} thinks it is node ${host.membership?.nodeId}, which the cluster no longer lists. Run: skep swarm leave --force --host ${quoteForShell(toHostReference(host, deps.hosts.list()))}, then let it join again`,
        mutation: 'leaveSwarm',
      }),
    );
  const all = [...nodes, ...orphans].sort(
    (a, b) =>
      cleanupKinds.indexOf(a.kind) - cleanupKinds.indexOf(b.kind) ||
      (a.since?.getTime() ?? 0) - (b.since?.getTime() ?? 0),
  );
  // The cached state may be stale, so no cleanup that is based on it is safe.
  return cluster.readError
    ? all.map((advice) => ({
        ...advice,
        advice: `${cluster.name} cannot be read now, so this may be out of date: ${advice.advice}`,
        mutation: null,
      }))
    : all;
};
