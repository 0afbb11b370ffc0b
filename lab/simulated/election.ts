// Simulates leader elections: when one starts, who wins, and what each manager observes.
import { settleAllNodes } from './liveness.ts';
import { type Cluster, canTalk, engineOf, type World } from './model.ts';
import { hasMajority, memberEngine, STEP_DOWN_MS, seesLeader, workingLeader } from './quorum.ts';

/** Election durations in model time, based on measurements. Real elections take 10 to 27 s after a crash. */
const ELECTION_MS = { stopped: 10_000, unresponsive: 20_000, repeated: 300 };

const electLeader = (world: World, cluster: Cluster, excludedNodeId?: string): void => {
  cluster.cancelElection = undefined;
  if (cluster.leader !== excludedNodeId && workingLeader(world, cluster)) return;
  const candidate = [...cluster.members].find((nodeId) => {
    const engine = memberEngine(world, cluster, nodeId);
    return (
      nodeId !== excludedNodeId && engine && canTalk(engine, engine) && hasMajority(world, cluster, engine)
    );
  });
  if (candidate === undefined) return;
  cluster.leader = candidate;
  world.log('leader elected', { cluster: cluster.id, node: candidate });
  updateLeadership(world, cluster);
  settleAllNodes(world, cluster);
};

/** Transfers leadership before a node leaves the raft group. Does nothing if the node is not the leader. */
export const transferLeadership = (world: World, cluster: Cluster, nodeId: string): void => {
  if (cluster.leader === nodeId) electLeader(world, cluster, nodeId);
};

const getLeaderlessDurationMs = (world: World, cluster: Cluster): number => {
  const now = world.clock.nowMs();
  const lostAtMs = [...cluster.members].map(
    (id) => memberEngine(world, cluster, id)?.membership?.leaderLostAtMs ?? now,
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
  if (workingLeader(world, cluster)) {
    cluster.cancelElection?.();
    cluster.cancelElection = undefined;
  } else if (!cluster.cancelElection && cluster.leader !== undefined) {
    const oldLeader = engineOf(world, cluster, cluster.leader);
    const isUnresponsive = oldLeader !== undefined && oldLeader.process !== 'stopped';
    const firstElectionMs = isUnresponsive ? ELECTION_MS.unresponsive : ELECTION_MS.stopped;
    const delayMs =
      getLeaderlessDurationMs(world, cluster) > STEP_DOWN_MS ? ELECTION_MS.repeated : firstElectionMs;
    cluster.cancelElection = world.clock.after(delayMs, () => electLeader(world, cluster));
  }
  for (const nodeId of cluster.members) {
    const engine = memberEngine(world, cluster, nodeId);
    if (!engine?.membership) continue;
    if (seesLeader(world, cluster, engine)) {
      engine.membership.leaderLostAtMs = undefined;
    } else if (engine.membership.leaderLostAtMs === undefined) {
      engine.membership.leaderLostAtMs = now;
      engine.membership.ledBefore = cluster.leader === nodeId;
    }
  }
  for (const wake of [...world.waiters]) wake();
};
