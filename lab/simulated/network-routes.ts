// The routes that list, create and remove swarm networks. Addresses are allocated shortly after a network is
// created.
import { ApiError, ERROR_MESSAGES, grpcError } from './api-error.ts';
import { accessCluster } from './cluster-access.ts';
import { publishSwarmEvent } from './events.ts';
import { formatGoTime, generateId } from './identifiers.ts';
import { getObject, getString, type JsonObject } from './json-fields.ts';
import type { Cluster, Engine, SwarmNetwork, Task, World } from './model.ts';
import { describeOverlay } from './overlay.ts';
import { parseFilters } from './query.ts';

/** Real engines were measured to allocate within milliseconds. */
const ALLOCATION_MS = 20;

const toNetworkJson = (engine: Engine, network: SwarmNetwork): JsonObject => ({
  Name: network.name,
  Id: network.id,
  Created: network.createdAt,
  Scope: 'swarm',
  Driver: network.subnets ? 'overlay' : '',
  ...(engine.profile.version.startsWith('28') ? { EnableIPv4: true } : {}),
  EnableIPv6: network.body.EnableIPv6 === true,
  IPAM: network.subnets
    ? { Driver: 'default', Options: null, Config: network.subnets }
    : { Driver: '', Options: null, Config: null },
  Internal: network.body.Internal === true,
  Attachable: network.body.Attachable === true,
  Ingress: network.body.Ingress === true,
  ConfigFrom: { Network: '' },
  ConfigOnly: false,
  Containers: null,
  Options: network.subnets ? { ...getObject(network.body, 'Options') } : null,
  Labels: network.body.Labels ?? null,
});

const isSubnetInUse = (cluster: Cluster, subnet: string): boolean =>
  [...cluster.networks.values()].some((other) => other.subnets?.some(({ Subnet }) => Subnet === subnet));

/** libnetwork uses a subnet's network address as its pool, in Go's notation (netip.Prefix, Masked). */
const maskSubnet = (subnet: string): string => {
  const [address = '', length = ''] = subnet.toLowerCase().split('/');
  if (address.includes(':')) return `${address}/${length}`;
  const size = 2 ** (32 - Number(length));
  const bits = address.split('.').reduce((sum, part) => sum * 256 + Number(part), 0);
  const network = Math.floor(bits / size) * size;
  return `${[24, 16, 8, 0].map((shift) => Math.floor(network / 2 ** shift) % 256).join('.')}/${length}`;
};

const allocateSubnets = (cluster: Cluster, network: SwarmNetwork): void => {
  const configs = getObject(network.body, 'IPAM').Config;
  const requested: JsonObject[] = Array.isArray(configs) ? configs : [];
  if (requested.some((config) => isSubnetInUse(cluster, getString(config, 'Subnet')))) return;
  const nextPrefix = `10.0.${cluster.networks.size}`;
  network.subnets =
    requested.length > 0
      ? requested.map((config) => ({
          Gateway: getString(config, 'Subnet').replace(/\d+\/\d+$/, '1'),
          ...config,
          Subnet: maskSubnet(getString(config, 'Subnet')),
        }))
      : [{ Subnet: `${nextPrefix}.0/24`, Gateway: `${nextPrefix}.1` }];
};

const findNetwork = (networks: readonly SwarmNetwork[], ref: string): SwarmNetwork => {
  const found = networks.find(({ id }) => id === ref) ?? networks.find(({ name }) => name === ref);
  if (!found) throw new ApiError(404, `network ${ref} not found`);
  return found;
};

/**
 * Returns a service spec with its networks resolved to ids, as the engine does before it accepts a service
 * (moby daemon/cluster/networks.go, populateNetworkID). `host` is local to every engine and is not resolved.
 */
