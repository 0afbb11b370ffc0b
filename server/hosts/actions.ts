// What can be done to hosts as such: enrol, rename, revoke, forget.

import * as z from 'zod';
import { hints } from '../../shared/hints.ts';
import type { Requester } from '../audit/actor.ts';
import { defineAction } from '../operations/action.ts';
import { assertCallerPresent, runSingleTarget } from '../operations/answer.ts';
import { optional } from '../operations/input.ts';
import { Failure, nameTaken } from '../platform/failure.ts';
import type { Links } from './agents/agent-connections.ts';
import { type Enrolments, enrolmentMinutes, newEnrolmentId } from './enrolments.ts';
import { clusterOf, type Host, whySilent } from './host.ts';
import type { HostDeps } from './parts.ts';
import type { Hosts } from './registry.ts';

export const hostName = z.string().trim().min(1).max(100);

/** Clusters that a requester sees; null: all, and hosts of no cluster. */
export type ScopeOf = (requester: Requester) => readonly string[] | null;

export const inScope = (host: Host, scope: readonly string[] | null): boolean => {
  if (scope === null) return true;
  const cluster = clusterOf(host);
  return cluster !== null && scope.includes(cluster);
};

/** @throws Failure NOT_FOUND, also where it is out of scope. */
export const findHost = (hosts: Hosts, id: string, scope: readonly string[] | null): Host => {
  const host = hosts.find(id);
  if (!host || !inScope(host, scope)) throw new Failure('NOT_FOUND', `no host ${id}`, hints.listHosts.api);
  return host;
};

/** One whose agent and engine answer now. @throws Failure NOT_FOUND, HOST_REVOKED, HOST_OFFLINE, ENGINE_UNREACHABLE */
export const answeringHost = ({ hosts, links }: { hosts: Hosts; links: Links }, id: string): Host => {
  const host = findHost(hosts, id, null);
  const silent = whySilent(host, links.of(id) !== null);
  if (silent) throw silent;
  return host;
};
/** Each once. `clusterId` null: none is in a cluster. @throws Failure NOT_FOUND, BAD_USER_INPUT: they are in several */
export const findHostsOfOneCluster = (
  hosts: Hosts,
  ids: readonly string[],
  scope: readonly string[] | null,
): { found: Host[]; clusterId: string | null } => {
  const found = [...new Set(ids)].map((id) => findHost(hosts, id, scope));
  const [clusterId = null, ...others] = new Set(found.map(clusterOf).filter((id) => id !== null));
  if (others.length > 0)
    throw new Failure(
      'BAD_USER_INPUT',
      'input.hosts has hosts of several clusters',
      'use one request per cluster',
    );
  return { found, clusterId };
};

/** What the install line can add to the rights of a host. */
export const addedRights = ['services', 'services:privileged', 'services:engine', 'exec', 'update'] as const;

/** Each entry can be a comma-separated list, as SKEP_AGENT_ALLOW is. */
const rightsInput = z
  .array(z.string())
  .transform((entries) => [
    ...new Set(
      entries.flatMap((entry) => entry.toLowerCase().split(/[,\s]+/)).filter((right) => right !== ''),
    ),
  ])
  .pipe(
    z.array(
      z.enum(addedRights, {
        error: `use ${addedRights.join(', ')}; set other rights with SKEP_AGENT_ALLOW in /etc/skep/agent.env on the host`,
      }),
    ),
  );

export const createEnrolmentAction = (enrolments: Enrolments) =>
  defineAction({
    name: 'createEnrolment',
    permission: 'host:enrol',
    writesServerData: true,
    input: z.object({
      name: optional(hostName),
      hosts: optional(z.int().min(1).max(1_000), 1),
      minutes: optional(
        z
          .int()
          .min(1)
          .max(7 * 24 * 60),
        enrolmentMinutes,
      ),
      allow: optional(rightsInput, []),
    }),
    resolve: async (input) => {
      const id = newEnrolmentId();
      const targets = [{ kind: 'ENROLMENT', id, name: input.name ?? id }];
      return { clusterId: null, plan: { id, ...input }, targets };
    },
    // An operation that an earlier version took on has neither number.
    execute: (run, { id, name: hostName, hosts = 1, minutes = enrolmentMinutes, allow }) =>
      runSingleTarget(run, async () => {
        // One that was made already expires by itself.
        assertCallerPresent(run, 'enrolment secret');
        const createdById = run.operation.actor.id;
        const { secret } = await enrolments.create({ id, hostName, hosts, minutes, createdById });
        return { id, secret, allow };
      }),
  });

