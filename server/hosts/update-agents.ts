// updateAgents: agents become this server's version, one after the other, each back before the next begins.
import * as z from 'zod';
import { defineAction, type Run } from '../operations/action.ts';
import type { Target } from '../operations/operation.ts';
import { waitFor } from '../operations/wait.ts';
import { Failure } from '../platform/failure.ts';
import { findHost, inScope, type ScopeOf } from './actions.ts';
import { clusterOf, type Host, offline } from './host.ts';
import type { HostDeps } from './parts.ts';

export type UpdateAgentsDeps = Pick<HostDeps, 'hosts' | 'links' | 'commands'> & {
  scopeOf: ScopeOf;
  /** SHA-256 of the agent that this server installs, in hex. */
  agentProgram: () => string;
};

const backWithinMs = 120_000;
const readMs = 90_000;

const allowsUpdate = ({ report }: Host): boolean => report?.allow.includes('UpdateAgent') ?? false;

const notAllowed = (who: string): Failure =>
  new Failure(
    'NOT_ALLOWED',
    `${who} not allow this server to replace its agent`,
    'update the agent by pasting the line of skep host add on the host; with --allow update it allows this from then on',
  );

/** The same question until the new program answers it. @throws Failure HOST_OFFLINE, or the agent's */
const update = async ({ commands, agentProgram }: UpdateAgentsDeps, run: Run, host: Host): Promise<void> => {
  let wasReplaced = false;
  const isBack = await waitFor(
    run,
    async () => {
      try {
        const body = { kind: 'UpdateAgent', sha256: agentProgram() } as const;
        const { isCurrent } = await commands.read(host.id, body, readMs);
        if (isCurrent) return true;
        wasReplaced = true;
      } catch (error) {
        // It ends and comes back.
        if (!(error instanceof Failure) || !(wasReplaced || run.resumed)) throw error;
      }
      return null;
    },
    { timeoutMs: backWithinMs, intervalMs: 500 },
  );
  if (isBack === null)
    throw new Failure(
      'HOST_OFFLINE',
      `the agent of ${host.name} did not come back after its update`,
      'look at its log on the host (journalctl --unit skep-agent), or paste the line of skep host add there',
    );
};

export const updateAgentsAction = (deps: UpdateAgentsDeps) =>
  defineAction({
    name: 'updateAgents',
    permission: 'host:update',
    input: z.object({ hosts: z.array(z.string().min(1)).min(1).max(10_000).nullish() }),
    namedTargets: ({ hosts }) => (hosts ?? []).map((name) => ({ kind: 'HOST', name })),
    resolve: async ({ hosts: asked }, requester) => {
      const scope = deps.scopeOf(requester);
      const isAble = (host: Host): boolean =>
        inScope(host, scope) && deps.links.of(host.id) !== null && allowsUpdate(host);
      const found = asked
        ? [...new Set(asked)].map((id) => findHost(deps.hosts, id, scope))
        : deps.hosts.sorted().filter(isAble);
      if (found.length === 0) throw notAllowed('the connected hosts do');
      const clusters = new Set(found.map(clusterOf));
      return {
        clusterId: clusters.size === 1 ? ([...clusters][0] ?? null) : null,
        plan: { hosts: found.map(({ id }) => id) },
        targets: found.map(({ id, name }) => ({ kind: 'HOST', id, name })),
        locks: found.map(({ id }) => `host:${id}`),
      };
    },
    validate: async ({ hosts }) => {
      for (const host of hosts.flatMap((id) => deps.hosts.find(id) ?? [])) {
        if (!deps.links.of(host.id)) throw offline(host);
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
          if (host) await update(deps, run, host);
        });
      }
    },
  });
