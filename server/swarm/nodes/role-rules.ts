// Validates promotions and demotions against the nodes that a manager listed. All functions are pure. The
// arithmetic is in clusters/health/quorum.ts.

import type { ValidationResult } from '../../operations/action.ts';
import type { Guard, Impact, Warning } from '../../operations/operation.ts';
import { noImpact } from '../../operations/task-effect.ts';
import { Failure } from '../../platform/failure.ts';
import { nodeSubject } from '../../platform/finding.ts';
import { nextStep, viewStep } from '../../platform/next-step.ts';
import { skep } from '../../platform/steps/skep.ts';
import {
  describeEvenManagers,
  getCurrentQuorum,
  getQuorumAfterDemotion,
  getQuorumAfterPromotion,
  isLeavingRaft,
  isRaftMember,
  isReachable,
  listMissingManagers,
  type Quorum,
} from '../clusters/health/quorum.ts';
import type { NodeObservation } from '../clusters/observe/observation.ts';

/** Expresses a change of managers in numbers. */
export const toQuorumImpact = (before: Quorum, after: Quorum): Impact => ({
  ...noImpact,
  managersBefore: before.managers,
  managersAfter: after.managers,
  reachableAfter: after.reachable,
  toleratesBefore: before.tolerates,
  toleratesAfter: after.tolerates,
});

/**
 * Warns about an even number of managers, or more than seven.
 * @param remaining the nodes that stay. If a manager among them is missing, an odd number is not the remedy.
 */
export const warnAboutManagerCount = (
  { managers }: Quorum,
  remaining: readonly NodeObservation[],
): Warning[] => [
  ...(managers > 0 && managers % 2 === 0 && listMissingManagers(remaining).length === 0
    ? [
        {
          code: 'EVEN_MANAGERS' as const,
          message: describeEvenManagers(managers),
          target: null,
          nextSteps: [nextStep('Use an odd number of managers')],
        },
      ]
    : []),
  ...(managers > 7
    ? [
        {
          code: 'MANY_MANAGERS' as const,
          message: `${managers} managers make writes slower; Docker recommends at most seven`,
          target: null,
        },
      ]
    : []),
];

/** Without a leader, it is impossible to know which managers can safely join or leave. */
const checkLeader = (nodes: readonly NodeObservation[]): void => {
  if (!nodes.some(({ managerStatus }) => managerStatus?.leader))
    throw new Failure(
      'NO_LEADER',
      'the managers have no leader: an election runs, or quorum is lost',
      'wait for the election, then try again',
    );
};

/** Nodes that are already managers are not checked. */
export const checkPromotionRules = (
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
  return {
    guards: [],
    warnings: warnAboutManagerCount(after, nodes),
    impact: toQuorumImpact(getCurrentQuorum(nodes), after),
  };
};

/**
 * Unreachable managers come first, because demoting them restores fault tolerance. The leader comes last,
 * because demoting it moves the leadership.
 */
export const sortForDemotion = (targets: readonly NodeObservation[]): NodeObservation[] => {
  const rank = (node: NodeObservation): number =>
    !isReachable(node) ? 0 : node.managerStatus?.leader ? 2 : 1;
  return [...targets].sort((a, b) => rank(a) - rank(b));
};

/**
 * Every step, in execution order, must preserve a majority, whether or not the managers apply an earlier,
 * deferred demotion in the meantime.
 */
const checkQuorum = (
  nodes: readonly NodeObservation[],
  managers: readonly NodeObservation[],
  leaving: readonly NodeObservation[],
): void => {
  const demotedIds = new Set<string>();
  for (const node of sortForDemotion(managers)) {
    demotedIds.add(node.id);
    for (const without of [demotedIds, new Set([...demotedIds, ...leaving.map(({ id }) => id)])]) {
      const quorum = getQuorumAfterDemotion(nodes, without);
      if (quorum.tolerates < 0)
        throw new Failure(
          'WOULD_LOSE_QUORUM',
          `without ${node.hostname}, only ${quorum.reachable} of ${quorum.managers} managers would be reachable; ${quorum.needed} are needed`,
          'bring the unreachable managers back first',
          { isRetryable: true },
        );
    }
  }
};

/** Nodes that are not managers are ignored. */
export const checkDemotionRules = (
  nodes: readonly NodeObservation[],
  targets: readonly NodeObservation[],
): Required<ValidationResult> => {
  const managers = targets.filter(isRaftMember);
  const before = getCurrentQuorum(nodes);
  if (managers.length === 0) return { guards: [], warnings: [], impact: toQuorumImpact(before, before) };
  checkLeader(nodes);
  const leaving = nodes.filter(isLeavingRaft);
  const demotedIds = new Set([...managers, ...leaving].map(({ id }) => id));
  if (!nodes.some((node) => isRaftMember(node) && !demotedIds.has(node.id)))
    throw new Failure(
      'LAST_MANAGER',
      'no manager would remain',
      'keep one, or shut the cluster down with skep cluster dissolve',
    );
  checkQuorum(nodes, managers, leaving);
  const after = getQuorumAfterDemotion(nodes, demotedIds);
  const guards: Guard[] = [];
  const intermediate = getQuorumAfterDemotion(nodes, new Set(managers.map(({ id }) => id)));
  const worst = intermediate.tolerates < after.tolerates ? intermediate : after;
  if (before.tolerates >= 1 && worst.tolerates < 1)
    guards.push({
      guard: 'NO_FAULT_TOLERANCE',
      message: `${before.managers} managers tolerate the loss of ${before.tolerates}; ${worst.managers} would tolerate none`,
      title: 'afterwards, no manager may fail',
      nextSteps: [viewStep('Promote another node first', skep.promoteNodes(['NODE']))],
    });
  const remaining = nodes.filter(({ id }) => !demotedIds.has(id));
  const unreachable = listMissingManagers(remaining);
  if (unreachable.length > 0 && managers.some(isReachable))
    guards.push({
      guard: 'UNREACHABLE_MANAGER',
      isTransient: true,
      message: `manager ${unreachable.map(({ hostname }) => hostname).join(', ')} is unreachable, and you would remove a reachable one`,
      title: 'you would remove a reachable manager while another is unreachable',
      subjects: unreachable.map((node) => nodeSubject(node, 'is an unreachable manager')),
      nextSteps: [nextStep('Bring the unreachable managers back, or demote them first')],
    });
  const leader = managers.find(({ managerStatus }) => managerStatus?.leader);
  const warnings = warnAboutManagerCount(after, remaining);
  if (leader)
    warnings.push({
      code: 'LEADER_MOVES',
      message: `${leader.hostname} is the leader; another manager takes over first, which can delay requests by up to a second`,
      target: leader.id,
      title: `${leader.hostname} is the leader`,
      subjects: [nodeSubject(leader, 'hands over to another manager, which can delay requests by a second')],
    });
  return { guards, warnings, impact: toQuorumImpact(before, after) };
};
