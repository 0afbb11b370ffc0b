// Explains a full subnet, and how to move its services to a larger one. A subnet cannot be resized.

import type { Network } from '../../../protocol/results/networks.ts';
import { formatSortedNames } from '../../../shared/format-names.ts';
import { quoteForShell, sh } from '../../../shared/shell-quote.ts';
import { type NextStep, nextStep, stepView } from '../../platform/next-step.ts';
import { chain } from '../../platform/steps/command.ts';
import { skep } from '../../platform/steps/skep.ts';
import { subnetsOverlap } from '../../platform/subnet.ts';
import type { Cluster } from '../clusters/cluster.ts';
import type { Clusters } from '../clusters/registry.ts';
import { type Cause, wasRejectedForAddress } from '../tasks/task-cause.ts';
import {
  type AddressUsage,
  computeAddressUsage,
  formatSubnets,
  type ServiceWithTasks,
} from './address-usage.ts';
import type { SwarmState } from './state.ts';

/** With more services, the step shows the command for one. */
const maxServicesInCommand = 10;
const stackLabel = 'com.docker.stack.namespace';

const getAddressUsage = (state: SwarmState, { id, nodes }: Cluster): AddressUsage[] => {
  const services = state.services(id).map((service) => ({ service, tasks: state.tasks(id, service.id) }));
  return computeAddressUsage(state.networks(id) ?? [], services, nodes.size);
};

/** Returns `getAddressUsage`, cached until the cluster's nodes, services, tasks or networks change. */
export const createAddressUsageCache = (
  state: SwarmState,
  clusters: Pick<Clusters, 'onForgotten'>,
): ((cluster: Cluster) => readonly AddressUsage[]) => {
  const cache = new Map<string, { nodeCount: number; usages: AddressUsage[] }>();
  state.onChange((clusterId) => void cache.delete(clusterId));
  clusters.onForgotten((clusterId) => void cache.delete(clusterId));
  return (cluster) => {
    const cached = cache.get(cluster.id);
    if (cached?.nodeCount === cluster.nodes.size) return cached.usages;
    const usages = getAddressUsage(state, cluster);
    cache.set(cluster.id, { nodeCount: cluster.nodes.size, usages });
    return usages;
  };
};

/** Suggests a subnet with four times the addresses, which no network and no node uses. */
const suggestSubnet = (
  { capacity }: AddressUsage,
  networks: readonly Network[],
  cluster: Cluster,
): string => {
  const length = Math.max(16, Math.min(24, 30 - Math.ceil(Math.log2(capacity + 1))));
  const taken = [
    ...networks.flatMap(({ subnets }) => subnets.map(({ subnet }) => subnet)),
    ...[...cluster.nodes.values()].map(({ status }) => `${status.address}/16`),
  ];
  const candidates = Array.from({ length: 55 }, (_, index) => `10.${200 + index}.0.0/${length}`);
  return candidates.find((subnet) => !taken.some((other) => subnetsOverlap(subnet, other))) ?? 'SUBNET';
};

const suggestName = ({ name }: Network, networks: readonly Network[]): string => {
  for (let number = 2; ; number++) {
    const candidate = `${name.slice(0, 58)}-${number}`;
    if (!networks.some((network) => network.name === candidate)) return candidate;
  }
};

/** The values of driver options may be secret, so they are placeholders. */
const formatCreateFlags = ({ attachable, internal, encrypted, optionNames = [] }: Network): string =>
  [
    ...(attachable ? [' --attachable'] : []),
    ...(internal ? [' --internal'] : []),
    ...(encrypted ? [' --opt encrypted'] : []),
    ...optionNames.map((name) => ` --opt ${quoteForShell(name)}=VALUE`),
  ].join('');

