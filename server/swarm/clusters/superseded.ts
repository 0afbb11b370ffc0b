// Tells the old node of a machine from its current one. Both have the same name, so sentences must say which is meant.
import type { Cluster, ObservedNode } from './cluster.ts';

const isOfSameMachine = (node: ObservedNode, other: ObservedNode): boolean => {
  // A node has no host without an agent, or before its agent has reported it.
  const hasHosts = node.hostId !== null && other.hostId !== null;
  if (hasHosts && node.hostId === other.hostId) return true;
  // A machine that was installed again is another host.
  if (hasHosts && node.status.state === 'READY') return false;
  return (
    node.hostname !== '' && node.hostname === other.hostname && node.status.address === other.status.address
  );
};

/**
 * Whether the machine has joined the cluster again as another node, which is still listed.
 * @param at ignores the nodes that joined after this time.
 */
export const isSuperseded = (node: ObservedNode, nodes: Cluster['nodes'], at?: Date): boolean => {
  for (const other of nodes.values()) {
    if (other.id === node.id || !isOfSameMachine(node, other)) continue;
    const joinedMs = Date.parse(other.joinedAt);
    if (joinedMs > Date.parse(node.joinedAt) && joinedMs <= (at?.getTime() ?? joinedMs)) return true;
  }
  return false;
};
