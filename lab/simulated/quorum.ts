// Determines the leader and the quorum from the current state of the simulation.
import { type Cluster, canReach, type Engine, findNodeEngine, type World } from './model.ts';

/** How long a leader that has lost its majority still acts as the leader and serves reads. */
export const STEP_DOWN_MS = 15_000;

/**
 * Returns the engine of a raft member if it participates, which means that it is a manager and is not locked.
 */
export const findMemberEngine = (world: World, cluster: Cluster, nodeId: string): Engine | undefined => {
  const engine = findNodeEngine(world, cluster, nodeId);
  return engine?.membership?.state === 'active' && engine.membership.role === 'manager' ? engine : undefined;
};

/** Checks whether this engine can reach more than half of the raft members, including itself. */
export const hasMajority = (world: World, cluster: Cluster, viewer: Engine): boolean => {
  let reachable = 0;
  for (const nodeId of cluster.members) {
    const engine = findMemberEngine(world, cluster, nodeId);
    if (engine && canReach(viewer, engine)) reachable += 1;
  }
  return reachable * 2 > cluster.members.size;
};

/** Returns the leader's engine if it has a majority. */
export const findWorkingLeader = (world: World, cluster: Cluster): Engine | undefined => {
  const leader = cluster.leader === undefined ? undefined : findMemberEngine(world, cluster, cluster.leader);
  return leader && canReach(leader, leader) && hasMajority(world, cluster, leader) ? leader : undefined;
};

/** Checks whether this engine can reach a leader that has a majority. */
export const canReachLeader = (world: World, cluster: Cluster, viewer: Engine): boolean => {
  const leader = findWorkingLeader(world, cluster);
  return leader !== undefined && canReach(viewer, leader);
};
