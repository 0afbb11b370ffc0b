// Lists the memberships of a host, each with the settings of its node.
import type { Host, HostMembership } from '../../hosts/host.ts';
import { parseJoinedAt } from '../clusters/changes/removed-nodes.ts';
import type { ObservedNode } from '../clusters/cluster.ts';
import type { Clusters } from '../clusters/registry.ts';

/** Whether the host had the node only as the copy of another machine, also if that is Down by now. */
export const wasCopyOfNode = (host: Host, node: ObservedNode | undefined): boolean => {
  if (!node || (node.hostId ?? host.id) === host.id) return false;
  // A host loses its membership when it leaves a node that another host still runs.
  return node.status.state !== 'DOWN' || host.membership?.nodeId !== node.id;
};

/** Returns the newest membership that has settings, if any has. A former copy has none for a node that was removed. */
export const findLatestWithSettings = (memberships: readonly HostMembership[]): HostMembership | undefined =>
  memberships.find(({ settings }) => settings) ?? memberships[0];

/** Newest first. The settings come from the node as long as its cluster lists it. */
export const listMemberships = (clusters: Pick<Clusters, 'find'>, host: Host): HostMembership[] =>
  host.memberships.map((membership) => {
    const node = clusters.find(membership.clusterId)?.nodes.get(membership.nodeId);
    if (!node) return membership;
    // The node's time is that of the original, and Skep does not know when the machine was copied.
    const isCopy = (node.hostId ?? host.id) !== host.id;
    return { ...membership, joinedAt: isCopy ? null : parseJoinedAt(node.joinedAt), settings: node };
  });
