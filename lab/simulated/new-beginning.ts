// POST /swarm/init with ForceNewCluster: one manager goes on alone, with the swarm's id, tokens and nodes.
import { ApiError, ERROR_MESSAGES } from './api-error.ts';
import { updateLeadership } from './election.ts';
import { getNumber, getObject, type JsonObject } from './json-fields.ts';
import { settleAllNodes } from './liveness.ts';
import { lock, locksAtStart, settleSilence } from './machine.ts';
import { type Cluster, canTalk, type Engine, type Membership, touch, type World } from './model.ts';
import { workingLeader } from './quorum.ts';
import { mergedSwarmSpec } from './swarm-spec.ts';
import { rotateRoot } from './swarm-update.ts';

const FORCE_NEW_MS = 400;
const WORKERS_MOVE_MS = 5_000;

/** The raft log keeps the address that others were told, whatever it listens on now. */
const copyOf = (old: Cluster, nodeId: string): Cluster => ({
  ...old,
  secrets: { ...old.secrets },
  nodes: new Map(
    [...old.nodes].map(([id, node]) => [
      id,
      { ...node, stateChange: undefined, cancelRoleChange: undefined },
    ]),
  ),
  services: new Map(old.services),
  networks: new Map(old.networks),
  keptSecrets: new Map(old.keptSecrets),
  keptConfigs: new Map(old.keptConfigs),
  tasks: new Map(old.tasks),
  members: new Set([nodeId]),
  leader: nodeId,
  cancelElection: undefined,
  cancelRotation: undefined,
  log: [],
  successor: undefined,
});

const moveWorkers = (world: World, old: Cluster, fresh: Cluster, leader: Engine): void => {
  for (const engine of world.engines) {
    const { membership } = engine;
    if (membership?.cluster !== old || membership.role !== 'worker' || !canTalk(engine, leader)) continue;
    membership.cluster = fresh;
  }
  settleAllNodes(world, fresh);
};

const rotationsOf = (spec: JsonObject): number => getNumber(getObject(spec, 'CAConfig'), 'ForceRotate');

/**
 * What is left out of the spec stays, but for two values that are taken as they come (moby daemon/cluster/convert/swarm.go,
 * MergeSwarmSpecToGRPC): autolock, and the count of rotations. Another count renews the root.
 */
const writeSpec = (world: World, cluster: Cluster, given: JsonObject): void => {
  const before = rotationsOf(cluster.spec);
  const spec = mergedSwarmSpec(given, cluster.spec);
  const { ForceRotate: _, ...caConfig } = getObject(spec, 'CAConfig');
  const wanted = rotationsOf(given);
  cluster.spec = {
    ...spec,
    CAConfig: wanted === 0 ? caConfig : { ...caConfig, ForceRotate: wanted },
    EncryptionConfig: { AutoLockManagers: getObject(given, 'EncryptionConfig').AutoLockManagers === true },
  };
  if (wanted !== before) rotateRoot(world, cluster);
  else if (cluster.nextCa) rotateRoot(world, cluster, cluster.nextCa);
};

/**
 * The engine starts its node anew without the key that its files are locked with, and then takes itself for an engine in
 * no swarm, until it is started again (moby daemon/cluster/swarm.go, Init; moby#36852).
 */
const drop = (world: World, engine: Engine, membership: Membership): never => {
  engine.membership = undefined;
  lock(membership);
  engine.dropped = membership;
  settleSilence(world, membership);
  throw new ApiError(503, ERROR_MESSAGES.locked);
};

/** @returns the node id */
export const beginAnew = async (
  world: World,
  engine: Engine,
  membership: Membership,
  body: JsonObject,
  listenAddr: string,
): Promise<string> => {
  if (membership.role !== 'manager') throw new ApiError(503, ERROR_MESSAGES.notManager);
  await world.clock.wait(FORCE_NEW_MS);
  if (locksAtStart(membership)) drop(world, engine, membership);
  const old = membership.cluster;
  const fresh = copyOf(old, membership.nodeId);
  old.successor = fresh;
  world.clusters.add(fresh);
  membership.cluster = fresh;
  membership.listenAddr = listenAddr;
  membership.leaderLostAtMs = undefined;
  writeSpec(world, fresh, getObject(body, 'Spec'));
  touch(world, fresh, fresh);
  updateLeadership(world, old);
  updateLeadership(world, fresh);
  settleAllNodes(world, fresh);
  world.clock.after(WORKERS_MOVE_MS, () => {
    if (!workingLeader(world, old) && membership.cluster === fresh) moveWorkers(world, old, fresh, engine);
  });
  return membership.nodeId;
};
