// Pure rules that decide which node is maintained next and when it may start, based on a manager's recent
// node list.

import type { Guard, Warning } from '../../../operations/operation.ts';
import type { StepReport } from '../../../operations/step-status.ts';
import { nodeSubject } from '../../../platform/finding.ts';
import { nextStep } from '../../../platform/next-step.ts';
import {
  computeQuorum,
  getCurrentQuorum,
  isRaftMember,
  isReachable,
} from '../../../swarm/clusters/health/quorum.ts';
import type { NodeObservation } from '../../../swarm/clusters/observe/observation.ts';

/**
 * Whether the node is drained or not Ready. A paused node counts as available, because it keeps running its
 * tasks.
 */
export const isNodeUnavailable = ({ availability, status }: NodeObservation): boolean =>
  availability === 'DRAIN' || status.state !== 'READY';

export const isManagerNode = (node: NodeObservation): boolean =>
  node.role === 'MANAGER' || isRaftMember(node);
const formatHostnames = (nodes: readonly NodeObservation[]): string =>
  nodes.map(({ hostname }) => hostname).join(', ');

/**
 * Sorts by role, with the leader as the last manager, because each election leaves the cluster briefly
 * without a leader. Within each group, unavailable nodes come first.
 */
export const sortForMaintenance = (
  nodes: readonly NodeObservation[],
  managersFirst = false,
): NodeObservation[] => {
  const rank = (node: NodeObservation): number =>
    (isManagerNode(node) === managersFirst ? 0 : 4) +
    (node.managerStatus?.leader ? 2 : 0) +
    (isNodeUnavailable(node) ? 0 : 1);
  return [...nodes].sort((a, b) => rank(a) - rank(b));
};

/**
 * Computes the quorum while the node's engine is stopped. A manager becomes unreachable but stays in the Raft
 * group.
 */
const getQuorumWithout = (nodes: readonly NodeObservation[], node: NodeObservation) => {
  const { managers, reachable } = getCurrentQuorum(nodes);
  return computeQuorum(managers, reachable - (isRaftMember(node) && isReachable(node) ? 1 : 0));
};

/**
 * Trips if another manager is already unreachable and the cluster could not tolerate a further failure while
 * this node is down.
 */
export const validateFaultTolerance = (nodes: readonly NodeObservation[], node: NodeObservation): Guard[] => {
  const missing = nodes.filter((other) => other.id !== node.id && isRaftMember(other) && !isReachable(other));
  const { managers, tolerates } = getQuorumWithout(nodes, node);
  return isManagerNode(node) && missing.length > 0 && tolerates < 1
    ? [
        {
          guard: 'NO_FAULT_TOLERANCE',
          isTransient: true,
          message: `${formatHostnames(missing)} of ${managers} managers cannot be reached; while ${node.hostname} is down too, ${tolerates < 0 ? 'quorum is lost' : 'no other manager may fail'}`,
          title: `while ${node.hostname} is down, ${tolerates < 0 ? 'quorum is lost' : 'no other manager may fail'}`,
          subjects: missing.map((other) => nodeSubject(other, 'is an unreachable manager')),
          nextSteps: [nextStep('Bring the unreachable managers back first')],
        },
      ]
    : [];
};

/**
 * Only warns, because taking down one of three healthy managers is normal maintenance, although no other
 * manager may fail until it is back.
 */
export const getFaultToleranceWarnings = (
  nodes: readonly NodeObservation[],
  targets: readonly NodeObservation[],
): Warning[] => {
  const managers = targets.filter((node) => isRaftMember(node) && isReachable(node));
  const [first] = managers;
  if (!first || getCurrentQuorum(nodes).tolerates < 1 || getQuorumWithout(nodes, first).tolerates >= 1)
    return [];
  const subject = managers.length === 1 ? first.hostname : `one of ${formatHostnames(managers)}`;
  return [
    {
      code: 'NO_FAULT_TOLERANCE',
      message: `while ${subject} is down, the cluster loses quorum if another manager fails`,
      target: null,
    },
  ];
};

/** With only one or two managers, none can be taken down without losing quorum. */
export const causesOutage = (nodes: readonly NodeObservation[], node: NodeObservation): boolean =>
  isManagerNode(node) && getCurrentQuorum(nodes).managers <= 2;

/** Explains why quorum would be lost without this node, or returns null. */
export const explainQuorumLoss = (
  nodes: readonly NodeObservation[],
  node: NodeObservation,
): string | null => {
  const { managers, reachable, needed, tolerates } = getQuorumWithout(nodes, node);
  return isManagerNode(node) && tolerates < 0
    ? `without ${node.hostname}, only ${reachable} of ${managers} managers would be reachable; ${needed} are needed`
    : null;
};

/**
 * Explains why the node cannot start yet, or returns null. The condition is temporary and needs no new
 * request.
 * @param selection the ids of all nodes of the maintenance.
 * @param working the ids of the nodes in progress.
 */
export const getWaitReason = (
  nodes: readonly NodeObservation[],
  next: NodeObservation,
  {
    selection,
    working,
    maxUnavailable,
    allowsOutage = false,
  }: {
    selection: ReadonlySet<string>;
    working: ReadonlySet<string>;
    maxUnavailable: number;
    allowsOutage?: boolean;
  },
): StepReport | null => {
  const unavailable = nodes.filter(
    (node) =>
      node.id !== next.id && selection.has(node.id) && (working.has(node.id) || isNodeUnavailable(node)),
  );
  if (unavailable.length >= maxUnavailable) {
    const [names, verb] = [formatHostnames(unavailable), unavailable.length === 1 ? 'is' : 'are'];
    return {
      detail: `${names} of the selection ${verb} in maintenance, drained or not Ready; at most ${maxUnavailable} may be`,
      summary: `${names} ${verb} unavailable`,
    };
  }
  // The drain and the return of any other node need a quorum.
  const started = nodes.filter(({ id }) => working.has(id));
  if (started.length > 0 && [next, ...started].some((node) => causesOutage(nodes, node)))
    return `waiting for ${formatHostnames(started)}, because a manager that the quorum needs goes alone`;
  if (!isManagerNode(next)) return null;
  const manager = nodes.find((node) => working.has(node.id) && isManagerNode(node));
  if (manager) return `manager ${manager.hostname} is in maintenance; managers go one at a time`;
  if (!nodes.some(({ managerStatus }) => managerStatus?.leader))
    return 'the managers have no leader: an election runs, or quorum is lost';
  return allowsOutage && causesOutage(nodes, next) ? null : explainQuorumLoss(nodes, next);
};