export const withNetworkIds = (cluster: Cluster, spec: JsonObject): JsonObject => {
  const task = getObject(spec, 'TaskTemplate');
  if (!Array.isArray(task.Networks)) return spec;
  const Networks = task.Networks.map((network: JsonObject) => {
    const target = getString(network, 'Target');
    if (target === 'host') return network;
    const found = [...cluster.networks.values()].find(({ id, name }) => target === id || target === name);
    if (!found) throw new ApiError(500, `network ${target} not found`);
    return { ...network, Target: found.id };
  });
  return { ...spec, TaskTemplate: { ...task, Networks } };
};

/**
 * Lists the networks that the engine has without its managers: the ingress network, and those attached to its
 * own tasks.
 */
const listLocalNetworks = ({ membership }: Engine): SwarmNetwork[] => {
  if (!membership) return [];
  const { cluster, nodeId } = membership;
  const attached = [...cluster.tasks.values()]
    .filter((task) => task.nodeId === nodeId && task.state === 'running')
    .flatMap(({ spec }) => (Array.isArray(spec.Networks) ? spec.Networks : []))
    .map((network: JsonObject) => getString(network, 'Target'));
  return [...cluster.networks.values()].filter(({ id, body }) => body.Ingress || attached.includes(id));
};

/**
 * Lists the managers' networks. If the managers do not respond, it silently returns only the local ones (moby
 * daemon/server/router/network/network_routes.go).
 */
const listVisibleNetworks = async (world: World, engine: Engine): Promise<SwarmNetwork[]> => {
  try {
    return [...(await accessCluster(world, engine, 'read')).networks.values()];
  } catch (error) {
    if (!(error instanceof ApiError)) throw error;
    return listLocalNetworks(engine);
  }
};

/**
 * Checks whether each network of the task has a free address. The gateway and the services also use
 * addresses.
 */
export const hasAddressFor = (cluster: Cluster, { id, spec }: Task): boolean =>
  (Array.isArray(spec.Networks) ? spec.Networks : []).every((network: JsonObject) => {
    const target = getString(network, 'Target');
    const [first] = cluster.networks.get(target)?.subnets ?? [];
    if (!first) return true;
    const usesNetwork = ({ Networks }: JsonObject): boolean =>
      Array.isArray(Networks) && Networks.some(({ Target }) => Target === target);
    const tasks = [...cluster.tasks.values()].filter(
      (task) =>
        task.id !== id &&
        task.nodeId !== undefined &&
        task.desiredState === 'running' &&
        usesNetwork(task.spec),
    );
    const services = [...cluster.services.values()].filter((service) =>
      usesNetwork(getObject(service.spec, 'TaskTemplate')),
    );
    const addresses = 2 ** (32 - Number(first.Subnet.split('/')[1])) - 2;
    return tasks.length + services.length + 1 < addresses;
  });

/** Creates the ingress network that every new swarm has. */
export const createIngress = (world: World, cluster: Cluster): void => {
  const id = generateId();
  const network = {
    id,
    name: 'ingress',
    createdAt: formatGoTime(world.nano()),
    body: { Ingress: true },
    subnets: [{ Subnet: '10.0.0.0/24', Gateway: '10.0.0.1' }],
  };
  cluster.networks.set(id, network);
};

const emit = (world: World, cluster: Cluster, { id, name }: SwarmNetwork, action: string): void =>
  publishSwarmEvent(world, cluster, {
    type: 'network',
    action,
    id,
    attributes: { name },
    timeNano: world.nano(),
  });

/**
 * POST /networks/prune. Removes the networks that no service uses and that have every label key in the
 * filter.
 */
export const pruneNetworks = async (
  world: World,
  engine: Engine,
  query: URLSearchParams,
): Promise<JsonObject> => {
  const filters = parseFilters(engine.profile, query, ['label', 'label!', 'until']);
  const removed: string[] = [];
  for (const { id, name, body } of await listVisibleNetworks(world, engine)) {
    const labels = Object.keys(getObject(body, 'Labels'));
    if (body.Ingress || !(filters.get('label') ?? labels).every((label) => labels.includes(label))) continue;
    await deleteNetwork(world, engine, id).then(
      () => removed.push(name),
      () => undefined,
    );
  }
  return { NetworksDeleted: removed };
};

