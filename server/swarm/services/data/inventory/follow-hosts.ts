// Keeps the records of the inventory with their hosts when nodes, clusters and services end.
import { listCopies } from '../../../../hosts/copies.ts';
import { getHostClusterId, getHostNodeId } from '../../../../hosts/host.ts';
import type { Hosts } from '../../../../hosts/registry.ts';
import { mapInSlices } from '../../../../platform/time-slices.ts';
import type { Clusters } from '../../../clusters/registry.ts';
import type { SwarmState } from '../../state.ts';
import type { Inventory } from './inventory.ts';
import type { DataRecord } from './record.ts';

type Deps = { hosts: Hosts; clusters: Clusters; state: SwarmState; inventory: Inventory };

/** The limit of records without a service on one node. The oldest are dropped. */
export const maxUnusedRecords = 1_000;

/** A service counts as existing until its cluster has been read. */
export const hasService = (state: SwarmState, { clusterId, serviceId }: DataRecord): boolean =>
  serviceId !== null && (state.readAt(clusterId).services === null || state.hasService(clusterId, serviceId));

/**
 * Whether a read of the node may reach another machine than the one with its recorded data. A copy answers alone while
 * the agent of its original is away, and what it lacks is not gone.
 */
export const mayReachCopy = (
  { hosts, inventory }: Pick<Deps, 'hosts' | 'inventory'>,
  nodeId: string,
): boolean => {
  const readerId = hosts.findByNode(nodeId)?.id;
  const others = hosts.listByNode(nodeId).filter(({ id, revokedAt }) => id !== readerId && !revokedAt);
  return others.some(
    ({ id, status }) =>
      status === 'CONNECTED' || inventory.listOnNode(nodeId).some(({ hostId }) => hostId === id),
  );
};

/** Returns null if Skep knows neither the record's machine nor its service any longer. */
const followHost = ({ hosts, clusters, state }: Deps, record: DataRecord): DataRecord | null => {
  const known = hosts.find(record.hostId ?? '');
  // The host may have joined again before its record was matched to it. After that, another past host is a copy.
  const pastHosts = record.hostId === null ? hosts.listByPastNode(record.nodeId) : [];
  const host =
    known?.revokedAt === null
      ? known
      : (hosts.findByMember(record.nodeId) ?? pastHosts.find(({ revokedAt }) => !revokedAt));
  const cluster = clusters.find(record.clusterId);
  const isInUse = cluster != null && !cluster.dissolvedAt && hasService(state, record);
  const updated = { ...record, move: isInUse ? record.move : null };
  const isNeeded = isInUse && record.role !== 'STALE';
  if (host?.revokedAt !== null) return isNeeded || cluster?.nodes.has(record.nodeId) ? updated : null;
  const joined = clusters.find(getHostClusterId(host) ?? '');
  const node = joined?.nodes.get(getHostNodeId(host) ?? '');
  // The problem of a service that runs without its data must not end because the host joins another cluster.
  const isStillMissed = updated.move !== null && joined?.id !== record.clusterId && !cluster?.readError;
  const isCopy =
    node !== undefined &&
    node.hostId !== null &&
    node.hostId !== host.id &&
    listCopies(hosts, node.id).length > 0;
  // After a restart of the server, a copy may reconnect before its original, on which a scan would miss the data.
  const mayBeCopy = node !== undefined && node.id !== record.nodeId && hosts.listByNode(node.id).length > 1;
  if (!joined || !node || isStillMissed || isCopy || mayBeCopy) return { ...updated, hostId: host.id };
  return { ...updated, hostId: host.id, clusterId: joined.id, nodeId: node.id, hostname: node.hostname };
};

export const followHosts = async (deps: Deps): Promise<void> => {
  const [saved, removed]: [DataRecord[], DataRecord[]] = [[], []];
  const unusedByNode = new Map<string, number>();
  const followedFields = ['hostId', 'clusterId', 'nodeId', 'hostname', 'move'] as const;
  await mapInSlices(deps.inventory.listAll().reverse(), (record) => {
    // Vanished volumes have a limit of their own, so that they displace no existing one.
    const key = record.vanished ? `vanished ${record.nodeId}` : record.nodeId;
    const unused = hasService(deps.state, record) ? 0 : (unusedByNode.get(key) ?? 0) + 1;
    if (unused > 0) unusedByNode.set(key, unused);
    const updated = unused > maxUnusedRecords ? null : followHost(deps, record);
    if (updated === null) removed.push(record);
    else if (followedFields.some((field) => updated[field] !== record[field])) saved.push(updated);
  });
  await deps.inventory.apply({ saved: saved.reverse(), removed });
};
