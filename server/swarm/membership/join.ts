// The joinHosts action runs `docker swarm join` on each host, with a token that is never shown to the caller.
// https://docs.docker.com/engine/swarm/join-nodes/

import * as z from 'zod';
import type { Actor } from '../../audit/actor.ts';
import { findHost } from '../../hosts/actions.ts';
import type { AgentConnections } from '../../hosts/agents/agent-connections.ts';
import { changeHost } from '../../hosts/agents/commands.ts';
import type { Host } from '../../hosts/host.ts';
import { checkNetworkSubnets, type ListClusterNetworks } from '../../hosts/preflight/address-pool.ts';
import { checkFirewallBackends } from '../../hosts/preflight/check-hosts.ts';
import type { ProbePorts } from '../../hosts/preflight/probe-ports.ts';
import {
  type Authorize,
  defineAction,
  type ResolvedAction,
  type Run,
  type ValidationResult,
} from '../../operations/action.ts';
import { optional } from '../../operations/input.ts';
import { defineMutation } from '../../operations/mutation.ts';
import type { PermissionHintDeps } from '../../operations/needs-permission.ts';
import type { Guard, Warning } from '../../operations/operation.ts';
import { waitUntilObserved } from '../../operations/wait.ts';
import { Failure, ignoreFailure } from '../../platform/failure.ts';
import {
  checkAddressIsLocal,
  defaultListenAddr,
  joinAddressFields,
  requireFreeHost,
} from '../clusters/actions/init.ts';
import { findJoinRoleRefusal } from '../clusters/actions/join-permissions.ts';
import { readJoinToken } from '../clusters/actions/join-tokens.ts';
import { anyValue, joinedPath } from '../clusters/changes/attribution.ts';
import { findCluster, getWritableCluster } from '../clusters/find.ts';
import { computeQuorum, getCurrentQuorum } from '../clusters/health/quorum.ts';
import type { ObjectDeps } from '../clusters/managers/query-manager.ts';
import { getMembership } from '../clusters/observe/host-membership.ts';
import type { Availability } from '../clusters/observe/observation.ts';
import type { Clusters } from '../clusters/registry.ts';
import { setAvailability, toEngineAvailability } from '../nodes/availability.ts';
import { dedupeLabels, hasLabels, labelsInputSchema } from '../nodes/labels.ts';
import { toQuorumImpact, warnAboutManagerCount } from '../nodes/role-rules.ts';
import type { RoleDeps } from '../nodes/roles.ts';
import { type JoiningHost, toWarning, validateJoinPorts } from './join-ports.ts';
import { findPreviousNode, warnAboutLostSettings } from './previous-node.ts';

const hostInputSchema = z.object({
  host: z.string().min(1),
  ...joinAddressFields,
  labels: labelsInputSchema,
});

const inputSchema = z
  .object({
    cluster: z.string().min(1),
    hosts: z.array(hostInputSchema).min(1, 'must name at least one host').max(1_000),
    role: optional(z.enum(['WORKER', 'MANAGER']), 'WORKER' as const),
    availability: optional(z.enum(['ACTIVE', 'PAUSE', 'DRAIN'])),
    restore: optional(z.boolean(), false),
  })
  .refine(({ hosts }) => new Set(hosts.map(({ host }) => host)).size === hosts.length, {
    message: 'names a host twice',
    path: ['hosts'],
  });
type Input = z.infer<typeof inputSchema>;
type Role = Input['role'];
/** `kept` is the availability of the host's previous node. It is restored if the input sets none. */
type Plan = Omit<Input, 'hosts'> & {
  hosts: (Input['hosts'][number] & { kept?: Availability })[];
  /** Set if the caller may not add nodes in this role, and passed validation because all hosts were members. */
  isRepeatOnly?: true;
};

/**
 * A join responds in 0.1 to 0.7 seconds, or in 20 with a wrong address. The node then appears within a
 * second.
 */
const observeTimeoutMs = 60_000;
const joinTimeoutMs = 75_000;

