// Validates joinHosts against a fresh read of the cluster.

import { sh } from '../../../../shared/shell-quote.ts';
import { findHost } from '../../../hosts/actions.ts';
import type { Host } from '../../../hosts/host.ts';
import { toHostReference } from '../../../hosts/host-reference.ts';
import { checkNetworkSubnets } from '../../../hosts/preflight/address-pool.ts';
import { checkFirewallBackends, checkRootless } from '../../../hosts/preflight/check-hosts.ts';
import { refreshReport } from '../../../hosts/refresh-report.ts';
import type { ValidationWithEffect } from '../../../operations/action.ts';
import type { Guard, Operation, Warning } from '../../../operations/operation.ts';
import { predictUnchanged } from '../../../operations/unchanged.ts';
import { tryOverride } from '../../../operations/validation.ts';
import { Failure } from '../../../platform/failure.ts';
import { pickFindingDetails } from '../../../platform/finding.ts';
import { formatNextStep, nextStep } from '../../../platform/next-step.ts';
import { checkAddressIsLocal, requireFreeHost } from '../../clusters/actions/init.ts';
import { getWritableCluster, requireCluster } from '../../clusters/find.ts';
import {
  findMovedManager,
  type MovedManager,
  warnAboutMovedManager,
} from '../../clusters/health/moved-manager.ts';
import { computeQuorum, getCurrentQuorum, getQuorumAfterPromotion } from '../../clusters/health/quorum.ts';
import { getMembership } from '../../clusters/observe/host-membership.ts';
import type { FreshRead } from '../../clusters/observe/read.ts';
import {
  checkManagerAddresses,
  toJoiningManager,
  toPromotedManager,
  warnAboutMissingManagers,
} from '../../nodes/new-managers.ts';
import { type NodeEffectDeps, predictNodeEffect } from '../../nodes/node-effect.ts';
import { requireNodes } from '../../nodes/plan.ts';
import { warnOfEndedRequests } from '../../nodes/request-warnings.ts';
import { toQuorumImpact, warnAboutManagerCount } from '../../nodes/role-rules.ts';
import { validatePromotion } from '../../nodes/validate-roles.ts';
import { authorizeJoinRole } from '../../tokens/join-permissions.ts';
import type { MembershipDeps } from '../deps.ts';
import { checkNoLeftoverTasks } from '../leftover-tasks.ts';
import { predictNode } from './future-node.ts';
import type { InstallCommandJoinDeps } from './install-command-join.ts';
import { findAttemptedNodeId } from './install-command-join.ts';
import { findMemberNode, isInstallLine, type JoinPlan } from './join-plan.ts';
import { type JoiningHost, type JoinPortsResult, toWarning, validateJoinPorts } from './join-ports.ts';
import { findPreviousNode, warnAboutLostSettings, warnIfNothingToRestore } from './previous-node.ts';
import {
  authorizeMemberChanges,
  checkMemberIsUp,
  compareMember,
  listMembers,
  needsChange,
  type RepeatedJoin,
  toRejoinedNode,
  warnAboutMember,
} from './repeated-join.ts';

export type JoinDeps = InstallCommandJoinDeps &
  NodeEffectDeps & {
    /** Returns the labels of the pins that name the host. */
    listPinLabels(clusterId: string, hostId: string): { key: string; value: string }[];
    /** Warns about the services that would start without their data on the hosts that are not members yet. */
    warnAboutJoinData(plan: JoinPlan, joining: readonly JoiningHost[]): Promise<Warning[]>;
  };

const checkCanJoin = (deps: MembershipDeps, host: Host): void => {
  // The last report of a host that is offline may be outdated, and it could not leave a swarm.
  if (host.status === 'DISCONNECTED') return void requireFreeHost(deps, host.id);
  // An engine that starts after its node was removed stays pending, like one that has not joined yet.
  if (getMembership(host, deps.clusters) === 'ORPHANED')
    throw new Failure(
      'ALREADY_IN_SWARM',
      `host ${host.name} still runs as node ${host.membership?.nodeId}, which was removed from its cluster`,
      sh`run: skep swarm leave --force --host ${toHostReference(host, deps.hosts.list())}`,
    );
  if (host.report?.swarm?.localState !== 'ACTIVE') return void requireFreeHost(deps, host.id);
  throw new Failure(
    'IN_OTHER_SWARM',
    `host ${host.name} is in another swarm`,
    sh`run: skep swarm leave --host ${toHostReference(host, deps.hosts.list())}`,
  );
};

