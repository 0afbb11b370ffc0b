// Validates a replacement, and completes its plan with the settings of the old node.

import { withoutPinLabels } from '../../../../shared/service-pins.ts';
import { getReachableHost } from '../../../hosts/actions.ts';
import type { Host } from '../../../hosts/host.ts';
import type { ValidationWithEffect } from '../../../operations/action.ts';
import type { Guard, Impact, Operation, Warning } from '../../../operations/operation.ts';
import { predictUnchanged } from '../../../operations/unchanged.ts';
import { Failure, remedy } from '../../../platform/failure.ts';
import { hostSubject, nodeSubject } from '../../../platform/finding.ts';
import { nextStep } from '../../../platform/next-step.ts';
import { remedies } from '../../../platform/remedies.ts';
import { validateSteps } from '../../../swarm/child-operations/validate-steps.ts';
import {
  computeQuorum,
  getCurrentQuorum,
  getQuorumAfterDemotion,
  isReachable,
} from '../../../swarm/clusters/health/quorum.ts';
import {
  findLatestWithSettings,
  listMemberships,
  wasCopyOfNode,
} from '../../../swarm/membership/host-memberships.ts';
import { checkMemberIsUp } from '../../../swarm/membership/join/repeated-join.ts';
import { toPromotedManager, warnAboutMissingManagers } from '../../../swarm/nodes/new-managers.ts';
import { toQuorumImpact, warnAboutManagerCount } from '../../../swarm/nodes/role-rules.ts';
import type { ReplacementDeps } from './deps.ts';
import {
  listSteps,
  mustHold,
  type ReplacementPlan,
  type ReplacementState,
  readReplacementState,
} from './plan.ts';
import {
  warnAboutHeldNode,
  warnAboutInheritedAvailability,
  warnAboutLostManager,
  warnAboutOldData,
  warnAboutStrandedServices,
  warnAboutWorkingMember,
} from './warnings.ts';

/** These warnings of a single step are wrong for the replacement as a whole. */
const supersededCodes: ReadonlySet<string> = new Set([
  'EVEN_MANAGERS',
  'MANY_MANAGERS',
  'MANAGERS_MISSING',
  'PREVIOUS_NODE',
]);

/** The old manager is removed before the new one gets its address. */
const isObsolete = ({ oldNodeIds }: ReplacementPlan, finding: Guard | Warning): boolean =>
  'guard' in finding
    ? finding.guard === 'MANAGER_ADDRESS_TAKEN' && oldNodeIds.includes(finding.subjects?.[0]?.id ?? '')
    : supersededCodes.has(finding.code);

const switchOff = (name: string) =>
  remedy(
    'switch the old machine off; if it is off, wait until Skep has noticed that',
    nextStep(`Switch the old ${name} off. If it is off, try again in a minute`),
  );

/** @throws Failure HOST_CONNECTED or NODE_NOT_DOWN if the old machine answers. */
export const checkOldMachineGone = (
  { hosts, agentConnections }: ReplacementDeps,
  { hostId, name }: ReplacementPlan,
  { oldNodes }: ReplacementState,
): void => {
  const connected = [hosts.find(hostId), ...oldNodes.map(({ id }) => hosts.findByNode(id))].find(
    (host) => host && agentConnections.get(host.id),
  );
  if (connected)
    throw new Failure(
      'HOST_CONNECTED',
      `the old machine still answers: the agent of ${connected.name} is connected`,
      switchOff(connected.name),
      { title: 'the old machine still answers', subjects: [hostSubject(connected, 'has a connected agent')] },
    );
  const alive = oldNodes.find((node) => node.status.state !== 'DOWN' || isReachable(node));
  if (!alive) return;
  const detail =
    alive.status.state === 'DOWN' ? 'is Down, but the other managers still reach its address' : 'is not Down';
  throw new Failure(
    'NODE_NOT_DOWN',
    `the old machine may still run: ${alive.hostname} ${detail}`,
    switchOff(name),
    {
      title: 'the old machine may still run',
      subjects: [nodeSubject(alive, detail)],
    },
  );
};