export type MembershipDeps = ObjectDeps &
  Omit<RoleDeps, 'find'> & {
    agentConnections: AgentConnections;
    probePorts: ProbePorts;
    networksOf: ListClusterNetworks;
    authorize: Authorize;
    principals: PermissionHintDeps['principals'];
  };

/** Returns the host's node id if it is already a member of the cluster. */
const findMemberNodeId = (host: Host, clusters: Clusters, clusterId: string): string | null => {
  const nodeId = host.report?.swarm?.nodeId ?? null;
  return nodeId !== null &&
    getMembership(host, clusters) === 'MEMBER' &&
    clusters.findByNode(nodeId)?.id === clusterId
    ? nodeId
    : null;
};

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

const findRoleRefusal = (deps: MembershipDeps, actor: Actor, plan: Plan): Failure | null =>
  findJoinRoleRefusal(deps, actor, plan, 'join');

/** A repeated join adds no node, so it requires no permission for the role. */
const authorizeRole = (deps: MembershipDeps, actor: Actor, plan: Plan): void => {
  const refusal = findRoleRefusal(deps, actor, plan);
  if (!refusal) return;
  const hosts = plan.hosts.map(({ host }) => findHost(deps.hosts, host, null));
  if (hosts.some((host) => !findMemberNodeId(host, deps.clusters, plan.cluster))) throw refusal;
  plan.isRepeatOnly = true;
};

