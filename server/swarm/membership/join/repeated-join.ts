// A join of a host that is already a member sets labels and promotes, by the rules of those changes. It never demotes,
// removes a label or changes the availability.

import { wholeCluster } from '../../../../shared/grants.ts';
import { formatEnum } from '../../../../shared/wording.ts';
import type { Actor } from '../../../audit/actor.ts';
import type { Host } from '../../../hosts/host.ts';
import type { Run } from '../../../operations/action.ts';
import { needsPermission } from '../../../operations/needs-permission.ts';
import type { Target, Warning } from '../../../operations/operation.ts';
import { markUnchanged } from '../../../operations/unchanged.ts';
import { Failure, remedy } from '../../../platform/failure.ts';
import { hostSubject, withMessage } from '../../../platform/finding.ts';
import { mutationStep, type NextStep, nextStep, stepView } from '../../../platform/next-step.ts';
import { skep } from '../../../platform/steps/skep.ts';
import { findAddressDifferences, formatDifference } from '../../clusters/actions/member-addresses.ts';
import type { NodeObservation } from '../../clusters/observe/observation.ts';
import { suggestEndingHold } from '../../nodes/hold-step.ts';
import { withLabels } from '../../nodes/label-moves.ts';
import { hasLabels, updateLabels } from '../../nodes/labels.ts';
import { type NodeEffectDeps, withRole } from '../../nodes/node-effect.ts';
import { requireNodes } from '../../nodes/plan.ts';
import { awaitWrites, ensureManager, orderPromotions } from '../../nodes/promote.ts';
import { sortTargets } from '../../nodes/roles.ts';
import { authorizeJoinRole } from '../../tokens/join-permissions.ts';
import type { MembershipDeps } from '../deps.ts';
import { findMemberNode, type JoinPlan, type PlannedHost } from './join-plan.ts';
import { waitForJoinedNode } from './observe-join.ts';
import type { JoinContext } from './send-join.ts';

export type RepeatedJoin = {
  host: Host;
  node: NodeObservation;
  requested: PlannedHost;
  needsLabels: boolean;
  needsPromotion: boolean;
};

export const compareMember = (
  { role }: Pick<JoinPlan, 'role'>,
  requested: PlannedHost,
  host: Host,
  node: NodeObservation,
): RepeatedJoin => ({
  host,
  node,
  requested,
  needsLabels: !hasLabels(node.labels, { set: requested.labels, remove: [] }),
  needsPromotion: role === 'MANAGER' && node.role !== 'MANAGER',
});

/** Compares the hosts that were members at the last read. */
export const listMembers = ({ hosts, clusters }: MembershipDeps, plan: JoinPlan): RepeatedJoin[] =>
  plan.hosts.flatMap((requested) => {
    const host = hosts.find(requested.host);
    const node = host && findMemberNode(host, clusters, plan.cluster);
    return host && node ? compareMember(plan, requested, host, node) : [];
  });

export const needsChange = ({ needsLabels, needsPromotion }: RepeatedJoin): boolean =>
  needsLabels || needsPromotion;

/** Returns the node as it is after the join. */
export const toRejoinedNode = ({
  node,
  requested,
  needsLabels,
  needsPromotion,
}: RepeatedJoin): NodeObservation => {
  const labelled = needsLabels ? withLabels(node, { set: requested.labels, remove: [] }) : node;
  return needsPromotion ? withRole(labelled, 'MANAGER') : labelled;
};

/** @throws Failure FORBIDDEN if the actor may not make the changes by themselves. */
export const authorizeMemberChanges = (
  deps: MembershipDeps,
  actor: Actor,
  plan: JoinPlan,
  { host, needsLabels, needsPromotion }: RepeatedJoin,
): void => {
  if (needsPromotion) authorizeJoinRole(deps, actor, plan);
  const place = wholeCluster(plan.cluster);
  if (needsLabels && !deps.authorize(actor, 'node:label', place))
    throw needsPermission(
      deps,
      actor,
      place,
      `host ${host.name} is already a member, and changing its labels`,
      'node:label',
    );
};

/**
 * Other states than Down pass within seconds, so the join waits for them.
 * @throws Failure NODE_NOT_READY
 */
export const checkMemberIsUp = ({ host, node }: Pick<RepeatedJoin, 'host' | 'node'>): void => {
  if (node.status.state !== 'DOWN') return;
  throw new Failure(
    'NODE_NOT_READY',
    `host ${host.name} is already a member, but its node is Down`,
    remedy(
      'a join cannot bring it back; see why it is down: skep problems',
      nextStep(
        'A join cannot bring it back. See why it is down',
        skep.listProblems(),
        stepView('NODE', node.id),
      ),
    ),
    { subjects: [hostSubject(host)] },
  );
};

type UnappliedSetting = { detail: string; step: NextStep };

