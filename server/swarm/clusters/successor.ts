// Recognizes the node that a host leaves behind when it joins its cluster again.
import { getHostNodeId } from '../../hosts/host.ts';
import type { Hosts } from '../../hosts/registry.ts';
import type { Cluster, ObservedNode } from './cluster.ts';

/** Finds the Ready node under which the host of a Down node has joined again. */
export const findSuccessor = (
  hosts: Pick<Hosts, 'find'>,
  { nodes }: Cluster,
  nodeId: string,
): ObservedNode | undefined => {
  const node = nodes.get(nodeId);
  const host = node?.status.state === 'DOWN' && node.hostId !== null && hosts.find(node.hostId);
  if (!host) return undefined;
  const current = nodes.get(getHostNodeId(host) ?? '');
  return current?.hostId === host.id && current.status.state === 'READY' ? current : undefined;
};