/** @param serviceNames the services that the step may name. */
export const suggestLargerSubnet = (
  usage: AddressUsage,
  usages: readonly AddressUsage[],
  cluster: Cluster,
  serviceNames: readonly string[],
): NextStep => {
  const networks = usages.map((other) => other.network);
  const { network } = usage;
  const subnet = suggestSubnet(usage, networks, cluster);
  const flags = `${sh`--subnet ${subnet}`}${formatCreateFlags(network)}`;
  // An engine can keep its local copy of a removed network, and then refuses to use that name again.
  const name = suggestName(network, networks);
  if (network.ingress)
    return nextStep(
      `Run fewer tasks with published ports, or publish with mode=host. To enlarge ${network.name}, remove the published ports${serviceNames.length > 0 ? ` of ${formatSortedNames(serviceNames)}` : ''}, replace it on a manager, and publish them again`,
      `${sh`docker network rm ${network.name}`} && docker network create --driver overlay --ingress ${flags} ${quoteForShell(name)}`,
    );
  const stack = network.labels[stackLabel];
  // The next deployment would undo a change of the services.
  if (stack !== undefined)
    return nextStep(
      `In the file of the stack ${stack}, give the network a new name and the subnet ${subnet} (ipam.config), and deploy it`,
      skep.deployStack(stack),
      stepView('STACK', stack),
    );
  const names = serviceNames.length > maxServicesInCommand ? ['SERVICE'] : serviceNames;
  const hasAliases = usage.services.some(({ tasks }) =>
    tasks.some(({ spec }) => JSON.stringify(spec.Networks ?? []).includes('"Aliases":["')),
  );
  return nextStep(
    [
      'Create a larger network and move its services there',
      ...(usage.services.length > 1 ? ['They reach each other again when all have moved'] : []),
      ...(hasAliases ? [sh`To keep an alias, use --network-add name=${name},alias=ALIAS`] : []),
    ].join('. '),
    chain(
      skep.createNetwork(name, flags),
      ...names.map((service) =>
        skep.updateService(service, { 'network-rm': network.name, 'network-add': name }),
      ),
    ),
    stepView('NETWORKS'),
  );
};

export const describeNetwork = ({ name, ingress }: Network): string =>
  `the ${ingress && name !== 'ingress' ? 'ingress ' : ''}network ${name}`;

export const describeAddressUsers = ({ ingress }: Network): string =>
  ingress
    ? 'each node, each service with a published port and each of its tasks needs one'
    : 'each task, each service and each node with such a task needs one';

/** Standalone containers are not counted, so an attachable network can be full although it seems to have room. */
const suspectAttachableNetwork = (used: readonly AddressUsage[]): Cause | null => {
  const suspects = used.filter(({ network }) => network.attachable);
  const [first] = suspects;
  if (!first) return null;
  const summary = `the network ${suspects.map(({ network }) => network.name).join(' or ')} may be full`;
  return {
    summary,
    text: `${summary}: ${formatSubnets(first.network)} has room for ${first.capacity}, and standalone containers take addresses too`,
    next: nextStep(
      'Remove some of them, or move the service to a network with a larger subnet. List them on each node',
      sh`docker ps --filter ${`network=${first.network.name}`}`,
    ),
  };
};

/** Docker also rejects a task if its node's address merely comes late. With a full subnet, the next one gets none either. */
const wasRejectedOnce = ({ tasks }: ServiceWithTasks): boolean =>
  tasks.filter(wasRejectedForAddress).length === 1 && !tasks.some(({ state }) => state === 'NEW');

/** Explains why a task of the service gets no address. Returns null if none of its networks can be named. */
export const explainFullSubnet = (
  usages: readonly AddressUsage[],
  cluster: Cluster,
  serviceId: string,
  isNameVisible: boolean,
): Cause | null => {
  const used = usages
    .filter(({ services }) => services.some(({ service }) => service.id === serviceId))
    .sort((a, b) => b.needed - b.capacity - (a.needed - a.capacity));
  const usage = used.find(({ needed, capacity }) => needed >= capacity);
  if (!usage) {
    const user = used[0]?.services.find(({ service }) => service.id === serviceId);
    return user && wasRejectedOnce(user) ? null : suspectAttachableNetwork(used);
  }
  const { network, capacity, services } = usage;
  const summary = `${describeNetwork(network)} has no free IP address`;
  const names = services.map(({ service }) => service.name);
  return {
    summary,
    text: `${summary}: ${formatSubnets(network)} has room for ${capacity}`,
    next: isNameVisible
      ? suggestLargerSubnet(usage, usages, cluster, names)
      : nextStep('Run fewer tasks, or ask an admin for a network with a larger subnet'),
  };
};
