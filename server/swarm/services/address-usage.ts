// Counts the addresses that a cluster's overlay networks need, as swarmkit's allocator hands them out
// (manager/allocator/network.go). Standalone containers are not counted. All functions are pure.
import type { Network } from '../../../protocol/results/networks.ts';
import { isObject } from '../../../shared/json.ts';
import { subnetContains } from '../../platform/subnet.ts';
import { hasNotEnded, type Task } from '../tasks/tasks.ts';
import type { Service } from './swarm-service.ts';

export type ServiceWithTasks = { service: Service; tasks: readonly Task[] };

/** `needed` includes the tasks that wait for an address, so it can exceed `capacity`. */
export type AddressUsage = {
  network: Network;
  capacity: number;
  needed: number;
  /** The nodes that run a task on the network. */
  nodeIds: ReadonlySet<string>;
  services: ServiceWithTasks[];
};

const nearlyFullRatio = 0.9;

const countAddresses = (cidr: string): number => 2 ** (32 - Number(cidr.split('/')[1]));

/** Returns the number of IPv4 addresses for tasks, services and nodes. */
const getCapacity = ({ subnets }: Network): number =>
  subnets
    .filter(({ subnet }) => subnet.includes('.'))
    .map(({ subnet, ipRange, gateway }) => {
      const range = ipRange ?? subnet;
      const hasFirstAddress = subnetContains(range, subnet.split('/')[0] ?? '');
      const reserved = [
        hasFirstAddress,
        range === subnet,
        gateway === null || subnetContains(range, gateway),
      ];
      return Math.max(0, countAddresses(range) - reserved.filter(Boolean).length);
    })
    .reduce((sum, count) => sum + count, 0);

export const publishesThroughIngress = ({ ports }: Pick<Service, 'ports'>): boolean =>
  ports.some(({ mode }) => mode === 'ingress');

/** During an update, a task can be on other networks than its service. */
export const listTaskNetworks = (service: Service, { spec }: Task): readonly string[] =>
  Array.isArray(spec.Networks)
    ? spec.Networks.flatMap((entry: unknown) => (isObject(entry) ? String(entry.Target) : []))
    : service.networks;

/** Returns the usage of each overlay network that has addresses. */
export const computeAddressUsage = (
  networks: readonly Network[],
  services: readonly ServiceWithTasks[],
  clusterNodeCount: number,
): AddressUsage[] => {
  const entries = networks
    .filter(
      ({ driver, subnets }) => driver === 'overlay' && subnets.some(({ subnet }) => subnet.includes('.')),
    )
    .map((network) => ({ network, count: 0, nodes: new Set<string>(), users: new Set<ServiceWithTasks>() }));
  // A service may refer to a network by name, but an id takes precedence.
  const byRef = new Map([
    ...entries.map((entry) => [entry.network.name, entry] as const),
    ...entries.map((entry) => [entry.network.id, entry] as const),
  ]);
  const ingress = entries.filter(({ network }) => network.ingress);
  for (const user of services) {
    const { service, tasks } = user;
    if (service.networks.length === 0 && !publishesThroughIngress(service)) continue;
    const resolve = (refs: readonly string[]) => [
      ...refs.flatMap((ref) => byRef.get(ref) ?? []),
      ...(publishesThroughIngress(service) ? ingress : []),
    ];
    for (const entry of resolve(service.networks)) {
      entry.users.add(user);
      if (service.endpointMode === 'vip') entry.count += 1;
    }
    for (const task of tasks.filter(hasNotEnded))
      for (const entry of resolve(listTaskNetworks(service, task))) {
        entry.count += 1;
        if (task.nodeId !== null) entry.nodes.add(task.nodeId);
      }
  }
  return entries.map(({ network, count, nodes, users }) => {
    const nodeCount = network.ingress ? clusterNodeCount : nodes.size;
    return {
      network,
      capacity: getCapacity(network),
      needed: count + nodeCount,
      nodeIds: nodes,
      services: [...users],
    };
  });
};

/** An update needs a spare address, because a new task gets its own before the old task releases one. */
export const isNearlyFull = ({ needed, capacity }: Pick<AddressUsage, 'needed' | 'capacity'>): boolean =>
  needed >= Math.min(capacity, capacity * nearlyFullRatio);

/** Returns the subnets as text, such as `10.0.1.0/24`. */
export const formatSubnets = ({ subnets }: Network): string =>
  subnets.map(({ subnet, ipRange }) => ipRange ?? subnet).join(', ');
