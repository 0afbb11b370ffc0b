// updateAgents updates agents to this server's version, one at a time. Each must reconnect before the next
// starts.
import * as z from 'zod';
import { defineAction, type Run } from '../operations/action.ts';
import { defineMutation } from '../operations/mutation.ts';
import type { Target } from '../operations/operation.ts';
import { markUnchanged } from '../operations/unchanged.ts';
import { waitFor } from '../operations/wait.ts';
import { Failure } from '../platform/failure.ts';
import { referenceSchema } from '../platform/reference-schema.ts';
import { findHost, type GetClusterScope, isHostInScope } from './actions.ts';
import type { HostDeps } from './deps.ts';
import { getHostClusterId, type Host, hostOffline } from './host.ts';

export type UpdateAgentsDeps = Pick<HostDeps, 'hosts' | 'agentConnections' | 'commands'> & {
  scopeOf: GetClusterScope;
  /** Returns the hex SHA-256 of the agent program that this server installs. */
  agentProgram: () => string;
};

const restartTimeoutMs = 120_000;
const commandTimeoutMs = 90_000;

export const allowsUpdate = ({ report }: Host): boolean => report?.allow.includes('UpdateAgent') ?? false;

const notAllowed = (subject: string): Failure =>
  new Failure(
    'NOT_ALLOWED',
    `${subject} not allow this server to replace its agent`,
    'update the agent by pasting an install command (skep host add) on the host; with --allow update it allows this from then on',
  );

/**
 * Repeats the command until the new program responds to it.
 * @returns false if the agent had this program already.
 * @throws Failure HOST_OFFLINE, or the agent's failure.
 */
const updateAgent = async (
  { commands, agentProgram }: UpdateAgentsDeps,
  run: Run,
  host: Host,
): Promise<boolean> => {
  let wasReplaced = false;
  const isBack = await waitFor(
    run,
    async () => {
      try {
        const body = { kind: 'UpdateAgent', sha256: agentProgram() } as const;
        const { isCurrent } = await commands.read(host.id, body, commandTimeoutMs);
        if (isCurrent) return true;
        wasReplaced = true;
      } catch (error) {
        // Failures are expected while the agent restarts.
        if (!(error instanceof Failure) || !(wasReplaced || run.resumed)) throw error;
      }
      return null;
    },
    { timeoutMs: restartTimeoutMs, intervalMs: 500 },
  );
  if (isBack === null)
    throw new Failure(
      'HOST_OFFLINE',
      `the agent of ${host.name} did not come back after its update`,
      'look at its log on the host (journalctl --unit skep-agent), or paste an install command (skep host add) there',
    );
  return wasReplaced;
};

export const updateAgentsMutation = defineMutation(
  'updateAgents',
  'host:update',
  z.object({ hosts: z.array(referenceSchema).min(1).max(10_000).nullish() }),
);

export const updateAgentsAction = (deps: UpdateAgentsDeps) =>
  defineAction({
    ...updateAgentsMutation,
    traits: { stackAccess: 'none' },
    writes: null,
    namedTargets: ({ hosts }) => (hosts ?? []).map((name) => ({ kind: 'HOST', name })),
    resolve: async ({ hosts: hostIds }, requester) => {
      const scope = deps.scopeOf(requester);
      const canUpdate = (host: Host): boolean =>
        isHostInScope(host, scope) && deps.agentConnections.get(host.id) !== null && allowsUpdate(host);
      const found = hostIds
        ? [...new Set(hostIds)].map((id) => findHost(deps.hosts, id, scope))
        : deps.hosts.sorted().filter(canUpdate);
      if (found.length === 0) throw notAllowed('the connected hosts do');
      const clusters = new Set(found.map(getHostClusterId));
      return {
        clusterId: clusters.size === 1 ? ([...clusters][0] ?? null) : null,
        plan: { hosts: found.map(({ id }) => id) },
        targets: found.map(({ id, name }) => ({ kind: 'HOST', id, name })),
        locks: found.map(({ id }) => `host:${id}`),
      };
    },
    validate: async ({ hosts }) => {
      for (const host of hosts.flatMap((id) => deps.hosts.find(id) ?? [])) {
        if (!deps.agentConnections.get(host.id)) throw hostOffline(host);
        if (!allowsUpdate(host)) throw notAllowed(`host ${host.name} does`);
      }
    },
    execute: async (run) => {
      for (const target of run.operation.targets) {
        if (run.operation.targets.some(({ state }) => state === 'FAILED')) {
          if (target.state === 'PENDING') target.state = 'SKIPPED';
          continue;
        }
        await run.runTarget(target, async ({ id }: Target) => {
          const host = id === null ? null : deps.hosts.find(id);
          if (host && !(await updateAgent(deps, run, host))) markUnchanged(run, target);
        });
      }
    },
  });
