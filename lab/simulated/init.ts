// Implements POST /swarm/init, which creates a swarm or, with ForceNewCluster, rebuilds an existing one.
import { parseAdvertiseAddress, parseListenAddress } from './addresses.ts';
import { ApiError, ERROR_MESSAGES } from './api-error.ts';
import { createCertificateAuthority } from './certificate-authority.ts';
import { changeRaftMembership } from './effects.ts';
import { updateLeadership } from './election.ts';
import { forceNewCluster } from './force-new-cluster.ts';
import { formatGoTime, generateId, generateTokenSecret, generateUnlockKey } from './identifiers.ts';
import { getNumber, getObject, getString, getStrings, type JsonObject } from './json-fields.ts';
import {
  type Availability,
  bumpVersion,
  type Cluster,
  type Engine,
  type Membership,
  type World,
} from './model.ts';
import { createIngress } from './network-routes.ts';
import { addNode } from './nodes.ts';
import { assertSwarmSpec, mergeSwarmSpec } from './swarm-spec.ts';

const INIT_MS = 500;

/** Returns the availability in an init or join body. The default is `active`. */
export const parseAvailability = (body: JsonObject): Availability => {
  const text = getString(body, 'Availability');
  const availability = text.toLowerCase();
  if (availability === '') return 'active';
  if (availability === 'active' || availability === 'pause' || availability === 'drain') return availability;
  throw new ApiError(500, `invalid Availability: ${JSON.stringify(text)}`);
};

/** Creates the initial membership of a node, as an active worker. */
export const createMembership = (cluster: Cluster, nodeId: string, listenAddr: string): Membership => ({
  state: 'active',
  nodeId,
  cluster,
  role: 'worker',
  controlAvailable: false,
  leaderLostAtMs: undefined,
  wasLeader: false,
  lockedWith: '',
  unlocking: false,
  stranded: false,
  superseded: false,
  listenAddr,
  handoverUntilMs: 0,
});

const parseDataPathPort = (body: JsonObject): number => {
  const port = getNumber(body, 'DataPathPort');
  if (port === 0) return 4789;
  if (port >= 1024 && port <= 49151) return port;
  throw new ApiError(500, `Datapath port number is not in valid range (1024-49151) : ${port}`);
};

const parseAddressPool = (body: JsonObject): string[] => {
  const pools = getStrings(body, 'DefaultAddrPool');
  for (const pool of pools) {
    const [, bits] = /^\d+(?:\.\d+){3}\/(\d+)$/.exec(pool) ?? [];
    if (bits === undefined || Number(bits) > 32) {
      throw new ApiError(500, `invalid base pool ${pool}: invalid CIDR address: ${pool}`);
    }
  }
  return pools.length > 0 ? pools : ['10.0.0.0/8'];
};

/**
 * Mirrors IsSwarmCompatible in moby daemon/config. nftables is rejected since 29.0, and allowed with the
 * feature swarm-nftables since 29.6.
 */
export const assertSwarmCompatible = ({ daemonSetting }: Engine): void => {
  if (daemonSetting !== 'nftables' && daemonSetting !== 'live-restore') return;
  const option =
    daemonSetting === 'nftables' ? '--firewall-backend=nftables' : '--live-restore daemon configuration';
  throw new ApiError(500, `${option} is incompatible with swarm mode`);
};

const createCluster = (world: World, body: JsonObject): Cluster => {
  const now = formatGoTime(world.nano());
  const spec = mergeSwarmSpec(getObject(body, 'Spec'));
  // Either field enables autolock, because moby sets the first and then merges the second.
  const autolock =
    body.AutoLockManagers === true ||
    getObject(getObject(body, 'Spec'), 'EncryptionConfig').AutoLockManagers === true;
  if (autolock) spec.EncryptionConfig = { AutoLockManagers: true };
  return {
    id: generateId(),
    createdAt: now,
    updatedAt: now,
    versionIndex: 10,
    index: 10,
    spec,
    tokenSecrets: { worker: generateTokenSecret(), manager: generateTokenSecret() },
    ca: createCertificateAuthority(),
    nextCa: undefined,
    cancelRotation: undefined,
    unlockKey: autolock ? generateUnlockKey() : '',
    defaultAddrPool: parseAddressPool(body),
    subnetSize: getNumber(body, 'SubnetSize') || 24,
    dataPathPort: parseDataPathPort(body),
    nodes: new Map(),
    services: new Map(),
    networks: new Map(),
    secretsById: new Map(),
    configsById: new Map(),
    tasks: new Map(),
    members: new Set(),
    leader: undefined,
    cancelElection: undefined,
    isCatchingUp: false,
    log: [],
    successor: undefined,
  };
};

/** @returns the node id */
export const initSwarm = async (world: World, engine: Engine, body: JsonObject): Promise<string> => {
  const force = body.ForceNewCluster === true;
  if (engine.pendingJoin || (engine.membership && !force))
    throw new ApiError(503, ERROR_MESSAGES.alreadyInSwarm);
  assertSwarmCompatible(engine);
  if (force && engine.membership && engine.membership.role !== 'manager')
    throw new ApiError(503, ERROR_MESSAGES.notManager);
  const listenAddr = parseListenAddress(engine, getString(body, 'ListenAddr'));
  const address = parseAdvertiseAddress(engine, getString(body, 'AdvertiseAddr'));
  if (engine.membership) return forceNewCluster(world, engine, engine.membership, body, listenAddr);
  engine.droppedMembership = undefined;
  assertSwarmSpec(getObject(body, 'Spec'));
  const availability = parseAvailability(body);
  const cluster = createCluster(world, body);
  createIngress(world, cluster);
  const membership = createMembership(cluster, generateId(), listenAddr);
  membership.role = 'manager';
  engine.membership = membership;
  await world.clock.wait(INIT_MS);
  world.clusters.add(cluster);
  changeRaftMembership(world, cluster, membership.nodeId, 'enter');
  cluster.leader = membership.nodeId;
  membership.controlAvailable = true;
  const spec = { Labels: {}, Role: 'manager' as const, Availability: availability };
  addNode(world, cluster, engine, { id: membership.nodeId, address, spec });
  updateLeadership(world, cluster);
  bumpVersion(world, cluster, cluster);
  return membership.nodeId;
};