const validateJoin = async (deps: MembershipDeps, plan: Plan, actor: Actor): Promise<ValidationResult> => {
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

export const joinHostsMutation = defineMutation('joinHosts', 'host:join', inputSchema);

export const joinHostsAction = (deps: MembershipDeps) => {
  const { clusters, hosts, commands, read, change } = deps;

  /**
   * Makes the engine join.
   * @returns the new node's id.
   */
  const join = async (
    run: Run,
    plan: Plan,
    requested: Plan['hosts'][number],
    availability: string,
  ): Promise<string> => {
    const hostId = requested.host;
    const { token } = await readJoinToken(deps, plan.cluster, plan.role);
    const { nodes } = await read.fresh(plan.cluster);
    const reachable = nodes.filter(({ managerStatus }) => managerStatus?.reachability === 'REACHABLE');
    const remoteAddrs = reachable
      .sort((a, b) => Number(b.managerStatus?.leader) - Number(a.managerStatus?.leader))
      .flatMap(({ managerStatus }) => (managerStatus ? [managerStatus.address] : []));
    const { outcome, result } = await changeHost(commands, {
      run,
      hostId,
      step: `join:${hostId}`,
      body: {
        kind: 'JoinSwarm',
        token,
        remoteAddrs,
        advertiseAddr: requested.advertiseAddr,
        listenAddr: requested.listenAddr ?? defaultListenAddr,
        dataPathAddr: requested.dataPathAddr,
        availability,
        cluster: plan.cluster,
      },
      expectations: [{ clusterId: plan.cluster, subjectId: hostId, path: joinedPath, value: anyValue }],
      workTimeoutMs: joinTimeoutMs,
    });
    if (outcome === 'DONE') return result.nodeId;
    return waitUntilObserved(
      run,
      async () => {
        await read.fresh(plan.cluster).catch(ignoreFailure);
        return findMemberNodeId(findHost(hosts, hostId, null), clusters, plan.cluster);
      },
      () =>
        new Failure(
          'OUTCOME_UNKNOWN',
          'the host did not become a member in time',
          'check the host: skep host ls',
        ),
      { timeoutMs: observeTimeoutMs },
    );
  };

  /**
   * Whether the host's own report confirms the join, or its agent is offline. The next operation is validated
   * against that report.
   */
  const isReported = (hostId: string, nodeId: string, role: Role): boolean => {
    if (!deps.agentConnections.get(hostId)) return true;
    const swarm = hosts.find(hostId)?.report?.swarm;
    return swarm?.nodeId === nodeId && (role === 'WORKER' || swarm.controlAvailable);
  };

  const waitUntilReady = (run: Run, plan: Plan, hostId: string, nodeId: string) =>
    waitUntilObserved(
      run,
      async () => {
        const node = (await read.fresh(plan.cluster)).nodes.find(({ id }) => id === nodeId);
        return (
          isReported(hostId, nodeId, plan.role) &&
          node?.status.state === 'READY' &&
          (plan.role === 'WORKER' || node.managerStatus?.reachability === 'REACHABLE')
        );
      },
      () =>
        new Failure(
          'NOT_OBSERVED',
          'the engine has joined, but its node did not become Ready in time',
          'check the node: skep node ls',
        ),
      { timeoutMs: observeTimeoutMs, intervalMs: 50 },
    );

  return defineAction({
    ...joinHostsMutation,
    affectsTasks: false,
    namedTargets: ({ hosts: requested }) => requested.map(({ host }) => ({ kind: 'HOST', name: host })),
    resolve: async (plan, requester): Promise<ResolvedAction<Plan>> => {
      const cluster = findCluster(clusters, plan.cluster, deps.scopeOf, requester);
      const found = plan.hosts.map(({ host }) => findHost(hosts, host, deps.scopeOf(requester)));
      const restored = plan.hosts.map((requested, index) => {
        const host = found[index];
        const previous = host && findPreviousNode(cluster, host);
        return previous
          ? {
              ...requested,
              labels: dedupeLabels([...previous.labels, ...requested.labels]),
              kept: previous.availability,
            }
          : requested;
      });
      return {
        clusterId: cluster.id,
        plan: plan.restore ? { ...plan, hosts: restored } : plan,
        targets: found.map(({ id, name }) => ({ kind: 'HOST', id, name })),
        locks: [
          ...found.map(({ id }) => `host:${id}`),
          ...(plan.role === 'MANAGER' ? [`role:${cluster.id}`] : []),
        ],
      };
    },
    isReachable: async (plan) =>
      plan.hosts.every(({ host }) => deps.agentConnections.get(host) !== null) &&
      (await read.isReachable(plan.cluster)),
    validate: (plan, { actor }) => validateJoin(deps, plan, actor),
    // Managers join one at a time, because each of them changes the raft group.
    execute: (run, plan) =>
      run.forEachTarget(
        async (target) => {
          const requested = plan.hosts.find(({ host }) => host === target.id);
          const host = requested && hosts.find(requested.host);
          if (!requested || !host) throw new Failure('NOT_FOUND', `no host ${target.name}`);
          const existingNodeId = findMemberNodeId(host, clusters, plan.cluster);
          if (existingNodeId && !run.resumed) return;
          // The host has left since the validation, for example while the server restarted.
          const refusal =
            !existingNodeId && plan.isRepeatOnly && findRoleRefusal(deps, run.operation.actor, plan);
          if (refusal) throw refusal;
          const hasLabelsToSet = requested.labels.length > 0;
          const availability = plan.availability ?? requested.kept ?? 'ACTIVE';
          const initialAvailability = toEngineAvailability(hasLabelsToSet ? 'DRAIN' : availability);
          const nodeId =
            existingNodeId ??
            (await run.step(
              'join',
              host.id,
              () => join(run, plan, requested, initialAvailability),
              (id) => `node ${id}`,
            ));
          await run.step('observe', host.id, () => waitUntilReady(run, plan, host.id, nodeId));
          await hosts.change(host.id, { membership: { nodeId, clusterId: plan.cluster } }, run.operation.id);
          if (!hasLabelsToSet) return;
          await change.apply(run, plan.cluster, nodeId, { setLabels: requested.labels }, (node) =>
            hasLabels(node.labels, { set: requested.labels, remove: [] }),
          );
          await setAvailability(deps, run, plan.cluster, nodeId, availability);
        },
        { parallel: plan.role === 'WORKER' },
      ),
  });
};
