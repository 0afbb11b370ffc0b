// Warns before services are scaled beyond the addresses of their networks.
import type { Json } from '../../../../shared/json.ts';
import type { Warning } from '../../../operations/operation.ts';
import type { Cluster } from '../../clusters/cluster.ts';
import { hasNotEnded } from '../../tasks/tasks.ts';
import { formatSubnets, isNearlyFull, type ServiceWithTasks } from '../address-usage.ts';
import { describeNetwork, getAddressUsage } from '../full-subnet.ts';
import { readServiceOptions } from '../options.ts';
import type { SwarmState } from '../state.ts';

export type ScaledService = ServiceWithTasks & { replicas: number };

/** Services that are scaled together share the free addresses. */
export const getSubnetWarnings = (
  state: SwarmState,
  cluster: Cluster,
  scaled: readonly ScaledService[],
): Warning[] => {
  const changes = new Map(
    scaled.map(({ service, tasks, replicas }) => [service.id, replicas - tasks.filter(hasNotEnded).length]),
  );
  const activeNodeCount = [...cluster.nodes.values()].filter(
    ({ availability, status }) => availability === 'ACTIVE' && status.state === 'READY',
  ).length;
  return getAddressUsage(state, cluster, scaled).flatMap((usage): Warning[] => {
    const { network, capacity, nodeCount, services } = usage;
    const added = services.reduce((sum, { service }) => sum + (changes.get(service.id) ?? 0), 0);
    if (added <= 0) return [];
    // The new tasks spread to nodes that have no address on this network yet.
    const needed = usage.needed + added + Math.min(added, Math.max(0, activeNodeCount - nodeCount));
    if (!isNearlyFull({ needed, capacity })) return [];
    const need = `${describeNetwork(network)} would need about ${needed} IP addresses, and ${formatSubnets(network)} has room for ${capacity}`;
    return needed > capacity
      ? [{ code: 'SUBNET_FULL', message: `${need}. The other tasks would not start`, target: null }]
      : [{ code: 'SUBNET_NEARLY_FULL', message: `${need}. Updates need spare addresses`, target: null }];
  });
};

/** @param spec the service's spec after an update, which may also scale it. */
export const getUpdateSubnetWarnings = (
  state: SwarmState,
  cluster: Cluster,
  { service, tasks }: ServiceWithTasks,
  spec: Json,
): Warning[] => {
  const { replicas, networks } = readServiceOptions(spec);
  const keepsNetworks = service.networks.every((id) => networks.includes(id));
  return replicas !== null && replicas > (service.replicas ?? replicas) && keepsNetworks
    ? getSubnetWarnings(state, cluster, [{ service, tasks, replicas }])
    : [];
};
