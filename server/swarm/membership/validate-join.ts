// Validates joinHosts against a fresh read of the cluster.

import type { Actor } from '../../audit/actor.ts';
import { findHost } from '../../hosts/actions.ts';
import type { Host } from '../../hosts/host.ts';
import { checkNetworkSubnets } from '../../hosts/preflight/address-pool.ts';
import { checkFirewallBackends } from '../../hosts/preflight/check-hosts.ts';
import type { ValidationResult } from '../../operations/action.ts';
import type { Guard, Warning } from '../../operations/operation.ts';
import { Failure } from '../../platform/failure.ts';
import { checkAddressIsLocal, requireFreeHost } from '../clusters/actions/init.ts';
import { findJoinRoleRefusal } from '../clusters/actions/join-permissions.ts';
import { getWritableCluster } from '../clusters/find.ts';
import { computeQuorum, getCurrentQuorum } from '../clusters/health/quorum.ts';
import { getMembership } from '../clusters/observe/host-membership.ts';
import { toQuorumImpact, warnAboutManagerCount } from '../nodes/role-rules.ts';
import type { MembershipDeps } from './deps.ts';
import { findMemberNodeId, type JoinPlan } from './join-plan.ts';
import { type JoiningHost, toWarning, validateJoinPorts } from './join-ports.ts';
import { findPreviousNode, warnAboutLostSettings } from './previous-node.ts';

const checkJoin = (deps: MembershipDeps, host: Host, clusterId: string): void => {
  if (findMemberNodeId(host, deps.clusters, clusterId)) return;
  if (host.report?.swarm?.localState !== 'ACTIVE') return void requireFreeHost(deps, host.id);
  // The host may have been a member of this same cluster, which no longer lists it.
  if (getMembership(host, deps.clusters) === 'ORPHANED')
    throw new Failure(
      'ALREADY_IN_SWARM',
      `host ${host.name} still runs as node ${host.membership?.nodeId}, which was removed from its cluster`,
      `run: skep swarm leave --force --host ${host.name}`,
    );
  throw new Failure(
    'IN_OTHER_SWARM',
    `host ${host.name} is in another swarm`,
    `run: skep swarm leave --host ${host.name}`,
  );
};

export const findRoleRefusal = (deps: MembershipDeps, actor: Actor, plan: JoinPlan): Failure | null =>
  findJoinRoleRefusal(deps, actor, plan, 'join');

/** A repeated join adds no node, so it requires no permission for the role. */
const authorizeRole = (deps: MembershipDeps, actor: Actor, plan: JoinPlan): void => {
  const refusal = findRoleRefusal(deps, actor, plan);
  if (!refusal) return;
  const hosts = plan.hosts.map(({ host }) => findHost(deps.hosts, host, null));
  if (hosts.some((host) => !findMemberNodeId(host, deps.clusters, plan.cluster))) throw refusal;
  plan.isRepeatOnly = true;
};

export const validateJoin = async (
  deps: MembershipDeps,
  plan: JoinPlan,
  actor: Actor,
): Promise<ValidationResult> => {
  const { cluster: id, hosts: requested, role, availability, restore } = plan;
  const cluster = getWritableCluster(deps, id);
  const state = await deps.read.fresh(id);
  authorizeRole(deps, actor, plan);
  const { nodes } = state;
  const guards: Guard[] = [];
  const warnings: Warning[] = [];
  const joining: JoiningHost[] = [];
  for (const { host: hostId, ...options } of requested) {
    const host = findHost(deps.hosts, hostId, null);
    checkJoin(deps, host, id);
    if (findMemberNodeId(host, deps.clusters, id))
      warnings.push({
        code: 'ALREADY_MEMBER',
        message: `host ${host.name} is already a member`,
        target: hostId,
      });
    else {
      joining.push({ host, ...options });
      const previous = restore ? null : findPreviousNode(deps.clusters.find(id) ?? cluster, host);
      if (previous)
        warnings.push(...warnAboutLostSettings(host, previous, { labels: options.labels, availability }));
    }
    guards.push(...checkAddressIsLocal(host, options.advertiseAddr));
  }
  if (joining.length > 0) {
    const ports = await validateJoinPorts({
      probePorts: deps.probePorts,
      state,
      joining,
      asManagers: role === 'MANAGER',
      hosts: deps.hosts.list(),
      isConnected: (host) => deps.agentConnections.get(host.id) !== null,
    });
    guards.push(...ports.guards);
    warnings.push(...ports.warnings);
    const networkIssues = await checkNetworkSubnets(
      joining.map(({ host }) => host),
      id,
      deps.networksOf,
    );
    warnings.push(
      ...[...networkIssues, ...checkFirewallBackends(joining.map(({ host }) => host))].map(toWarning),
    );
  }
  const before = getCurrentQuorum(nodes);
  const after =
    role === 'MANAGER'
      ? computeQuorum(before.managers + joining.length, before.reachable + joining.length)
      : before;
  if (role === 'MANAGER') warnings.push(...warnAboutManagerCount(after));
  return {
    guards,
    warnings,
    impact: toQuorumImpact(before, after),
  };
};
