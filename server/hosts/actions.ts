// The actions on hosts themselves: rename, revoke, release and forget.

import * as z from 'zod';
import { quoteForShell } from '../../shared/shell-quote.ts';
import type { Requester } from '../audit/actor.ts';
import { defineAction, type ValidationResult } from '../operations/action.ts';
import { optional } from '../operations/input.ts';
import { defineMutation, type Mutation } from '../operations/mutation.ts';
import type { Operation } from '../operations/operation.ts';
import { Failure, invalidInput, nameTaken } from '../platform/failure.ts';
import { referenceSchema } from '../platform/reference-schema.ts';
import { remedies } from '../platform/remedies.ts';
import type { AgentConnections } from './agents/agent-connections.ts';
import type { HostDeps } from './deps.ts';
import { getHostClusterId, getUnreachableFailure, type Host } from './host.ts';
import { hostNameSchema } from './host-name.ts';
import { toHostReference } from './host-reference.ts';
import type { Hosts } from './registry.ts';
import type { RemovedHosts } from './removed-hosts.ts';
import { listRevokedHostWarnings, type RevocationWarningDeps } from './revocation-warnings.ts';

/** Returns the clusters that a requester may see. Null means all of them, plus hosts without a cluster. */
export type GetClusterScope = (requester: Requester) => readonly string[] | null;

export const isHostInScope = (host: Host, scope: readonly string[] | null): boolean => {
  if (scope === null) return true;
  const cluster = getHostClusterId(host);
  return cluster !== null && scope.includes(cluster);
};

/** @throws Failure NOT_FOUND, also if the host is out of scope. */
export const findHost = (hosts: Hosts, id: string, scope: readonly string[] | null): Host => {
  const host = hosts.find(id);
  if (!host || !isHostInScope(host, scope))
    throw new Failure('NOT_FOUND', `no host ${id}`, remedies.listHosts);
  return host;
};

/**
 * Returns the host if its agent and engine are responding.
 * @throws Failure NOT_FOUND, HOST_REVOKED, HOST_OFFLINE, ENGINE_UNREACHABLE
 */
export const getReachableHost = (
  { hosts, agentConnections }: { hosts: Hosts; agentConnections: AgentConnections },
  id: string,
): Host => {
  const host = findHost(hosts, id, null);
  const failure = getUnreachableFailure(host, agentConnections.get(id) !== null);
  if (failure) throw failure;
  return host;
};
/**
 * Ignores duplicate ids. `clusterId` is null if none of the hosts is in a cluster.
 * @throws Failure NOT_FOUND, or BAD_USER_INPUT if they are in several clusters.
 */
export const findHostsOfOneCluster = (
  hosts: Hosts,
  ids: readonly string[],
  scope: readonly string[] | null,
): { found: Host[]; clusterId: string | null } => {
  const found = [...new Set(ids)].map((id) => findHost(hosts, id, scope));
  const [clusterId = null, ...others] = new Set(found.map(getHostClusterId).filter((id) => id !== null));
  if (others.length > 0)
    throw invalidInput(
      'input.hosts',
      'input.hosts has hosts of several clusters',
      'use one request per cluster',
    );
  return { found, clusterId };
};

type HostActionDeps = { hosts: Hosts; scopeOf: GetClusterScope };

/** Defines an action on a single host, identified by its id. */
const defineHostAction = <Input extends { id: string }>(
  { hosts, scopeOf }: HostActionDeps,
  {
    mutation,
    takesLock = true,
    validate,
    work,
  }: {
    mutation: Mutation<z.ZodType<Input>>;
    /** If false, the action runs at once, regardless of other operations on the host. */
    takesLock?: boolean;
    validate?: (plan: Input, operation: Operation) => Promise<ValidationResult | undefined>;
    work: (plan: Input, operationId: string) => Promise<unknown>;
  },
) =>
  defineAction({
    ...mutation,
    traits: { stackAccess: 'none' },
    writes: null,
    writesServerData: true,
    namedTargets: ({ id }) => [{ kind: 'HOST', name: id }],
    resolve: async (plan, requester) => {
      const host = findHost(hosts, plan.id, scopeOf(requester));
      return {
        clusterId: getHostClusterId(host),
        plan,
        targets: [{ kind: 'HOST', id: host.id, name: host.name }],
        locks: takesLock ? [`host:${host.id}`] : [],
      };
    },
    validate,
    execute: (run, plan) => run.forEachTarget(async () => void (await work(plan, run.operation.id))),
  });

const hostInputSchema = z.object({ id: referenceSchema });

export const renameHostMutation = defineMutation(
  'renameHost',
  'host:update',
  hostInputSchema.extend({ name: hostNameSchema }),
);

