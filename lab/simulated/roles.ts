// Simulates promotion and demotion: the steps from the desired role (Spec.Role) to raft membership, with
// measured timings.

import { grpcError } from './api-error.ts';
import { changeRaftMembership } from './effects.ts';
import { transferLeadership, updateLeadership } from './election.ts';
import { replayRaftEvents } from './events.ts';
import {
  type Cluster,
  type Engine,
  findNodeEngine,
  type Membership,
  type SwarmNode,
  type World,
} from './model.ts';
import { isReachable, writeNode } from './nodes.ts';
import { scheduleTransition } from './postpone.ts';
import { canReachLeader } from './quorum.ts';

const OBSERVED_MS = 7;
const RAFT_JOIN_MS = 550;
const CONTROL_MS = 480;
const DEMOTED_MS = 20;
/** An engine that fails to become a manager retries at this interval. */
const RETRY_MS = 1_000;
/** The old leader's control socket is briefly unavailable, and then forwards requests for a while. */
const HANDOVER_MS = 300;
const OLD_LEADER_FORWARDS_MS = 5_000;
/**
 * A node that is promoted within this time of its demotion becomes a manager only `SLOW_PROMOTION_MS` after
 * that demotion.
 */
const SLOW_WINDOW_MS = 8_000;
const SLOW_PROMOTION_MS = 32_000;

/**
 * Opens the manager's control socket for cluster requests. Its event stream starts by replaying the raft log.
 */
const openControlSocket = (cluster: Cluster, engine: Engine, membership: Membership): void => {
  membership.controlAvailable = true;
  replayRaftEvents(cluster, engine);
};

const addMember = (world: World, cluster: Cluster, node: SwarmNode, membership: Membership): void => {
  membership.role = 'manager';
  changeRaftMembership(world, cluster, node.id, 'enter');
  // A majority of two needs the new member's copy of the log. A short log takes no time to copy.
  if (cluster.members.size !== 2 || !world.held.has('raftCatchUp')) return;
  cluster.isCatchingUp = true;
  scheduleTransition(world, 'raftCatchUp', 0, () => {
    cluster.isCatchingUp = false;
  });
};

/** Adds a node that joined with the manager token to the raft group. Its control socket opens immediately. */
export const joinRaft = (world: World, cluster: Cluster, node: SwarmNode): void => {
  const engine = findNodeEngine(world, cluster, node.id);
  if (!engine?.membership) return;
  addMember(world, cluster, node, engine.membership);
  openControlSocket(cluster, engine, engine.membership);
  updateLeadership(world, cluster);
};

/**
 * Adds a promoted node to the raft group. The leader counts it immediately, but its control socket opens a
 * moment later.
 */
const enterRaft = (world: World, cluster: Cluster, node: SwarmNode): void => {
  const membership = findNodeEngine(world, cluster, node.id)?.membership;
  if (!membership) return;
  addMember(world, cluster, node, membership);
  writeNode(world, cluster, node);
  writeNode(world, cluster, node);
  updateLeadership(world, cluster);
  world.clock.after(CONTROL_MS, () => {
    const engine = findNodeEngine(world, cluster, node.id);
    if (engine?.membership === membership && membership.role === 'manager')
      openControlSocket(cluster, engine, membership);
  });
};

const canJoinRaft = (cluster: Cluster, engine: Engine): boolean =>
  engine.onlyRaftAddress === undefined ||
  [...cluster.members].some((id) => cluster.nodes.get(id)?.address === engine.onlyRaftAddress);

const formatRaftJoinError = ({ onlyRaftAddress }: Engine): string =>
  `manager stopped: can't initialize raft node: rpc error: code = Unavailable desc = connection error: desc = "transport: Error while dialing dial tcp ${onlyRaftAddress}:2377: connect: connection refused"`;

/** These are the words of Engine 26.1. */
const formatManagerPortError = ({ address, managerPortRule }: Engine): string => {
  const [code, cause] =
    managerPortRule === 'DROP'
      ? [
          'DeadlineExceeded',
          'received context error while waiting for new LB policy update: context deadline exceeded',
        ]
      : [
          'Unavailable',
          `connection error: desc = "transport: Error while dialing: dial tcp ${address}:2377: connect: connection refused"`,
        ];
  return `manager stopped: can't initialize raft node: rpc error: code = ${code} desc = could not connect to prospective new cluster member using its advertised address: rpc error: code = ${code} desc = ${cause}`;
};

