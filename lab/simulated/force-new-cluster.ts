// Implements POST /swarm/init with ForceNewCluster: one manager continues alone, with the swarm's id, tokens
// and nodes.
import { ApiError, ERROR_MESSAGES } from './api-error.ts';
import { updateLeadership } from './election.ts';
import { getNumber, getObject, type JsonObject } from './json-fields.ts';
import { resetNodeLiveness } from './liveness.ts';
import { handleNodeOffline, isLockedAfterRestart, lockMembership } from './machine.ts';
import { bumpVersion, type Cluster, canReach, type Engine, type Membership, type World } from './model.ts';
import { findWorkingLeader } from './quorum.ts';
import { mergeSwarmSpec } from './swarm-spec.ts';
import { rotateRoot } from './swarm-update.ts';

const FORCE_NEW_MS = 400;
const WORKERS_MOVE_MS = 5_000;

/** The raft log retains the previously advertised address, regardless of where the manager listens now. */
const forkCluster = (old: Cluster, nodeId: string): Cluster => ({
  ...old,
  tokenSecrets: { ...old.tokenSecrets },
  nodes: new Map(
    [...old.nodes].map(([id, node]) => [
      id,
      { ...node, stateChange: undefined, cancelRoleChange: undefined },
    ]),
  ),
  services: new Map(old.services),
  networks: new Map(old.networks),
  secretsById: new Map(old.secretsById),
  configsById: new Map(old.configsById),
  tasks: new Map(old.tasks),
  members: new Set([nodeId]),
  leader: nodeId,
  cancelElection: undefined,
  cancelRotation: undefined,
  log: [],
  successor: undefined,
});

const moveWorkers = (world: World, old: Cluster, fork: Cluster, leader: Engine): void => {
  for (const engine of world.engines) {
    const { membership } = engine;
    if (membership?.cluster !== old || membership.role !== 'worker' || !canReach(engine, leader)) continue;
    membership.cluster = fork;
  }
  resetNodeLiveness(world, fork);
};

const getForceRotate = (spec: JsonObject): number => getNumber(getObject(spec, 'CAConfig'), 'ForceRotate');

/**
 * Fields that the spec omits are preserved, except for autolock and the rotation counter, which are always
 * overwritten (moby daemon/cluster/convert/swarm.go, MergeSwarmSpecToGRPC). A changed counter rotates the
 * root CA.
 */
const writeSpec = (world: World, cluster: Cluster, requestedSpec: JsonObject): void => {
  const currentRotations = getForceRotate(cluster.spec);
  const spec = mergeSwarmSpec(requestedSpec, cluster.spec);
  const { ForceRotate: _, ...caConfig } = getObject(spec, 'CAConfig');
  const requestedRotations = getForceRotate(requestedSpec);
  cluster.spec = {
    ...spec,
    CAConfig: requestedRotations === 0 ? caConfig : { ...caConfig, ForceRotate: requestedRotations },
    EncryptionConfig: {
      AutoLockManagers: getObject(requestedSpec, 'EncryptionConfig').AutoLockManagers === true,
    },
  };
  if (requestedRotations !== currentRotations) rotateRoot(world, cluster);
  else if (cluster.nextCa) rotateRoot(world, cluster, cluster.nextCa);
};

/**
 * The engine restarts its node without the key that encrypts its files. It then considers itself outside any
 * swarm until the daemon restarts (moby daemon/cluster/swarm.go, Init; moby#36852).
 */
const dropMembership = (world: World, engine: Engine, membership: Membership): never => {
  engine.membership = undefined;
  lockMembership(membership);
  engine.droppedMembership = membership;
  handleNodeOffline(world, membership);
  throw new ApiError(503, ERROR_MESSAGES.locked);
};

/** @returns the node id */
export const forceNewCluster = async (
  world: World,
  engine: Engine,
  membership: Membership,
  body: JsonObject,
  listenAddr: string,
): Promise<string> => {
  if (membership.role !== 'manager') throw new ApiError(503, ERROR_MESSAGES.notManager);
  await world.clock.wait(FORCE_NEW_MS);
  if (isLockedAfterRestart(membership)) dropMembership(world, engine, membership);
  const old = membership.cluster;
  const fork = forkCluster(old, membership.nodeId);
  old.successor = fork;
  world.clusters.add(fork);
  membership.cluster = fork;
  membership.listenAddr = listenAddr;
  membership.leaderLostAtMs = undefined;
  writeSpec(world, fork, getObject(body, 'Spec'));
  bumpVersion(world, fork, fork);
  updateLeadership(world, old);
  updateLeadership(world, fork);
  resetNodeLiveness(world, fork);
  world.clock.after(WORKERS_MOVE_MS, () => {
    if (!findWorkingLeader(world, old) && membership.cluster === fork) moveWorkers(world, old, fork, engine);
  });
  return membership.nodeId;
};
