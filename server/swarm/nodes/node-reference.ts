// Names a node in a suggested command.
import { groupBy } from '../../../shared/group-by.ts';
import type { NodeObservation } from '../clusters/observe/observation.ts';

type NamedNode = Pick<NodeObservation, 'id' | 'hostname'>;
type Nodes = readonly NamedNode[] | ReadonlyMap<string, NamedNode>;

/** A drain or a search for problems can name thousands of the same nodes. */
const hostnameIndexes = new WeakMap<Nodes, ReadonlyMap<string, readonly NamedNode[]>>();

/** Returns the node's hostname, or its id if another node has that hostname too. */
export const toNodeReference = ({ id, hostname }: NamedNode, nodes: Nodes): string => {
  const index = hostnameIndexes.get(nodes) ?? groupBy([...nodes.values()], (node) => node.hostname);
  hostnameIndexes.set(nodes, index);
  return index.get(hostname)?.some((other) => other.id !== id) ? id : hostname;
};