type OnHost = { hosts: Hosts; scopeOf: ScopeOf };

/** An action on one host by its id. */
const onHost = <Extra extends object>(
  { hosts, scopeOf }: OnHost,
  {
    name,
    permission = 'host:update',
    extra,
    waits = true,
    validate,
    work,
  }: {
    name: string;
    permission?: string;
    /** Further fields of the input. */
    extra: z.ZodType<Extra>;
    /** False: at once, whatever else is done to the host. */
    waits?: boolean;
    validate?: (plan: { id: string } & Extra) => Promise<undefined>;
    work: (plan: { id: string } & Extra, operationId: string) => Promise<unknown>;
  },
) =>
  defineAction({
    name,
    permission,
    writesServerData: true,
    input: z.intersection(z.object({ id: z.string().min(1) }), extra),
    namedTargets: ({ id }) => [{ kind: 'HOST', name: id }],
    resolve: async (plan, requester) => {
      const host = findHost(hosts, plan.id, scopeOf(requester));
      return {
        clusterId: clusterOf(host),
        plan,
        targets: [{ kind: 'HOST', id: host.id, name: host.name }],
        locks: waits ? [`host:${host.id}`] : [],
      };
    },
    validate,
    execute: (run, plan) => run.forEachTarget(async () => void (await work(plan, run.operation.id))),
  });

const none = z.object({});

export const renameHostAction = (parts: OnHost) =>
  onHost(parts, {
    name: 'renameHost',
    extra: z.object({ name: hostName }),
    validate: async ({ id, name }) => {
      if ((parts.hosts.ofName(name)?.id ?? id) !== id) throw nameTaken(name, 'host');
    },
    work: ({ id, name }, operationId) => parts.hosts.change(id, { name }, operationId),
  });

/** Ends its agent's connection and refuses it from now on; the engine and its swarm membership stay as they are. */
export const revokeHostAction = (parts: OnHost & Pick<HostDeps, 'links' | 'commands' | 'clock'>) =>
  onHost(parts, {
    name: 'revokeHost',
    extra: none,
    // What runs on the host must not hold up that its agent is cut off; it ends by that.
    waits: false,
    work: async ({ id }, operationId) => {
      const revokedAt = parts.clock.now();
      // Its engine is free for an enrolment of its own: an engine has one host.
      await parts.hosts.change(id, { revokedAt, status: 'REVOKED', engineId: null }, operationId);
      parts.links.of(id)?.close(4403, 'revoked');
      parts.commands.abandon(id, new Failure('HOST_REVOKED', `host ${id} was revoked`));
    },
  });

/** Ends a quarantine. `engine`: the id that it is bound to from now on; null: as before. */
export const releaseHostAction = (parts: OnHost) =>
  onHost(parts, {
    name: 'releaseHost',
    permission: 'host:enrol',
    extra: z.object({ engine: optional(z.string().min(1)) }),
    validate: async ({ id, engine }) => {
      if (!parts.hosts.find(id)?.quarantine)
        throw new Failure('HOST_NOT_QUARANTINED', `host ${id} is not in quarantine`);
      const holder = engine === null ? null : parts.hosts.ofEngine(engine);
      if (holder && holder.id !== id)
        throw new Failure(
          'ENGINE_CLAIMED',
          `engine ${engine} belongs to host ${holder.name}`,
          `run: skep host revoke ${holder.name}`,
        );
    },
    work: ({ id, engine }, operationId) => {
      const change = { quarantine: null, status: 'DISCONNECTED' } as const;
      return parts.hosts.change(id, engine === null ? change : { ...change, engineId: engine }, operationId);
    },
  });

/** Its history stays. Refused while its agent is connected, for it would be lost to Skep, not gone. */
export const forgetHostAction = (parts: OnHost & { links: Links }) =>
  onHost(parts, {
    name: 'forgetHost',
    extra: none,
    validate: async ({ id }) => {
      if (parts.links.of(id))
        throw new Failure(
          'HOST_CONNECTED',
          `the agent of host ${id} is still connected`,
          `run: skep host revoke ${id}`,
        );
    },
    work: ({ id }) => parts.hosts.remove(id),
  });
