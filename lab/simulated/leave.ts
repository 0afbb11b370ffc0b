// Implements POST /swarm/leave and the unlocking of a manager.
import { ApiError, ERROR_MESSAGES } from './api-error.ts';
import { accessCluster } from './cluster-access.ts';
import { keepTaskContainers } from './containers.ts';
import { recordEffect, trackQuorum } from './effects.ts';
import { getString, type JsonObject } from './json-fields.ts';
import { handleMembershipEnd, handleNodeOnline } from './machine.ts';
import type { Cluster, Engine, World } from './model.ts';
import { isReachable } from './nodes.ts';
import { canReachLeader } from './quorum.ts';

const WORKER_LEAVE_MS = 900;
const MANAGER_LEAVE_MS = 400;
const PENDING_MS = 3;
const UNLOCK_MS = 1_000;
const LEADER_POLL_MS = 100;

const FORCE_HINT =
  'The only way to restore a swarm that has lost consensus is to reinitialize it with `--force-new-cluster`. Use `--force` to suppress this message.';

/** Returns moby's error for a manager that tries to leave (daemon/cluster/swarm.go). */
const createManagerLeaveError = (
  world: World,
  engine: Engine,
  cluster: Cluster,
  nodeId: string,
): ApiError => {
  const prefix = 'You are attempting to leave the swarm on a node that is participating as a manager. ';
  // Without a leader the engine cannot count the managers, so the message omits them.
  if (!canReachLeader(world, cluster, engine) || !cluster.members.has(nodeId))
    return new ApiError(503, prefix + FORCE_HINT);
  const managerCount = cluster.members.size;
  const reachable = [...cluster.members].filter((id) => isReachable(world, cluster, id)).length;
  if (reachable - 1 > managerCount / 2) return new ApiError(503, prefix + FORCE_HINT);
  if (managerCount === 1) {
    return new ApiError(
      503,
      `${prefix}Removing the last manager erases all current state of the swarm. Use \`--force\` to ignore this message. `,
    );
  }
  return new ApiError(
    503,
    `${prefix}Removing this node leaves ${reachable - 1} managers out of ${managerCount}. Without a Raft quorum your swarm will be inaccessible. ${FORCE_HINT}`,
  );
};

/**
 * @throws ApiError 503 if the engine is not in a swarm, or if it is a manager or locked and `force` is not
 * set.
 */
export const leaveSwarm = async (world: World, engine: Engine, force: boolean): Promise<void> => {
  if (engine.pendingJoin) {
    engine.pendingJoin.stop();
    return world.clock.wait(PENDING_MS);
  }
  const { membership } = engine;
  if (!membership) throw new ApiError(503, ERROR_MESSAGES.notPartOfSwarm);
  if (membership.state === 'locked' && !force) throw new ApiError(503, ERROR_MESSAGES.leaveLocked);
  const hasFailed = engine.startError !== '' && engine.cable === 'cut';
  // A node that has failed to start does not run, so it is not an active manager (moby
  // daemon/cluster/swarm.go, Leave: IsActiveManager).
  if (membership.role === 'manager' && !force && !hasFailed) {
    throw createManagerLeaveError(world, engine, membership.cluster, membership.nodeId);
  }
  await world.clock.wait(membership.role === 'manager' ? MANAGER_LEAVE_MS : WORKER_LEAVE_MS);
  if (engine.membership !== membership) return;
  if (engine.startError !== '') keepTaskContainers(engine);
  const quorum = trackQuorum(world, membership.cluster, () => {
    engine.membership = undefined;
  });
  if (hasFailed) {
    engine.startError = '';
    engine.cable = 'in';
  }
  const source = { through: engine.hostname, cluster: membership.cluster.id, subject: membership.nodeId };
  recordEffect(world, { ...source, path: 'left', old: false, new: true, quorum });
  engine.changedAtMs = world.clock.nowMs();
  handleMembershipEnd(world, membership);
};

/** GET /swarm/unlockkey. */
export const getUnlockKey = async (world: World, engine: Engine): Promise<string> =>
  (await accessCluster(world, engine, 'read')).unlockKey;

/**
 * @throws ApiError 409 if the swarm is not locked, 400 for a malformed key, 401 for a wrong key, or 503
 * outside a swarm.
 */
export const unlockSwarm = async (world: World, engine: Engine, body: JsonObject): Promise<void> => {
  const { membership } = engine;
  if (!membership) throw new ApiError(503, ERROR_MESSAGES.notInSwarm);
  if (membership.role === 'worker') throw new ApiError(503, ERROR_MESSAGES.notManager);
  if (membership.state !== 'locked') throw new ApiError(409, 'swarm is not locked');
  const key = getString(body, 'UnlockKey');
  if (!/^SWMKEY-1-[A-Za-z0-9+/]{43}$/.test(key)) throw new ApiError(400, 'invalid key string');
  await world.clock.wait(UNLOCK_MS);
  if (key !== membership.lockedWith) {
    throw new ApiError(401, 'swarm could not be unlocked: invalid key provided');
  }
  membership.state = 'active';
  membership.controlAvailable = true;
  membership.unlocking = true;
  handleNodeOnline(world, engine, 'resume');
  // The response waits for a leader without a timeout. Until then, the engine's state is pending.
  while (
    membership.state === 'active' &&
    engine.membership === membership &&
    !canReachLeader(world, membership.cluster, engine)
  )
    await world.clock.wait(LEADER_POLL_MS);
  membership.unlocking = false;
};