/** GET /networks/{id}. */
export const inspectNetwork = async (
  world: World,
  engine: Engine,
  ref: string,
  query: URLSearchParams,
): Promise<JsonObject> => {
  if (ref === 'host') return { Name: ref, Id: engine.id, Scope: 'local', Driver: ref };
  const network = findNetwork(await listVisibleNetworks(world, engine), ref);
  const isActive = world.overlay && listLocalNetworks(engine).includes(network);
  return {
    ...toNetworkJson(engine, network),
    ...(isActive && describeOverlay(world, engine, network, query.get('verbose') === 'true')),
  };
};

/**
 * GET /networks. Without the filter `type=builtin`, only swarm-scoped networks are listed, so a worker or an engine
 * outside a swarm has only leaked ones.
 */
export const listNetworks = async (
  world: World,
  engine: Engine,
  query: URLSearchParams,
): Promise<JsonObject[]> => {
  const validFilters = ['driver', 'type', 'name', 'id', 'label', 'scope', 'dangling'];
  const filters = parseFilters(engine.profile, query, validFilters);
  if (filters.get('type')?.includes('builtin'))
    return [{ Name: 'bridge', Id: engine.bridgeId, Scope: 'local', Driver: 'bridge' }];
  const local = world.overlay ? listLocalNetworks(engine) : [];
  const networks = engine.membership?.controlAvailable ? await listVisibleNetworks(world, engine) : local;
  return [...networks, ...engine.leakedNetworks]
    .filter(({ name }) => (filters.get('name') ?? ['']).some((part) => name.includes(part)))
    .map((network) => toNetworkJson(engine, network));
};

/** POST /networks/create. */
export const createNetwork = async (world: World, engine: Engine, body: JsonObject): Promise<JsonObject> => {
  if (!engine.membership)
    throw new ApiError(engine.profile.strictBody ? 403 : 500, ERROR_MESSAGES.notInSwarm);
  const cluster = await accessCluster(world, engine, 'write');
  const name = getString(body, 'Name');
  if (
    ['bridge', 'host', 'none'].includes(name) ||
    [...cluster.networks.values()].some((other) => other.name === name)
  )
    throw new ApiError(409, `network with name ${name} already exists`);
  if (!/^[a-zA-Z0-9](?:[\w-]*[a-zA-Z0-9])?$/.test(name))
    throw grpcError('InvalidArgument', 'name must be valid as a DNS name component');
  const network: SwarmNetwork = {
    id: generateId(),
    name,
    createdAt: formatGoTime(world.nano()),
    body,
    subnets: undefined,
  };
  cluster.index += 1;
  cluster.networks.set(network.id, network);
  emit(world, cluster, network, 'create');
  world.clock.after(ALLOCATION_MS, () => allocateSubnets(cluster, network));
  return { Id: network.id, Warning: '' };
};

/** DELETE /networks/{id}. */
export const deleteNetwork = async (world: World, engine: Engine, ref: string): Promise<void> => {
  const network = findNetwork(await listVisibleNetworks(world, engine), ref);
  const cluster = await accessCluster(world, engine, 'write');
  for (const service of cluster.services.values()) {
    const lists = [service.spec.Networks, getObject(service.spec, 'TaskTemplate').Networks];
    const targets = lists.flatMap((list) => (Array.isArray(list) ? list : []));
    if (targets.some(({ Target }) => Target === network.id || Target === network.name))
      throw grpcError('FailedPrecondition', `network ${network.id} is in use by service ${service.id}`);
  }
  cluster.index += 1;
  cluster.networks.delete(network.id);
  emit(world, cluster, network, 'remove');
};
