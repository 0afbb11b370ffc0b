// GET /networks and the calls that make and remove a swarm's network; addresses are given out a moment later.
import { ApiError, ERROR_MESSAGES, grpcError } from './api-error.ts';
import { accessCluster } from './control.ts';
import { publishSwarmEvent } from './events.ts';
import { formatGoTime, generateId } from './identifiers.ts';
import { getObject, getString, type JsonObject } from './json-fields.ts';
import type { Cluster, Engine, SwarmNetwork, Task, World } from './model.ts';
import { parseFilters } from './query.ts';

/** Measured: within some milliseconds. */
const ALLOCATION_MS = 20;

const networkJson = (engine: Engine, network: SwarmNetwork): JsonObject => ({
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

const isTaken = (cluster: Cluster, subnet: string): boolean =>
  [...cluster.networks.values()].some((other) => other.subnets?.some(({ Subnet }) => Subnet === subnet));

/** libnetwork's pool of a subnet is the network address of it, in Go's way of writing (netip.Prefix, Masked). */
const masked = (subnet: string): string => {
  const [address = '', length = ''] = subnet.toLowerCase().split('/');
  if (address.includes(':')) return `${address}/${length}`;
  const size = 2 ** (32 - Number(length));
  const bits = address.split('.').reduce((sum, part) => sum * 256 + Number(part), 0);
  const network = Math.floor(bits / size) * size;
  return `${[24, 16, 8, 0].map((shift) => Math.floor(network / 2 ** shift) % 256).join('.')}/${length}`;
};

const allocate = (cluster: Cluster, network: SwarmNetwork): void => {
  const configs = getObject(network.body, 'IPAM').Config;
  const asked: JsonObject[] = Array.isArray(configs) ? configs : [];
  if (asked.some((config) => isTaken(cluster, getString(config, 'Subnet')))) return;
  const next = `10.0.${cluster.networks.size}`;
  network.subnets =
    asked.length > 0
      ? asked.map((config) => ({
          Gateway: getString(config, 'Subnet').replace(/\d+\/\d+$/, '1'),
          ...config,
          Subnet: masked(getString(config, 'Subnet')),
        }))
      : [{ Subnet: `${next}.0/24`, Gateway: `${next}.1` }];
};

const findNetwork = (networks: readonly SwarmNetwork[], ref: string): SwarmNetwork => {
  const found = networks.find(({ id }) => id === ref) ?? networks.find(({ name }) => name === ref);
  if (!found) throw new ApiError(404, `network ${ref} not found`);
  return found;
};

/**
 * A service's spec with its networks by id: the engine looks each up before it takes the service (moby
 * daemon/cluster/networks.go, populateNetworkID). `host` is of every engine itself.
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

/** What the engine has without its managers: the ingress network, and those that its own tasks are attached to. */
const localNetworks = ({ membership }: Engine): SwarmNetwork[] => {
  if (!membership) return [];
  const { cluster, nodeId } = membership;
  const attached = [...cluster.tasks.values()]
    .filter((task) => task.nodeId === nodeId && task.state === 'running')
    .flatMap(({ spec }) => (Array.isArray(spec.Networks) ? spec.Networks : []))
    .map((network: JsonObject) => getString(network, 'Target'));
  return [...cluster.networks.values()].filter(({ id, body }) => body.Ingress || attached.includes(id));
};

/**
 * Those of the managers; where they do not answer, the local ones alone, and no word about it (moby
 * daemon/server/router/network/network_routes.go).
 */
const networksSeenBy = async (world: World, engine: Engine): Promise<SwarmNetwork[]> => {
  try {
    return [...(await accessCluster(world, engine, 'read')).networks.values()];
  } catch (error) {
    if (!(error instanceof ApiError)) throw error;
    return localNetworks(engine);
  }
};

/** Whether each network of the task has an address left: those of its gateway and its services count, too. */
export const hasAddressFor = (cluster: Cluster, { id, spec }: Task): boolean =>
  (Array.isArray(spec.Networks) ? spec.Networks : []).every((network: JsonObject) => {
    const target = getString(network, 'Target');
    const [first] = cluster.networks.get(target)?.subnets ?? [];
    if (!first) return true;
    const uses = ({ Networks }: JsonObject): boolean =>
      Array.isArray(Networks) && Networks.some(({ Target }) => Target === target);
    const tasks = [...cluster.tasks.values()].filter(
      (task) =>
        task.id !== id && task.nodeId !== undefined && task.desiredState === 'running' && uses(task.spec),
    );
    const services = [...cluster.services.values()].filter((service) =>
      uses(getObject(service.spec, 'TaskTemplate')),
    );
    const addresses = 2 ** (32 - Number(first.Subnet.split('/')[1])) - 2;
    return tasks.length + services.length + 1 < addresses;
  });

/** Each swarm has one from its beginning. */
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

/** POST /networks/prune: those that no service uses, of a filter by label none here. */
export const pruneNetworks = async (
  world: World,
  engine: Engine,
  query: URLSearchParams,
): Promise<JsonObject> => {
  const filters = parseFilters(engine.profile, query, ['label', 'label!', 'until']);
  const removed: string[] = [];
  for (const { id, name, body } of await networksSeenBy(world, engine)) {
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
export const inspectNetwork = async (world: World, engine: Engine, ref: string): Promise<JsonObject> =>
  ref === 'host'
    ? { Name: ref, Id: engine.id, Scope: 'local', Driver: ref }
    : networkJson(engine, findNetwork(await networksSeenBy(world, engine), ref));

/** GET /networks: with the scope swarm; a worker, or an engine outside of a swarm, has none. */
export const listNetworks = async (
  world: World,
  engine: Engine,
  query: URLSearchParams,
): Promise<JsonObject[]> => {
  const known = ['driver', 'type', 'name', 'id', 'label', 'scope', 'dangling'];
  const filters = parseFilters(engine.profile, query, known);
  if (!engine.membership?.controlAvailable) return [];
  return (await networksSeenBy(world, engine))
    .filter(({ name }) => (filters.get('name') ?? ['']).some((part) => name.includes(part)))
    .map((network) => networkJson(engine, network));
};

/** POST /networks/create. */
export const createNetwork = async (world: World, engine: Engine, body: JsonObject): Promise<JsonObject> => {
  if (!engine.membership)
    throw new ApiError(engine.profile.strictBody ? 403 : 500, ERROR_MESSAGES.notInSwarm);
  const cluster = await accessCluster(world, engine, 'write');
  const name = getString(body, 'Name');
  if (
    ['bridge', 'host', 'none'].includes(name) ||
    [...cluster.networks.values()].some((n) => n.name === name)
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
  world.clock.after(ALLOCATION_MS, () => allocate(cluster, network));
  return { Id: network.id, Warning: '' };
};

/** DELETE /networks/{id}. */
export const deleteNetwork = async (world: World, engine: Engine, ref: string): Promise<void> => {
  const network = findNetwork(await networksSeenBy(world, engine), ref);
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
