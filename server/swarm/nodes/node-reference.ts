// Names a node in a suggested command.
import { groupBy } from '../../../shared/group-by.ts';
import { isUsableNodeName } from '../../../shared/node-name.ts';
import { isSameMachine } from '../../../shared/similar-names.ts';
import type { Hosts } from '../../hosts/registry.ts';
import type { ClusterDeps } from '../clusters/deps.ts';
import type { NodeObservation } from '../clusters/observe/observation.ts';

type NamedNode = Pick<NodeObservation, 'id' | 'hostname'>;
export type NamedNodes = readonly NamedNode[] | ReadonlyMap<string, NamedNode>;
export type HostNames = Pick<Hosts, 'findByName'>;

/** A drain or a search for problems can name thousands of the same nodes. */
const hostnameIndexes = new WeakMap<NamedNodes, ReadonlyMap<string, readonly NamedNode[]>>();

const toShortName = (hostname: string): string => hostname.toLowerCase().replace(/\..*/s, '');

/**
 * Returns the node's hostname, or its id if the hostname could select another node or none. Removals ignore case and
 * domain (reference.ts), so hostnames that differ only in those count as equal.
 * @param hosts for a command that also takes the name of a host, such as a pin, where that name comes first.
 */
export const toNodeReference = (
  { id, hostname }: NamedNode,
  nodes: NamedNodes,
  hosts?: HostNames,
): string => {
  const index =
    hostnameIndexes.get(nodes) ?? groupBy([...nodes.values()], (node) => toShortName(node.hostname));
  hostnameIndexes.set(nodes, index);
  const namesakes = index.get(toShortName(hostname)) ?? [];
  const isShared = namesakes.some((other) => other.id !== id && isSameMachine(other.hostname, hostname));
  const hostNodeId = hosts?.findByName(hostname)?.membership?.nodeId ?? id;
  const namesOtherHost = hostNodeId !== id && [...nodes.values()].some((other) => other.id === hostNodeId);
  return isUsableNodeName(hostname) && !isShared && !namesOtherHost ? hostname : id;
};

/** Like `toNodeReference`, for any command and for a caller that does not have the other nodes. */
export const findNodeReference = (
  { clusters, hosts }: Pick<ClusterDeps, 'clusters'> & { hosts: HostNames },
  node: NamedNode,
): string => toNodeReference(node, clusters.findByNode(node.id)?.nodes ?? [], hosts);
