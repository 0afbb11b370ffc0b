// POST /swarm/init: a new swarm, or a new beginning of an old one (new-beginning.ts).
import { advertiseAddress, listenAddress } from './addresses.ts';
import { ApiError, TEXT } from './api-error.ts';
import { createCertificateAuthority } from './certificate-authority.ts';
import { changeRaft } from './effects.ts';
import { noteChange } from './election.ts';
import { goTime, newId, newTokenSecret, newUnlockKey } from './identifiers.ts';
import { type JsonObject, numberAt, objectAt, textAt, textsAt } from './json-fields.ts';
import { type Availability, type Cluster, type Engine, type Membership, touch, type World } from './model.ts';
import { createIngress } from './network-routes.ts';
import { beginAnew } from './new-beginning.ts';
import { addNode } from './nodes.ts';
import { assertSwarmSpec, mergedSwarmSpec } from './swarm-spec.ts';

const INIT_MS = 500;

/** The availability of an init or join body, `active` where none is given. */
export const availabilityOf = (body: JsonObject): Availability => {
  const text = textAt(body, 'Availability');
  const availability = text.toLowerCase();
  if (availability === '') return 'active';
  if (availability === 'active' || availability === 'pause' || availability === 'drain') return availability;
  throw new ApiError(500, `invalid Availability: ${JSON.stringify(text)}`);
};

/** A fresh membership, before anything is known of it. */
export const newMembership = (cluster: Cluster, nodeId: string, listenAddr: string): Membership => ({
  state: 'active',
  nodeId,
  cluster,
  role: 'worker',
  controlAvailable: false,
  leaderLostAtMs: undefined,
  ledBefore: false,
  lockedWith: '',
  unlocking: false,
  stranded: false,
  superseded: false,
  listenAddr,
  handoverUntilMs: 0,
});

const dataPathPort = (body: JsonObject): number => {
  const port = numberAt(body, 'DataPathPort');
  if (port === 0) return 4789;
  if (port >= 1024 && port <= 49151) return port;
  throw new ApiError(500, `Datapath port number is not in valid range (1024-49151) : ${port}`);
};

const addressPool = (body: JsonObject): string[] => {
  const pools = textsAt(body, 'DefaultAddrPool');
  for (const pool of pools) {
    const [, bits] = /^\d+(?:\.\d+){3}\/(\d+)$/.exec(pool) ?? [];
    if (bits === undefined || Number(bits) > 32) {
      throw new ApiError(500, `invalid base pool ${pool}: invalid CIDR address: ${pool}`);
    }
  }
  return pools.length > 0 ? pools : ['10.0.0.0/8'];
};

/** moby daemon/config, IsSwarmCompatible; nftables since 29.0, and allowed with the feature swarm-nftables since 29.6. */
export const assertSwarmCompatible = ({ setting }: Engine): void => {
  if (setting === undefined || setting === 'swarm-nftables') return;
  const what = setting === 'nftables' ? '--firewall-backend=nftables' : '--live-restore daemon configuration';
  throw new ApiError(500, `${what} is incompatible with swarm mode`);
};

const newCluster = (world: World, body: JsonObject): Cluster => {
  const at = goTime(world.nano());
  const spec = mergedSwarmSpec(objectAt(body, 'Spec'));
  // Either place will do: moby sets the one, then merges the other.
  const autolock =
    body.AutoLockManagers === true ||
    objectAt(objectAt(body, 'Spec'), 'EncryptionConfig').AutoLockManagers === true;
  if (autolock) spec.EncryptionConfig = { AutoLockManagers: true };
  return {
    id: newId(),
    createdAt: at,
    updatedAt: at,
    versionIndex: 10,
    index: 10,
    spec,
    secrets: { worker: newTokenSecret(), manager: newTokenSecret() },
    ca: createCertificateAuthority(),
    nextCa: undefined,
    cancelRotation: undefined,
    unlockKey: autolock ? newUnlockKey() : '',
    defaultAddrPool: addressPool(body),
    subnetSize: numberAt(body, 'SubnetSize') || 24,
    dataPathPort: dataPathPort(body),
    nodes: new Map(),
    services: new Map(),
    networks: new Map(),
    keptSecrets: new Map(),
    keptConfigs: new Map(),
    tasks: new Map(),
    members: new Set(),
    leader: undefined,
    cancelElection: undefined,
    writesWaitUntilMs: 0,
    secondMemberAtMs: Number.NEGATIVE_INFINITY,
    log: [],
    successor: undefined,
  };
};

/** @returns the node id */
export const initSwarm = async (world: World, engine: Engine, body: JsonObject): Promise<string> => {
  const force = body.ForceNewCluster === true;
  if (engine.pendingJoin || (engine.membership && !force)) throw new ApiError(503, TEXT.alreadyInSwarm);
  assertSwarmCompatible(engine);
  if (force && engine.membership && engine.membership.role !== 'manager')
    throw new ApiError(503, TEXT.notManager);
  const listenAddr = listenAddress(engine, textAt(body, 'ListenAddr'));
  const address = advertiseAddress(engine, textAt(body, 'AdvertiseAddr'));
  if (engine.membership) return beginAnew(world, engine, engine.membership, body, listenAddr);
  engine.dropped = undefined;
  assertSwarmSpec(objectAt(body, 'Spec'));
  const availability = availabilityOf(body);
  const cluster = newCluster(world, body);
  createIngress(world, cluster);
  const membership = newMembership(cluster, newId(), listenAddr);
  membership.role = 'manager';
  engine.membership = membership;
  await world.clock.wait(INIT_MS);
  world.clusters.add(cluster);
  changeRaft(world, cluster, membership.nodeId, 'enter');
  cluster.leader = membership.nodeId;
  membership.controlAvailable = true;
  const spec = { Labels: {}, Role: 'manager' as const, Availability: availability };
  addNode(world, cluster, engine, { id: membership.nodeId, address, spec });
  noteChange(world, cluster);
  touch(world, cluster, cluster);
  return membership.nodeId;
};
