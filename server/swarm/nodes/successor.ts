// Recognizes the node that a host leaves behind when it joins its cluster again.
import type { Cluster, ObservedNode } from '../clusters/cluster.ts';

/** Finds the Ready node under which the host of a Down node has joined again. */
export const findSuccessor = (cluster: Cluster, nodeId: string): ObservedNode | undefined => {
  const node = cluster.nodes.get(nodeId);
  if (node?.status.state !== 'DOWN' || node.hostId === null) return undefined;
  return [...cluster.nodes.values()].find(
    ({ hostId, status }) => hostId === node.hostId && status.state === 'READY',
  );
};