export const renameHostAction = (deps: HostActionDeps) =>
  defineHostAction(deps, {
    mutation: renameHostMutation,
    validate: async ({ id, name }) => {
      if ((deps.hosts.findByName(name)?.id ?? id) !== id) throw nameTaken(name, 'host');
    },
    work: ({ id, name }, operationId) => {
      const autoJoin = deps.hosts.find(id)?.autoJoin;
      const change = { name, ...(autoJoin && { autoJoin: { ...autoJoin, isNamedByUser: true as const } }) };
      return deps.hosts.change(id, change, operationId);
    },
  });

export const revokeHost = async (
  {
    hosts,
    agentConnections,
    commands,
    clock,
  }: Pick<HostDeps, 'hosts' | 'agentConnections' | 'commands' | 'clock'>,
  id: string,
  operationId: string,
): Promise<void> => {
  // An engine belongs to only one host, so release it for a new enrolment.
  await hosts.change(id, { revokedAt: clock.now(), status: 'REVOKED', engineId: null }, operationId);
  agentConnections.get(id)?.close(4403, 'revoked');
  commands.abandon(id, new Failure('HOST_REVOKED', `host ${id} was revoked`));
};

export const revokeHostMutation = defineMutation('revokeHost', 'host:update', hostInputSchema);

/**
 * Disconnects the host's agent and rejects it from now on. The engine and its swarm membership are not
 * changed. It also takes an ephemeral host that was removed and may return.
 */
export const revokeHostAction = (
  deps: HostActionDeps &
    RevocationWarningDeps &
    Pick<HostDeps, 'agentConnections' | 'commands' | 'clock'> & { removedHosts: RemovedHosts },
) => {
  const { hosts, removedHosts, scopeOf } = deps;
  const action = defineHostAction(deps, {
    mutation: revokeHostMutation,
    // Operations on the host must not delay the revocation, which ends them.
    takesLock: false,
    validate: async ({ id }, operation) => {
      const host = hosts.find(id);
      return { warnings: host ? await listRevokedHostWarnings(deps, host, operation) : [] };
    },
    // An ephemeral host can be removed or return at any moment, so its right to return ends before and after.
    work: async ({ id }, operationId) => {
      await removedHosts.revoke(id);
      try {
        if (hosts.find(id)) await revokeHost(deps, id, operationId);
      } finally {
        await removedHosts.revoke(id);
      }
    },
  });
  const resolve: typeof action.resolve = async (plan, requester) => {
    const removed = scopeOf(requester) === null ? await removedHosts.find(plan.id) : null;
    if (!removed) return action.resolve(plan, requester);
    return { clusterId: null, plan, targets: [{ kind: 'HOST', id: removed.id, name: removed.name }] };
  };
  return { ...action, resolve };
};

export const releaseHostMutation = defineMutation(
  'releaseHost',
  'host:enrol',
  hostInputSchema.extend({ engine: optional(referenceSchema) }),
);

/** Ends a quarantine. `engine` is the engine id to bind the host to, or null to keep the current one. */
export const releaseHostAction = (deps: HostActionDeps) =>
  defineHostAction(deps, {
    mutation: releaseHostMutation,
    validate: async ({ id, engine }) => {
      const host = deps.hosts.find(id);
      if (!host?.quarantine)
        throw new Failure('HOST_NOT_QUARANTINED', `host ${host?.name ?? id} is not in quarantine`);
      const owner = engine === null ? null : deps.hosts.findByEngine(engine);
      if (owner && owner.id !== id)
        throw new Failure(
          'ENGINE_CLAIMED',
          `engine ${engine} belongs to host ${owner.name}`,
          `check the id; if ${owner.name} is an outdated entry for this machine, run: skep host revoke ${quoteForShell(toHostReference(owner, deps.hosts.list()))}`,
        );
      const reported = host.quarantine.engineId;
      if (engine === null || reported === null || [reported, host.engineId].includes(engine))
        return undefined;
      const message = `its agent last reported engine ${reported}, not ${engine}; if it does so again, the host returns to quarantine`;
      return { warnings: [{ code: 'ENGINE_NOT_SEEN', message, target: id }] };
    },
    work: ({ id, engine }, operationId) => {
      const change = { quarantine: null, status: 'DISCONNECTED' } as const;
      return deps.hosts.change(id, engine === null ? change : { ...change, engineId: engine }, operationId);
    },
  });

export const forgetHostMutation = defineMutation('forgetHost', 'host:update', hostInputSchema);

/**
 * Removes a host but keeps its audit records. This is refused while its agent is connected, because Skep
 * would lose track of a host that still exists.
 */
export const forgetHostAction = (deps: HostActionDeps & { agentConnections: AgentConnections }) =>
  defineHostAction(deps, {
    mutation: forgetHostMutation,
    validate: async ({ id }) => {
      if (!deps.agentConnections.get(id)) return;
      const { name } = findHost(deps.hosts, id, null);
      throw new Failure(
        'HOST_CONNECTED',
        `the agent of host ${name} is still connected`,
        `if you mean ${name}, stop its agent; to lock that agent out for good, run: skep host revoke ${quoteForShell(id)}`,
      );
    },
    work: ({ id }, operationId) => deps.hosts.remove(id, { operationId }),
  });