/**
 * A blocked port is only a symptom if the manager is no longer at the address that was probed.
 * @throws Failure MANAGER_ADDRESS_CHANGED, unless the old address still leads to the manager or the caller says so.
 */
const checkManagerAddress = (
  moved: MovedManager | null,
  { isManagerPortOpen }: JoinPortsResult,
  operation: Operation,
): Warning[] => {
  if (!moved?.isEvident || isManagerPortOpen) return [];
  const warning = warnAboutMovedManager(moved);
  if (tryOverride(operation, 'PORT_BLOCKED')) return [warning];
  const nextSteps = [moved.restoreStep, moved.rebuildStep];
  if (isManagerPortOpen === null)
    nextSteps.push(nextStep('If the old address is forwarded to it, override the check port-blocked'));
  throw new Failure(
    'MANAGER_ADDRESS_CHANGED',
    `${moved.title}: ${moved.cause}`,
    formatNextStep(moved.restoreStep),
    {
      ...pickFindingDetails(warning),
      nextSteps,
    },
  );
};

const validateNewNodes = async (
  deps: MembershipDeps,
  plan: JoinPlan,
  operation: Operation,
  state: FreshRead,
  joining: readonly JoiningHost[],
): Promise<{ guards: Guard[]; warnings: Warning[] }> => {
  if (joining.length === 0) return { guards: [], warnings: [] };
  const { cluster: id, role } = plan;
  const hosts = joining.map(({ host }) => host);
  const taskWarnings = await Promise.all(hosts.map((host) => checkNoLeftoverTasks(deps, host)));
  const ports = await validateJoinPorts({
    probePorts: deps.probePorts,
    state,
    joining,
    asManagers: role === 'MANAGER',
    hosts: deps.hosts.list(),
    isConnected: (host) => deps.agentConnections.get(host.id) !== null,
  });
  if (ports.blockedPaths.length > 0) plan.blockedPaths = ports.blockedPaths;
  const moved = findMovedManager(requireCluster(deps.clusters, id), deps.hosts);
  const addressWarnings = checkManagerAddress(moved, ports, operation);
  const networkIssues = await checkNetworkSubnets(hosts, id, deps.networksOf);
  return {
    guards: [
      ...joining.flatMap(({ host, advertiseAddr }) => checkAddressIsLocal(host, advertiseAddr)),
      ...ports.guards,
    ],
    warnings: [
      ...taskWarnings.flat(),
      ...addressWarnings,
      ...ports.warnings,
      ...[...networkIssues, ...checkFirewallBackends(hosts), ...checkRootless(hosts)].map(toWarning),
    ],
  };
};

/** Applies the checks of promoteNodes. Its warnings are left out, because the new nodes count too. */
const validateMemberPromotions = async (
  deps: MembershipDeps,
  clusterId: string,
  members: readonly RepeatedJoin[],
): Promise<readonly Guard[]> => {
  if (members.length === 0) return [];
  const state = await deps.change.readForRoles(clusterId);
  const targets = requireNodes(
    state,
    members.map(({ node }) => node.id),
  );
  return (await validatePromotion(deps, state.nodes, targets)).guards;
};

