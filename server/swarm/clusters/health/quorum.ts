// Raft arithmetic: how many managers a cluster has, needs and can lose. All functions are pure. Sources:
// https://docs.docker.com/engine/swarm/admin_guide/ (majority of (N/2)+1) and swarmkit
// manager/role_manager.go.
import type { NodeObservation } from '../observe/observation.ts';

export type Quorum = {
  /** Members of the raft group. */
  managers: number;
  reachable: number;
  /** A majority of `managers`. */
  needed: number;
  /** How many more reachable managers can be lost. Negative if quorum is lost. */
  tolerates: number;
};

/** The fields of a node that affect the quorum. */
export type QuorumMember = Pick<NodeObservation, 'id' | 'role' | 'managerStatus' | 'status'>;

export const computeQuorum = (managers: number, reachable: number): Quorum => {
  const needed = managers === 0 ? 0 : Math.floor(managers / 2) + 1;
  return { managers, reachable, needed, tolerates: reachable - needed };
};

/**
 * Whether the node is in the raft group or joining it; a promotion counts from when it is requested. A listed
 * manager that is in no raft group and not Ready is left over from before recoverCluster.
 */
export const isRaftMember = ({ role, managerStatus, status }: QuorumMember): boolean =>
  managerStatus !== null || (role === 'MANAGER' && status.state === 'READY');
/** Whether the node's demotion has been requested but the managers have not applied it yet. */
export const isLeavingRaft = ({ role, managerStatus }: QuorumMember): boolean =>
  managerStatus !== null && role === 'WORKER';
export const isReachable = ({ managerStatus }: QuorumMember): boolean =>
  managerStatus?.reachability === 'REACHABLE';

/** Lists the members of the raft group that the others cannot reach. */
export const listMissingManagers = <Node extends QuorumMember>(nodes: readonly Node[]): Node[] =>
  nodes.filter((node) => node.managerStatus !== null && !isReachable(node));

export const getCurrentQuorum = (nodes: readonly QuorumMember[]): Quorum => {
  const members = nodes.filter(isRaftMember);
  return computeQuorum(members.length, members.filter(isReachable).length);
};

/**
 * Returns since when too few managers have been left for a quorum, or null if there are enough.
 * @param missingSince for each manager, since when it has been missing, or null if it is not.
 */
export const findQuorumLossTime = (missingSince: readonly (Date | null)[]): Date | null => {
  const { tolerates } = computeQuorum(missingSince.length, missingSince.length);
  return (
    missingSince.filter((at) => at !== null).sort((a, b) => a.getTime() - b.getTime())[tolerates] ?? null
  );
};

/** Returns the quorum after these managers have become workers. */
export const getQuorumAfterDemotion = (nodes: readonly QuorumMember[], ids: ReadonlySet<string>): Quorum =>
  getCurrentQuorum(nodes.filter(({ id }) => !ids.has(id)));

/** Returns the quorum after these workers have become reachable managers. */
export const getQuorumAfterPromotion = (nodes: readonly QuorumMember[], ids: ReadonlySet<string>): Quorum => {
  const current = getCurrentQuorum(nodes);
  const added = nodes.filter((node) => ids.has(node.id) && !isRaftMember(node)).length;
  return computeQuorum(current.managers + added, current.reachable + added);
};

export const describeEvenManagers = (managers: number): string => {
  const { tolerates } = computeQuorum(managers, managers);
  return tolerates === 0
    ? `a cluster with ${managers} managers loses its quorum if either manager fails`
    : `a cluster with ${managers} managers can lose only ${tolerates}, like a cluster with ${managers - 1}`;
};

/** Returns a warning for the operator, or null if the quorum is healthy. */
export const getQuorumAdvice = ({ managers, reachable, needed, tolerates }: Quorum): string | null => {
  if (managers === 0) return null;
  if (tolerates < 0)
    return `quorum is lost: ${reachable} of ${managers} managers are reachable, but ${needed} are needed`;
  if (reachable < managers) return `${managers - reachable} of ${managers} managers are unreachable`;
  if (managers === 1) return 'there is only one manager; if you lose it, you lose the cluster. Use three';
  if (managers % 2 === 0) return `${describeEvenManagers(managers)}; use an odd number`;
  if (managers > 7) return `${managers} managers make writes slower; Docker recommends at most seven`;
  return null;
};
