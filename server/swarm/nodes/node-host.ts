// Finds the host of a node, also if the host is no longer that node.
import type { Host } from '../../hosts/host.ts';
import type { Hosts } from '../../hosts/registry.ts';
import type { ObservedNode } from '../clusters/cluster.ts';

export type HostLookup = Pick<Hosts, 'find' | 'findByMember' | 'listByPastNode'>;

/** If the node was matched to a host that is now forgotten, any other host with a membership in it was a copy. */
export const findHostOfNode = (
  hosts: HostLookup,
  { id, hostId }: Pick<ObservedNode, 'id' | 'hostId'>,
): Host | null =>
  hosts.findByMember(id) ?? (hostId === null ? (hosts.listByPastNode(id)[0] ?? null) : hosts.find(hostId));
