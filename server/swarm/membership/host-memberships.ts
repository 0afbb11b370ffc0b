// Lists the memberships of a host, each with the settings of its node.
import type { Host, HostMembership } from '../../hosts/host.ts';
import { parseJoinedAt } from '../clusters/changes/removed-nodes.ts';
import type { Clusters } from '../clusters/registry.ts';

/** Newest first. The settings come from the node as long as its cluster lists it. */
export const listMemberships = (clusters: Pick<Clusters, 'find'>, host: Host): HostMembership[] =>
  host.memberships.map((membership) => {
    const node = clusters.find(membership.clusterId)?.nodes.get(membership.nodeId);
    if (!node) return membership;
    // The node's time is that of the original, and Skep does not know when the machine was copied.
    const isCopy = (node.hostId ?? host.id) !== host.id;
    return { ...membership, joinedAt: isCopy ? null : parseJoinedAt(node.joinedAt), settings: node };
  });
