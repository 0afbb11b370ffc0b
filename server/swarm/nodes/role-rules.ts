// What promotions and demotions are judged by, on nodes as a manager listed them. Pure. The arithmetic: clusters/quorum.ts.

import type { ValidationResult } from '../../operations/action.ts';
import type { Guard, Impact, Warning } from '../../operations/operation.ts';
import { Failure } from '../../platform/failure.ts';
import {
  getCurrentQuorum,
  getQuorumAfterDemotion,
  getQuorumAfterPromotion,
  isLeavingRaft,
  isRaftMember,
  isReachable,
  type Quorum,
} from '../clusters/health/quorum.ts';
import type { NodeObservation } from '../clusters/observe/observation.ts';

export const noImpact: Impact = {
  managersBefore: null,
  managersAfter: null,
  reachableAfter: null,
  toleratesBefore: null,
  toleratesAfter: null,
  tasksMoving: null,
  servicesWithGap: null,
  unplaceable: null,
  standaloneContainers: null,
};

/** What a change of the managers means in numbers. */
export const impactOf = (before: Quorum, after: Quorum): Impact => ({
  ...noImpact,
  managersBefore: before.managers,
  managersAfter: after.managers,
  reachableAfter: after.reachable,
  toleratesBefore: before.tolerates,
  toleratesAfter: after.tolerates,
});

/** An even number of managers, or more than seven. */
export const evenOrMany = ({ managers }: Quorum): Warning[] => [
  ...(managers > 0 && managers % 2 === 0
    ? [
        {
          code: 'EVEN_MANAGERS',
          message: `${managers} managers tolerate no more failures than ${managers - 1}`,
          target: null,
        },
      ]
    : []),
  ...(managers > 7
    ? [
        {
          code: 'MANY_MANAGERS',
          message: `${managers} managers make writes slower; Docker recommends at most seven`,
          target: null,
        },
      ]
    : []),
];

/** Who may go and come is not known without a leader. */
const checkLeader = (nodes: readonly NodeObservation[]): void => {
  if (!nodes.some(({ managerStatus }) => managerStatus?.leader))
    throw new Failure(
      'NO_LEADER',
      'the managers have no leader: an election runs, or quorum is lost',
      'wait for the election, then try again',
    );
};

/** Asks nothing of nodes that are managers already. */
export const judgePromotion = (
  nodes: readonly NodeObservation[],
  targets: readonly NodeObservation[],
): Required<ValidationResult> => {
  const notReady = targets.find(({ status, role }) => status.state !== 'READY' && role === 'WORKER');
  if (notReady)
    throw new Failure(
      'NODE_NOT_READY',
      `node ${notReady.hostname} is ${notReady.status.state}, not READY`,
      'bring the node back first',
    );
  checkLeader(nodes);
  const after = getQuorumAfterPromotion(nodes, new Set(targets.map(({ id }) => id)));
  return { guards: [], warnings: evenOrMany(after), impact: impactOf(getCurrentQuorum(nodes), after) };
};

/** The unreachable first, for it gives tolerance back; the leader last, for it moves the leadership. */
export const demotionOrder = (targets: readonly NodeObservation[]): NodeObservation[] => {
  const rank = (node: NodeObservation): number =>
    !isReachable(node) ? 0 : node.managerStatus?.leader ? 2 : 1;
  return [...targets].sort((a, b) => rank(a) - rank(b));
};

/**
 * Each step in the order of acting must keep a majority, whether a demotion that somebody has asked for already and
 * that the managers put off is carried out meanwhile or not.
 */
const checkQuorum = (
  nodes: readonly NodeObservation[],
  managers: readonly NodeObservation[],
  leaving: readonly NodeObservation[],
): void => {
  const gone = new Set<string>();
  for (const node of demotionOrder(managers)) {
    gone.add(node.id);
    for (const without of [gone, new Set([...gone, ...leaving.map(({ id }) => id)])]) {
      const then = getQuorumAfterDemotion(nodes, without);
      if (then.tolerates < 0)
        throw new Failure(
          'WOULD_LOSE_QUORUM',
          `without ${node.hostname}, only ${then.reachable} of ${then.managers} managers would be reachable; ${then.needed} are needed`,
          'bring the unreachable managers back first',
        );
    }
  }
};

/** Asks nothing of nodes that are no managers. */
export const judgeDemotion = (
  nodes: readonly NodeObservation[],
  targets: readonly NodeObservation[],
): Required<ValidationResult> => {
  const managers = targets.filter(isRaftMember);
  const before = getCurrentQuorum(nodes);
  if (managers.length === 0) return { guards: [], warnings: [], impact: impactOf(before, before) };
  checkLeader(nodes);
  const leaving = nodes.filter(isLeavingRaft);
  const gone = new Set([...managers, ...leaving].map(({ id }) => id));
  if (!nodes.some((node) => isRaftMember(node) && !gone.has(node.id)))
    throw new Failure('LAST_MANAGER', 'no manager would remain', 'keep one, or dissolve the cluster');
  checkQuorum(nodes, managers, leaving);
  const after = getQuorumAfterDemotion(nodes, gone);
  const guards: Guard[] = [];
  const meanwhile = getQuorumAfterDemotion(nodes, new Set(managers.map(({ id }) => id)));
  const worst = meanwhile.tolerates < after.tolerates ? meanwhile : after;
  if (before.tolerates >= 1 && worst.tolerates < 1)
    guards.push({
      guard: 'NO_FAULT_TOLERANCE',
      message: `${before.managers} managers tolerate the loss of ${before.tolerates}; ${worst.managers} would tolerate none`,
    });
  const unreachable = nodes.filter(
    (node) => node.managerStatus !== null && !isReachable(node) && !gone.has(node.id),
  );
  if (unreachable.length > 0 && managers.some(isReachable))
    guards.push({
      guard: 'UNREACHABLE_MANAGER',
      message: `manager ${unreachable.map(({ hostname }) => hostname).join(', ')} is unreachable, and you would remove a reachable one`,
    });
  const leader = managers.find(({ managerStatus }) => managerStatus?.leader);
  const warnings = evenOrMany(after);
  if (leader)
    warnings.push({
      code: 'LEADER_MOVES',
      message: `${leader.hostname} is the leader; another manager takes over first, which can delay requests by up to a second`,
      target: leader.id,
    });
  return { guards, warnings, impact: impactOf(before, after) };
};