const findUnappliedRole = (
  { clusters }: MembershipDeps,
  plan: JoinPlan,
  { node }: RepeatedJoin,
): UnappliedSetting[] => {
  if (node.role !== 'MANAGER' || plan.role !== 'WORKER' || plan.isAnyRole) return [];
  const nodes = [...(clusters.find(plan.cluster)?.nodes.values() ?? [])];
  const step = nodes.some(({ id, role }) => id !== node.id && role === 'MANAGER')
    ? mutationStep('Make it a worker', skep.demoteNode(node.id))
    : nextStep('The only manager cannot become a worker. Promote another node first');
  return [{ detail: 'stays a manager', step }];
};

const findUnappliedAvailability = (
  { workload }: NodeEffectDeps,
  plan: JoinPlan,
  { node, requested }: RepeatedJoin,
): UnappliedSetting[] => {
  const availability = plan.availability ?? requested.kept ?? node.availability;
  if (availability === node.availability) return [];
  const hold = availability === 'ACTIVE' ? workload.checkHold(plan.cluster, node) : null;
  if (hold) return [{ detail: 'stays held back since the replacement', step: suggestEndingHold(hold) }];
  const word = formatEnum(availability);
  return [
    {
      detail: `keeps the availability ${formatEnum(node.availability)}, not ${word}`,
      step: mutationStep('Change the availability', skep.setAvailability(availability, [node.id])),
    },
  ];
};

/** Says that the host is a member, and which of the requested settings it still lacks afterwards. */
export const warnAboutMember = async (
  deps: MembershipDeps & NodeEffectDeps,
  plan: JoinPlan,
  member: RepeatedJoin,
): Promise<Warning[]> => {
  const { host, requested } = member;
  const addresses = await findAddressDifferences(deps.db, host, requested);
  const unapplied: UnappliedSetting[] = [
    ...findUnappliedRole(deps, plan, member),
    ...findUnappliedAvailability(deps, plan, member),
    ...addresses.map((difference) => ({
      detail: `keeps ${formatDifference(difference)}`,
      step: nextStep(`Docker sets the ${difference.setting} only when a host joins as a new node`),
    })),
  ];
  const membership = {
    code: 'ALREADY_MEMBER' as const,
    message: `host ${host.name} is already a member`,
    target: host.id,
  };
  if (unapplied.length === 0) return [membership];
  return [
    membership,
    withMessage(
      {
        code: 'MEMBER_DIFFERS',
        target: host.id,
        title: 'a join only adds labels to a member and promotes it',
        subjects: unapplied.map(({ detail }) => hostSubject(host, detail)),
        nextSteps: unapplied.map(({ step }) => step),
      },
      `host ${host.name} ${unapplied.map(({ detail }) => detail).join(', and ')}`,
    ),
  ];
};

/** The node's lock is held already, unless the difference arose after the request. */
const lockTimeoutMs = 30_000;

/**
 * Compares and checks again, because the node may have changed since validation, or while the server restarted.
 * @returns false if there was nothing to change.
 */
const updateMember = async (
  deps: MembershipDeps & NodeEffectDeps,
  run: Run,
  plan: JoinPlan,
  { host, requested, nodeId }: { host: Host; requested: PlannedHost; nodeId: string },
): Promise<boolean> => {
  const [node] = requireNodes(await deps.change.readForChange(plan.cluster), [nodeId]);
  const member = node && compareMember(plan, requested, host, node);
  if (!member) return false;
  const wasMemberAtValidation = run.operation.warnings.some(
    ({ code, target }) => code === 'ALREADY_MEMBER' && target === host.id,
  );
  if (!wasMemberAtValidation)
    for (const warning of await warnAboutMember(deps, plan, member)) run.warn(warning);
  if (!needsChange(member)) return false;
  authorizeMemberChanges(deps, run.operation.actor, plan, member);
  await run.acquireLocks([`node:${nodeId}`], lockTimeoutMs);
  if (member.needsLabels)
    await updateLabels(deps, run, plan.cluster, nodeId, { set: requested.labels, remove: [] });
  if (member.needsPromotion) await ensureManager(deps, run, plan.cluster, nodeId);
  return true;
};

export const repeatJoin = async (
  deps: MembershipDeps & NodeEffectDeps,
  { run, plan }: JoinContext,
  target: Target,
  member: { host: Host; requested: PlannedHost; nodeId: string },
): Promise<void> => {
  const { host, nodeId } = member;
  target.memberNodeId = nodeId;
  const isChanged = await updateMember(deps, run, plan, member);
  await waitForJoinedNode(deps, run, plan, host.id, nodeId);
  if (isChanged) return;
  // The promotion may have been interrupted after the node became a manager.
  if (run.resumed && plan.role === 'MANAGER') await awaitWrites(deps, run, plan.cluster, nodeId);
  markUnchanged(run, target);
};

/** Members are promoted last, in the order of promoteNodes. */
export const sortPromotions = async (deps: MembershipDeps, run: Run, plan: JoinPlan): Promise<void> => {
  const hostIds = new Map(listMembers(deps, plan).map(({ node, host }) => [node.id, host.id]));
  if (hostIds.size < 2) return;
  const nodeIds = await orderPromotions(deps, plan.cluster, [...hostIds.keys()]);
  sortTargets(
    run,
    nodeIds.flatMap((id) => hostIds.get(id) ?? []),
  );
};
