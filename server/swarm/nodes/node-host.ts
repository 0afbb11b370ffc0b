// Finds the host of a node, also if the host is no longer that node.
import type { Host } from '../../hosts/host.ts';
import type { Hosts } from '../../hosts/registry.ts';
import type { ObservedNode } from '../clusters/cluster.ts';

export type PastHostLookup = Pick<Hosts, 'find' | 'findByMember' | 'listByPastNode'>;

/**
 * Returns the host that is this node now, or else the host that the node was matched to. Past memberships decide only
 * for a node that was never matched. If its host was forgotten, another host with such a membership is a clone.
 */
export const findHostOfNode = (
  hosts: PastHostLookup,
  { id, hostId }: Pick<ObservedNode, 'id' | 'hostId'>,
): Host | null => {
  const member = hosts.findByMember(id);
  if (member) return member;
  return hostId === null ? (hosts.listByPastNode(id)[0] ?? null) : hosts.find(hostId);
};
