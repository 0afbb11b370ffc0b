// Simulates how the swarm reacts when an engine is killed, frozen, disconnected or started.
import { updateLeadership } from './election.ts';
import { replayRaftEvents } from './events.ts';
import { formatGoTime } from './identifiers.ts';
import { getObject } from './json-fields.ts';
import { updateNodeHostname, updateNodeLiveness } from './liveness.ts';
import { bumpVersion, type Engine, findNodeEngine, type Membership, type World } from './model.ts';
import { canReachLeader, findWorkingLeader } from './quorum.ts';
import { becomeWorker, promote } from './roles.ts';
import { endContainersOfRestart } from './schedule.ts';

/**
 * The model time until a node sends heartbeats again, and until the leader considers a manager reachable
 * again.
 */
const RECOVERY_MS = {
  start: { ready: 600, reachable: 4_700 },
  resume: { ready: 70, reachable: 400 },
  heal: { ready: 1_000, reachable: 20_000 },
};
const LEARN_DEMOTION_MS = 1_000;

/** Updates the swarm after this machine may have become unreachable. */
export const handleNodeOffline = (world: World, membership: Membership): void => {
  const { cluster, nodeId } = membership;
  updateLeadership(world, cluster);
  const node = cluster.nodes.get(nodeId);
  if (!node) return;
  updateNodeLiveness(world, cluster, node, 0);
  // A copy of the machine may still run the node.
  updateNodeHostname(world, cluster, node);
};

/** Updates the swarm after an engine has lost this membership. A swarm ceases to exist with its last member. */
export const handleMembershipEnd = (world: World, membership: Membership): void => {
  const { cluster } = membership;
  if (![...cluster.nodes.keys()].some((id) => findNodeEngine(world, cluster, id)))
    world.clusters.delete(cluster);
  handleNodeOffline(world, membership);
};

/** A restarted engine reports its ended tasks again, with the current time. */
const reportEndedTasks = (world: World, { cluster, nodeId }: Membership): void => {
  for (const task of cluster.tasks.values())
    if (task.nodeId === nodeId && ['complete', 'failed', 'shutdown'].includes(task.state))
      task.stateAt = formatGoTime(bumpVersion(world, cluster, task));
};

const moveToSuccessor = (world: World, membership: Membership): void => {
  const { successor } = membership.cluster;
  if (!successor || findWorkingLeader(world, membership.cluster) || !findWorkingLeader(world, successor))
    return;
  membership.cluster = successor;
  membership.superseded ||= membership.role === 'manager';
  membership.role = 'worker';
  membership.controlAvailable = false;
};

/** Updates the swarm after this machine has returned, and applies the changes that the machine missed. */
export const handleNodeOnline = (world: World, engine: Engine, cause: keyof typeof RECOVERY_MS): void => {
  const { membership } = engine;
  if (!membership) return;
  engine.reachableFromMs = world.clock.nowMs() + RECOVERY_MS[cause].reachable;
  moveToSuccessor(world, membership);
  const { cluster, nodeId } = membership;
  updateLeadership(world, cluster);
  if (cause === 'start') endContainersOfRestart(world, cluster, nodeId);
  const node = cluster.nodes.get(nodeId);
  if (!node) {
    membership.stranded = membership.role === 'manager' && !cluster.members.has(nodeId);
    return;
  }
  updateNodeLiveness(world, cluster, node, RECOVERY_MS[cause].ready);
  updateNodeHostname(world, cluster, node);
  // The daemon rereads the tail of its raft log and emits it as new events.
  if (cause === 'start') reportEndedTasks(world, membership);
  if (cause === 'start' && membership.controlAvailable) replayRaftEvents(cluster, engine);
  if (!canReachLeader(world, cluster, engine)) return;
  if (node.spec.Role === 'worker' && membership.role === 'manager') {
    becomeWorker(world, cluster, node, LEARN_DEMOTION_MS);
  }
  if (node.spec.Role === 'manager' && !cluster.members.has(nodeId) && !membership.superseded)
    promote(world, cluster, node);
};

/** Puts a membership into the locked state that an engine has after a restart with autolock. */
export const lockMembership = (membership: Membership): void => {
  membership.state = 'locked';
  membership.lockedWith = membership.cluster.unlockKey;
  membership.controlAvailable = false;
  membership.unlocking = false;
};

/** Checks whether the engine needs the unlock key after its next start. */
export const isLockedAfterRestart = (membership: Membership): boolean =>
  membership.role === 'manager' &&
  getObject(membership.cluster.spec, 'EncryptionConfig').AutoLockManagers === true;
