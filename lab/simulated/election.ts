// Simulates leader elections: when one starts, who wins, and what each manager observes.
import { resetNodeLiveness } from './liveness.ts';
import { type Cluster, canReach, findNodeEngine, type World } from './model.ts';
import { canReachLeader, findMemberEngine, findWorkingLeader, hasMajority, STEP_DOWN_MS } from './quorum.ts';

/** Election durations in model time, based on measurements. Real elections take 10 to 27 s after a crash. */
const ELECTION_MS = { stopped: 10_000, unresponsive: 20_000, repeated: 300 };

const electLeader = (world: World, cluster: Cluster, excludedNodeId?: string): void => {
  cluster.cancelElection = undefined;
  if (cluster.leader !== excludedNodeId && findWorkingLeader(world, cluster)) return;
  const candidate = [...cluster.members].find((nodeId) => {
    const engine = findMemberEngine(world, cluster, nodeId);
    return (
      nodeId !== excludedNodeId && engine && canReach(engine, engine) && hasMajority(world, cluster, engine)
    );
  });
  if (candidate === undefined) return;
  cluster.leader = candidate;
  world.log('leader elected', { cluster: cluster.id, node: candidate });
  updateLeadership(world, cluster);
  resetNodeLiveness(world, cluster);
};

/** Transfers leadership before a node leaves the raft group. Does nothing if the node is not the leader. */
export const transferLeadership = (world: World, cluster: Cluster, nodeId: string): void => {
  if (cluster.leader === nodeId) electLeader(world, cluster, nodeId);
};

const getLeaderlessDurationMs = (world: World, cluster: Cluster): number => {
  const now = world.clock.nowMs();
  const lostAtMs = [...cluster.members].map(
    (id) => findMemberEngine(world, cluster, id)?.membership?.leaderLostAtMs ?? now,
  );
  return now - Math.min(now, ...lostAtMs);
};

/**
 * Must be called after every change to which engines run, can reach each other or are raft members. It starts
 * or cancels an election, records when each manager lost its leader, and wakes the requests that wait for a
 * leader.
 */
export const updateLeadership = (world: World, cluster: Cluster): void => {
  const now = world.clock.nowMs();
  if (findWorkingLeader(world, cluster)) {
    cluster.cancelElection?.();
    cluster.cancelElection = undefined;
  } else if (!cluster.cancelElection && cluster.leader !== undefined) {
    const oldLeader = findNodeEngine(world, cluster, cluster.leader);
    const isUnresponsive = oldLeader !== undefined && oldLeader.process !== 'stopped';
    const firstElectionMs = isUnresponsive ? ELECTION_MS.unresponsive : ELECTION_MS.stopped;
    const delayMs =
      getLeaderlessDurationMs(world, cluster) > STEP_DOWN_MS ? ELECTION_MS.repeated : firstElectionMs;
    cluster.cancelElection = world.clock.after(delayMs, () => electLeader(world, cluster));
  }
  for (const nodeId of cluster.members) {
    const engine = findMemberEngine(world, cluster, nodeId);
    if (!engine?.membership) continue;
    if (canReachLeader(world, cluster, engine)) {
      engine.membership.leaderLostAtMs = undefined;
    } else if (engine.membership.leaderLostAtMs === undefined) {
      engine.membership.leaderLostAtMs = now;
      engine.membership.wasLeader = cluster.leader === nodeId;
    }
  }
  for (const wake of [...world.waiters]) wake();
};