/** Executes a promotion after the spec was updated. An offline node joins the raft group when it returns. */
export const promote = (world: World, cluster: Cluster, node: SwarmNode): void => {
  const sinceDemotionMs = world.clock.nowMs() - node.demotedAtMs;
  const joinMs = sinceDemotionMs < SLOW_WINDOW_MS ? SLOW_PROMOTION_MS - sinceDemotionMs : RAFT_JOIN_MS;
  node.cancelRoleChange?.();
  const cancelObserved = world.clock.after(OBSERVED_MS, () => {
    if (node.observedRole === 'manager') return;
    node.observedRole = 'manager';
    writeNode(world, cluster, node, { 'role.new': 'manager', 'role.old': 'worker' });
  });
  let cancelJoin = (): void => {};
  const join = (): void => {
    node.cancelRoleChange = undefined;
    const engine = findNodeEngine(world, cluster, node.id);
    if (node.spec.Role !== 'manager' || !engine || !canReachLeader(world, cluster, engine)) return;
    if (!canJoinRaft(cluster, engine) || engine.managerPortRule) {
      engine.startError = canJoinRaft(cluster, engine)
        ? formatManagerPortError(engine)
        : formatRaftJoinError(engine);
      cancelJoin = world.clock.after(RETRY_MS, join);
      return;
    }
    engine.startError = '';
    enterRaft(world, cluster, node);
  };
  cancelJoin = scheduleTransition(world, 'promotion', joinMs, join);
  node.cancelRoleChange = () => {
    cancelObserved();
    cancelJoin();
  };
};

/**
 * Checks the preconditions of a demotion, in swarmkit's order (manager/controlapi/node.go).
 * @throws ApiError 400 for the last manager or a loss of quorum, or 404 for a manager that is not in the raft
 * group yet.
 */
export const assertDemotable = (world: World, cluster: Cluster, node: SwarmNode): void => {
  const managers = [...cluster.nodes.values()].filter((other) => other.spec.Role === 'manager');
  if (managers.length === 1) {
    throw grpcError('FailedPrecondition', 'attempting to demote the last manager of the swarm');
  }
  if (!cluster.members.has(node.id)) throw grpcError('NotFound', "can't find manager in raft memberlist");
  const reachable = [...cluster.members].filter((id) => id !== node.id && isReachable(world, cluster, id));
  if (reachable.length < Math.floor((cluster.members.size - 1) / 2) + 1) {
    throw grpcError(
      'FailedPrecondition',
      "can't remove member from the raft: this would result in a loss of quorum",
    );
  }
};

/** Switches a node's own engine to the worker role after it has learned of its demotion. */
export const becomeWorker = (world: World, cluster: Cluster, node: SwarmNode, afterMs: number): void => {
  const membership = findNodeEngine(world, cluster, node.id)?.membership;
  if (!membership) return;
  membership.role = 'worker';
  membership.handoverUntilMs = afterMs > 0 ? world.clock.nowMs() + HANDOVER_MS : 0;
  world.clock.after(afterMs, () => {
    if (membership.role === 'worker') membership.controlAvailable = false;
  });
};

/**
 * The first renewal ends with a manager's certificate, and the node opens a new session. A real engine repeats the
 * renewal within ten seconds, and this one at once unless a test postpones it.
 */
const renewCertificate = (world: World, cluster: Cluster, node: SwarmNode): void => {
  const writeTwice = (): void => {
    writeNode(world, cluster, node);
    writeNode(world, cluster, node);
  };
  writeTwice();
  if (world.held.has('workerCertificate'))
    node.cancelRoleChange = scheduleTransition(world, 'workerCertificate', 0, writeTwice);
  else writeTwice();
};

/** Executes a demotion after the spec was updated. */
export const demote = (world: World, cluster: Cluster, node: SwarmNode): void => {
  node.demotedAtMs = world.clock.nowMs();
  node.cancelRoleChange?.();
  const demotionDelayMs = findNodeEngine(world, cluster, node.id)?.demotionDelayMs ?? 0;
  node.cancelRoleChange = scheduleTransition(world, 'demotion', DEMOTED_MS + demotionDelayMs, () => {
    node.cancelRoleChange = undefined;
    const wasLeader = cluster.leader === node.id;
    writeNode(world, cluster, node);
    writeNode(world, cluster, node);
    transferLeadership(world, cluster, node.id);
    changeRaftMembership(world, cluster, node.id, 'leave');
    const engine = findNodeEngine(world, cluster, node.id);
    if (engine && canReachLeader(world, cluster, engine))
      becomeWorker(world, cluster, node, wasLeader ? OLD_LEADER_FORWARDS_MS : 0);
    updateLeadership(world, cluster);
    const commitRole = (): void => {
      node.observedRole = 'worker';
      writeNode(world, cluster, node, { 'role.new': 'worker', 'role.old': 'manager' });
      if (engine && canReachLeader(world, cluster, engine)) renewCertificate(world, cluster, node);
    };
    if (world.held.has('workerRole'))
      node.cancelRoleChange = scheduleTransition(world, 'workerRole', 0, commitRole);
    else commitRole();
  });
};
