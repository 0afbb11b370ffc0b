// Names a node in a suggested command.
import type { NodeObservation } from '../clusters/observe/observation.ts';

type NamedNode = Pick<NodeObservation, 'id' | 'hostname'>;

/** Returns the node's hostname, or its id if another node has that hostname too. */
export const toNodeReference = ({ id, hostname }: NamedNode, nodes: Iterable<NamedNode>): string =>
  [...nodes].some((other) => other.id !== id && other.hostname === hostname) ? id : hostname;
