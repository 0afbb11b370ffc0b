// Matches hosts to nodes by NodeID alone. The match is stored with the host, so that it is still known after
// the host drops out.
import { getHostNodeId, type Host, hasLeftNode } from '../../../hosts/host.ts';
import type { Hosts } from '../../../hosts/registry.ts';
import type { Cluster } from '../cluster.ts';
import type { ClusterDeps } from '../deps.ts';
import type { Clusters } from '../registry.ts';

/**
 * - NONE: the host is in no swarm.
 * - MEMBER: its cluster lists its node.
 * - ORPHANED: its engine considers itself a member, but its cluster does not list it.
 * - UNKNOWN: no manager of its cluster has responded, or Skep does not know its cluster.
 */
export const memberships = ['NONE', 'MEMBER', 'ORPHANED', 'UNKNOWN'] as const;
export type Membership = (typeof memberships)[number];

export const getMembership = (host: Host, clusters: Clusters): Membership => {
  const swarm = host.report?.swarm;
  if (!swarm || swarm.localState === 'LOCKED') return 'UNKNOWN';
  if (swarm.localState === 'INACTIVE') return 'NONE';
  if (!swarm.nodeId) return 'UNKNOWN';
  if (clusters.findByNode(swarm.nodeId)) return 'MEMBER';
  const cluster = host.membership && clusters.find(host.membership.clusterId);
  const isRead =
    cluster && (cluster.dissolvedAt !== null || (cluster.readError === null && cluster.observedAt !== null));
  return isRead && host.membership?.nodeId === swarm.nodeId ? 'ORPHANED' : 'UNKNOWN';
};

/**
 * Returns the ids of nodes whose hosts report that they have left. The managers notice only 10 to 15 seconds
 * later, from missed heartbeats.
 */
export const findLeftNodeIds = (hosts: Pick<Hosts, 'list'>): ReadonlySet<string> => {
  const left = new Set<string>();
  for (const { membership, report } of hosts.list())
    if (membership && report?.swarm && hasLeftNode(report.swarm, membership.nodeId))
      left.add(membership.nodeId);
  // After the copy of a machine has left, the original still runs the node.
  for (const host of hosts.list()) if (host.revokedAt === null) left.delete(getHostNodeId(host) ?? '');
  return left;
};

/** Keeps each host's stored membership in sync with the clusters and the host's reports. */
export const trackMemberships = ({
  hosts,
  clusters,
  log,
}: Pick<ClusterDeps, 'hosts' | 'clusters' | 'log'>): void => {
  const store = (host: Host, membership: Host['membership']): void => {
    const [newest] = host.memberships;
    if (
      membership &&
      newest?.nodeId === membership.nodeId &&
      newest.clusterId === membership.clusterId &&
      !newest.leftAt
    )
      return;
    hosts
      .change(host.id, { membership })
      .catch((error: unknown) => log.warn({ err: error, host: host.id }, 'a membership was not stored'));
  };
  const updateMembership = (host: Host): void => {
    const swarm = host.report?.swarm;
    if (!swarm) return;
    const cluster = swarm.nodeId ? clusters.findByNode(swarm.nodeId) : null;
    if (cluster && swarm.nodeId) store(host, { nodeId: swarm.nodeId, clusterId: cluster.id });
    else if (host.membership && hasLeftNode(swarm, host.membership.nodeId)) {
      // A copy that has left must not be taken for the last host of the node that its original runs.
      const isRunElsewhere = hosts.findByNode(host.membership.nodeId)?.status === 'CONNECTED';
      if (isRunElsewhere) store(host, null);
    }
  };
  hosts.onChange(updateMembership);
  const processed = new WeakSet<Cluster['nodes']>();
  clusters.onChange(({ nodes }) => {
    if (processed.has(nodes)) return;
    processed.add(nodes);
    for (const host of hosts.list()) updateMembership(host);
  });
};