/** @returns whether the old host was a manager. */
const inheritSettings = (
  { clusters, hosts }: ReplacementDeps,
  plan: ReplacementPlan,
  old: Host,
  replacement: Host,
): boolean => {
  const isNodeOfOriginal = (nodeId: string): boolean => {
    const node = clusters.findByNode(nodeId)?.nodes.get(nodeId);
    const owner = hosts.find(node?.hostId ?? '');
    // A host with the same engine is the same machine with a new agent.
    return wasCopyOfNode(old, node) && owner?.id !== replacement.id && owner?.engineId !== old.engineId;
  };
  const memberships = listMemberships(clusters, old).filter(
    ({ clusterId, nodeId }) => clusterId === plan.clusterId && !isNodeOfOriginal(nodeId),
  );
  const settings = findLatestWithSettings(memberships)?.settings;
  plan.predecessors.unshift(...[old, ...old.replaces].map(({ id, name }) => ({ id, name })));
  plan.name = old.name;
  // A former copy has a membership in the node of its original.
  const isOwnNode = (id: string): boolean =>
    id === old.membership?.nodeId || (hosts.findByMember(id) ?? old).id === old.id;
  // If only the agent was reinstalled, the new host is the old node.
  plan.oldNodeIds = memberships
    .map(({ nodeId }) => nodeId)
    .filter(isOwnNode)
    .filter((id) => id !== replacement.report?.swarm?.nodeId);
  plan.labels = Object.entries(withoutPinLabels(settings?.labels ?? {})).map(([key, value]) => ({
    key,
    value,
  }));
  plan.availability = settings?.availability ?? 'ACTIVE';
  return settings?.role === 'MANAGER';
};

const predictQuorum = (
  { hosts }: ReplacementDeps,
  { oldNodeIds }: ReplacementPlan,
  { nodes, member, futureNode }: ReplacementState,
): { impact?: Impact; warnings: Warning[] } => {
  const before = getCurrentQuorum(nodes);
  const remaining = getQuorumAfterDemotion(nodes, new Set(oldNodeIds));
  const added = Number(futureNode.role === 'MANAGER' && member?.role !== 'MANAGER');
  if (added === 0 && remaining.managers === before.managers) return { warnings: [] };
  const after = computeQuorum(remaining.managers + added, remaining.reachable + added);
  const others = nodes.filter(({ id }) => !oldNodeIds.includes(id));
  // Without a host, no step suggests that it replaces a second manager.
  const newManagers = added ? [{ ...toPromotedManager(hosts, futureNode), host: null }] : [];
  return {
    impact: toQuorumImpact(before, after),
    warnings: [
      ...warnAboutMissingManagers(hosts, others, newManagers, after),
      ...warnAboutManagerCount(after, others),
    ],
  };
};

export const validateReplacement = async (
  deps: ReplacementDeps,
  plan: ReplacementPlan,
  operation: Operation,
): Promise<ValidationWithEffect> => {
  const { hostId, replacementId, clusterId, role } = plan;
  const replacement = getReachableHost(deps, replacementId);
  const old = deps.hosts.find(hostId);
  if (!old && !replacement.replaces.some(({ id }) => id === hostId))
    throw new Failure('NOT_FOUND', `no host ${plan.name}`, remedies.listHosts);
  if (clusterId === null && role === 'MANAGER')
    throw new Failure(
      'NOT_IN_SWARM',
      `${plan.name} is in no cluster, so its replacement cannot become a manager`,
      remedy('omit the role', nextStep('Repeat it without a role')),
    );
  // The settings of a listed node come from the cache, which this read updates.
  if (clusterId !== null) await deps.change.readForChange(clusterId);
  plan.predecessors = replacement.replaces.map(({ id, name }) => ({ id, name }));
  const wasManager = old !== null && inheritSettings(deps, plan, old, replacement);
  const current = await readReplacementState(deps, plan);
  const { member, futureNode } = current;
  // A repeat leaves the availability alone, unless its promotion could start a service without its data.
  if (!old && member?.availability === 'ACTIVE' && member.role !== futureNode.role)
    plan.availability = 'ACTIVE';
  checkOldMachineGone(deps, plan, current);
  if (member) checkMemberIsUp({ host: replacement, node: member });

  const steps = listSteps(deps, plan, current);
  const result = await validateSteps(deps, { clusterId, steps }, operation, {
    namesStep: false,
    isObsolete: (finding) => isObsolete(plan, finding),
  });
  const quorum = predictQuorum(deps, plan, current);
  const isHeld =
    mustHold(current) && (plan.availability === 'ACTIVE' || (!old && member?.availability !== 'ACTIVE'));
  if (!old && steps.length === 0) predictUnchanged(operation, [{ id: hostId }, replacement]);
  return {
    ...result,
    ...(quorum.impact && { impact: quorum.impact }),
    warnings: [
      ...result.warnings,
      ...(old && wasManager && futureNode.role !== 'MANAGER'
        ? [warnAboutLostManager(old, replacement, deps.hosts.list())]
        : quorum.warnings),
      ...(old ? warnAboutWorkingMember(old, current) : []),
      ...(old ? warnAboutInheritedAvailability(plan, current) : []),
      ...warnAboutStrandedServices(deps, plan, current),
      ...(old ? warnAboutOldData(deps, plan, old, current) : []),
      ...(isHeld ? [warnAboutHeldNode(deps, plan, current)] : []),
    ],
  };
};
