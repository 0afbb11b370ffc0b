// Stores one kind of fault with the nodes of a cluster.
import type { Cluster, ObservedNode } from '../cluster.ts';
import type { Clusters } from '../registry.ts';
import type { NodeFaults } from './node-faults.ts';

/**
 * Writes nothing if the nodes already have these faults.
 * @param faults by node id. Null ends a node's fault, and a node that is not listed keeps its own.
 */
export const storeNodeFaults = async <Kind extends keyof NodeFaults>(
  clusters: Pick<Clusters, 'find' | 'change'>,
  clusterId: string,
  kind: Kind,
  faults: ReadonlyMap<string, NonNullable<NodeFaults[Kind]> | null>,
): Promise<void> => {
  const listChangedNodes = ({ nodes }: Cluster): ObservedNode[] =>
    [...faults].flatMap(([id, fault]) => {
      const node = nodes.get(id);
      if (!node || JSON.stringify(node.faults?.[kind] ?? null) === JSON.stringify(fault)) return [];
      const { [kind]: _, ...others } = node.faults ?? {};
      return [{ ...node, faults: fault ? { ...others, [kind]: fault } : others }];
    });
  const cluster = clusters.find(clusterId);
  if (!cluster || listChangedNodes(cluster).length === 0) return;
  await clusters.change(clusterId, (current) => {
    const nodes = new Map(current.nodes);
    for (const node of listChangedNodes(current)) nodes.set(node.id, node);
    return { nodes };
  });
};