export const validateJoin = async (
  deps: JoinDeps,
  plan: JoinPlan,
  operation: Operation,
): Promise<ValidationWithEffect> => {
  const { cluster: id, role, availability, restore } = plan;
  const { actor } = operation;
  const cluster = getWritableCluster(deps, id);
  await Promise.all(listMembers(deps, plan).map(({ host }) => refreshReport(deps.commands, host)));
  const state = await deps.read.fresh(id);
  const { nodes } = state;
  const guards: Guard[] = [];
  const warnings: Warning[] = [];
  const joining: JoiningHost[] = [];
  const members: RepeatedJoin[] = [];
  const isByInstallCommand = isInstallLine(actor);
  if (isByInstallCommand || plan.hosts.some(({ host }) => deps.hosts.find(host)?.isEphemeral))
    plan.knownNodeIds = nodes.map((node) => node.id);
  for (const requested of plan.hosts) {
    const host = findHost(deps.hosts, requested.host, null);
    if (isByInstallCommand) {
      if (findAttemptedNodeId(host) !== null) continue;
      checkCanJoin(deps, host);
      joining.push({ ...requested, host });
      continue;
    }
    if (restore) warnings.push(...warnIfNothingToRestore(deps.clusters.find(id) ?? cluster, host));
    const node = findMemberNode(host, deps.clusters, id);
    if (node) {
      const member = compareMember(plan, requested, host, node);
      authorizeMemberChanges(deps, actor, plan, member);
      checkMemberIsUp(member);
      members.push(member);
      warnings.push(...(await warnAboutMember(deps, plan, member)));
      continue;
    }
    authorizeJoinRole(deps, actor, plan);
    checkCanJoin(deps, host);
    joining.push({ ...requested, host });
    const previous = restore ? null : findPreviousNode(deps.clusters.find(id) ?? cluster, host);
    if ((availability ?? requested.kept ?? 'ACTIVE') === 'ACTIVE') {
      const hold = deps.workload.checkHold(id, predictNode(host, { role, labels: requested.labels }), host);
      if (hold) guards.push(hold);
      const requests = previous?.requests ?? requested.keptRequests ?? [];
      warnings.push(...warnOfEndedRequests(actor, { id: host.id, hostname: host.name }, requests));
    }
    if (previous)
      warnings.push(...warnAboutLostSettings(host, previous, { labels: requested.labels, availability }));
  }
  const promoted = members.filter(({ needsPromotion }) => needsPromotion);
  guards.push(...(await validateMemberPromotions(deps, id, promoted)));
  const newManagers = role === 'MANAGER' ? joining.map(toJoiningManager) : [];
  guards.push(...checkManagerAddresses(deps.hosts, nodes, newManagers));
  const newNodes = await validateNewNodes(deps, plan, operation, state, joining);
  guards.push(...newNodes.guards);
  warnings.push(...newNodes.warnings);
  // An install command leaves such a node drained instead.
  if (!isByInstallCommand) warnings.push(...(await deps.warnAboutJoinData(plan, joining)));
  predictUnchanged(
    operation,
    members.filter((member) => !needsChange(member)).map(({ host }) => host),
  );
  const { managers, reachable } = getQuorumAfterPromotion(
    nodes,
    new Set(promoted.map(({ node }) => node.id)),
  );
  const after = computeQuorum(managers + newManagers.length, reachable + newManagers.length);
  if (role === 'MANAGER') {
    const added = [...newManagers, ...promoted.map(({ node }) => toPromotedManager(deps.hosts, node))];
    warnings.push(
      ...warnAboutMissingManagers(deps.hosts, nodes, added, after),
      ...warnAboutManagerCount(after, nodes),
    );
  }
  const effect = await predictNodeEffect(deps, id, nodes, members.filter(needsChange).map(toRejoinedNode));
  const joins = plan.hosts
    .filter(
      ({ host, kept = 'ACTIVE' }) =>
        joining.some((other) => other.host.id === host) && (availability ?? kept) === 'ACTIVE',
    )
    .map(({ host, labels }) => ({
      hostId: host,
      role,
      labels: [...labels, ...deps.listPinLabels(id, host)],
    }));
  return {
    guards,
    warnings,
    impact: toQuorumImpact(getCurrentQuorum(nodes), after),
    effect: isByInstallCommand ? effect : { ...effect, requested: { ...effect.requested, joins } },
  };
};
