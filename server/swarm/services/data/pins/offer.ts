// Decides whether a hint may offer a pin, which `pinService` must then accept.
import { followsPin } from '../../../../../shared/service-pins.ts';
import type { Cluster } from '../../../clusters/cluster.ts';
import { type HostNames, toNodeReference } from '../../../nodes/node-reference.ts';
import type { SwarmState } from '../../state.ts';
import type { DataTracker } from '../inventory/tracker.ts';
import { isHome, isLocal } from '../locate-data.ts';
import { locateCachedData } from '../service-data.ts';
import { listOccupiedNodeIds } from './data-places.ts';
import { findPinObstacle, type PinCandidate } from './rules.ts';

/**
 * @param hosts can be left out if only the refusal matters.
 * @returns the names of the nodes for the command, or null if a pin to them would be refused.
 */
export const toPinnableHosts = (
  cluster: Cluster,
  candidate: PinCandidate,
  nodeIds: readonly string[],
  hosts?: HostNames,
): string[] | null => {
  const ids = [...new Set(nodeIds)];
  const nodes = ids.flatMap((id) => cluster.nodes.get(id) ?? []);
  if (nodes.length === 0 || nodes.length < ids.length || findPinObstacle(candidate, nodes)) return null;
  return nodes.map((node) => toNodeReference(node, cluster.nodes, hosts)).sort();
};

/**
 * Like `toPinnableHosts`, for a pin that keeps a service with its data. It is also null if the service is pinned, or
 * has left its data, because a problem then offers the choice.
 * @param nodeIds default to the nodes with its data.
 */
export const findPinHosts = (
  { state, dataTracker, hosts }: { state: SwarmState; dataTracker: DataTracker; hosts?: HostNames },
  cluster: Cluster,
  serviceId: string,
  nodeIds?: readonly string[],
): string[] | null => {
  const service = state.service(cluster.id, serviceId);
  if (!service || followsPin(service)) return null;
  const homes = locateCachedData({ state, dataTracker }, cluster, service).filter(isHome).filter(isLocal);
  if (homes.some(({ move }) => move !== null)) return null;
  const tasks = state.tasks(cluster.id, serviceId);
  const ids = nodeIds ?? [
    ...listOccupiedNodeIds({ tasks: [...tasks] }),
    ...homes.map(({ nodeId }) => nodeId),
  ];
  return toPinnableHosts(cluster, { service, tasks }, ids, hosts);
};
