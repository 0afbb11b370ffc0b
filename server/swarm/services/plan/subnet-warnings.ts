// Warns before a change needs more addresses than a network has. All functions are pure.
import type { Network } from '../../../../protocol/results/networks.ts';
import type { ServiceSpec } from '../../../../shared/service-spec.ts';
import type { Warning } from '../../../operations/operation.ts';
import { nextStep } from '../../../platform/next-step.ts';
import type { Cluster } from '../../clusters/cluster.ts';
import { createEligibilityTest, isSchedulable } from '../../nodes/impact/cluster-model.ts';
import { isGlobal, toImpactService } from '../../nodes/impact/state.ts';
import {
  type AddressUsage,
  computeAddressUsage,
  formatSubnets,
  isNearlyFull,
  publishesThroughIngress,
} from '../address-usage.ts';
import { describeNetwork } from '../full-subnet.ts';
import { readServiceOptions } from '../options.ts';
import type { SwarmState } from '../state.ts';
import { countReplicas } from './count-replicas.ts';

/** `current` is null for a new service, and `spec` for a removal. */
export type AddressChange = { current: { id: string; spec: ServiceSpec } | null; spec: ServiceSpec | null };

/** A network that the change creates has no id. One that gets its subnet from the address pool has only the prefix length. */
export const toPlannedNetwork = (
  name: string,
  subnets: readonly string[],
  prefixLength: number,
): Network => ({
  id: '',
  name,
  driver: 'overlay',
  scope: 'swarm',
  attachable: false,
  encrypted: false,
  ingress: false,
  internal: false,
  ipv6: false,
  labels: {},
  subnets: (subnets.some((subnet) => subnet.includes('.')) ? subnets : [`0.0.0.0/${prefixLength}`]).map(
    (subnet) => ({ subnet, gateway: null, ipRange: null }),
  ),
});

/** What one service takes from each of its networks. A task gets its address before it gets a node. */
type Demand = {
  isOn(network: Network): boolean;
  tasks: number;
  virtualIps: number;
  nodeIds: readonly string[];
};

const createDemandReader = ({ nodes }: Pick<Cluster, 'nodes'>): ((spec: ServiceSpec) => Demand) => {
  const schedulable = [...nodes.values()].filter(isSchedulable);
  // The services of a large stack share few placements.
  const nodeIdsByPlacement = new Map<string, string[]>();
  return (spec) => {
    const options = readServiceOptions(spec, 'networks', 'ports', 'endpointMode');
    const service = toImpactService('', spec);
    const key = JSON.stringify([service.constraints, service.platforms, service.plugins]);
    const nodeIds =
      nodeIdsByPlacement.get(key) ?? schedulable.filter(createEligibilityTest(service)).map(({ id }) => id);
    nodeIdsByPlacement.set(key, nodeIds);
    return {
      isOn: ({ id, name, ingress }) =>
        ingress
          ? publishesThroughIngress(options)
          : options.networks.some((ref) => ref === id || ref === name),
      tasks: isGlobal(service) ? nodeIds.length : countReplicas(spec),
      virtualIps: options.endpointMode === 'vip' ? 1 : 0,
      nodeIds,
    };
  };
};

const countAddresses = (demands: readonly Demand[]): number =>
  demands.reduce((sum, { tasks, virtualIps }) => sum + tasks + virtualIps, 0);

/** Each node with a task needs an address for its load balancer. Swarm spreads the tasks over the nodes that fit. */
const countAddedNodes = ({ network, nodeIds }: AddressUsage, demands: readonly Demand[]): number => {
  if (network.ingress) return 0;
  const placeable = demands.filter(({ tasks }) => tasks > 0);
  const candidates = new Set([...new Set(placeable.map((demand) => demand.nodeIds))].flat());
  const maxNodes = placeable.reduce((sum, demand) => sum + Math.min(demand.tasks, demand.nodeIds.length), 0);
  return Math.min(maxNodes, candidates.difference(nodeIds).size);
};

const suggestRemedy = ({ id, ingress }: Network): string => {
  if (ingress) return 'Run fewer tasks with published ports, or publish with mode=host';
  return id === ''
    ? 'Give the network a larger subnet in the stack file (ipam.config)'
    : 'Run fewer tasks, or use a new network with a larger subnet';
};

const toWarning = ({ network, capacity }: AddressUsage, needed: number): Warning => {
  const subnets = formatSubnets(network).replace(/^0\.0\.0\.0(\/\d+)$/, 'a $1 subnet');
  const need = `${describeNetwork(network)} would need about ${needed} IP addresses, and ${subnets} has room for ${capacity}`;
  const details = { target: null, nextSteps: [nextStep(suggestRemedy(network))] };
  return needed > capacity
    ? { code: 'SUBNET_FULL', message: `${need}. The other tasks would not start`, ...details }
    : { code: 'SUBNET_NEARLY_FULL', message: `${need}. Updates need spare addresses`, ...details };
};

/**
 * The changed services share the addresses that the others leave. A network gets a warning only if the changes add to
 * its use.
 * @param networks those to check. The default is all networks of the cluster.
 */
export const getSubnetWarnings = (
  state: Pick<SwarmState, 'services' | 'tasks' | 'networks'>,
  cluster: Pick<Cluster, 'id' | 'nodes'>,
  changes: readonly AddressChange[],
  networks: readonly Network[] = state.networks(cluster.id) ?? [],
): Warning[] => {
  const readDemand = createDemandReader(cluster);
  const before = changes.flatMap(({ current }) => (current ? readDemand(current.spec) : []));
  const after = changes.flatMap(({ spec }) => (spec ? readDemand(spec) : []));
  const listOn = (network: Network, demands: readonly Demand[]) =>
    demands.filter(({ isOn }) => isOn(network));
  const growing = networks.filter(
    (network) => countAddresses(listOn(network, after)) > countAddresses(listOn(network, before)),
  );
  if (growing.length === 0) return [];
  const changedIds = new Set(changes.map(({ current }) => current?.id));
  const others = state
    .services(cluster.id)
    .filter(({ id }) => !changedIds.has(id))
    .map((service) => ({ service, tasks: state.tasks(cluster.id, service.id) }));
  return computeAddressUsage(growing, others, cluster.nodes.size).flatMap((usage) => {
    const demands = listOn(usage.network, after);
    const needed = usage.needed + countAddresses(demands) + countAddedNodes(usage, demands);
    return isNearlyFull({ needed, capacity: usage.capacity }) ? toWarning(usage, needed) : [];
  });
};
