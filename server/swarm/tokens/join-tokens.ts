// Reveals and rotates join tokens. A token is returned only by its own audited mutation and is never stored.
// https://docs.docker.com/reference/cli/docker/swarm/join-token/

import { hash } from 'node:crypto';
import * as z from 'zod';
import type { ResultOf } from '../../../protocol/results.ts';
import { sh } from '../../../shared/shell-quote.ts';
import type { GetClusterScope } from '../../hosts/actions.ts';
import type { Hosts } from '../../hosts/registry.ts';
import { defineAction } from '../../operations/action.ts';
import { assertCallerPresent, runSingleTarget } from '../../operations/action-result.ts';
import { defineMutation } from '../../operations/mutation.ts';
import { waitUntilObserved } from '../../operations/wait.ts';
import { Failure, ignoreFailure } from '../../platform/failure.ts';
import { referenceSchema } from '../../platform/reference-schema.ts';
import { readWritableCluster, type SpecDeps } from '../clusters/actions/write-swarm-spec.ts';
import { anyValue } from '../clusters/changes/attribution.ts';
import { type TokenRole, toFingerprint } from '../clusters/cluster.ts';
import { findCluster } from '../clusters/find.ts';
import { findMovedManager, warnAboutMovedManager } from '../clusters/health/moved-manager.ts';
import { changeThroughManager } from '../clusters/managers/change-through-manager.ts';
import { type ManagerDeps, queryManager } from '../clusters/managers/query-manager.ts';
import { findJoinRoleRefusal, type JoinPermissionDeps } from './join-permissions.ts';

const tokenInputSchema = z.object({ cluster: referenceSchema, role: z.enum(['WORKER', 'MANAGER']) });
type TokenInput = z.infer<typeof tokenInputSchema>;

const toEngineRole = (role: TokenRole): 'worker' | 'manager' => (role === 'MANAGER' ? 'manager' : 'worker');

/** Reads a role's token and the join address from a manager. Use the token immediately and never store it. */
export const readJoinToken = (
  deps: ManagerDeps,
  clusterId: string,
  role: TokenRole,
): Promise<ResultOf<'ReadJoinToken'>> =>
  queryManager(deps, clusterId, { kind: 'ReadJoinToken', role: toEngineRole(role) });

export const computeTokenFingerprint = (token: string): string => toFingerprint(hash('sha256', token));

const tokenActionBase = ({ clusters, scopeOf }: SpecDeps) => ({
  namedTargets: ({ cluster, role }: TokenInput) => [
    { kind: 'JOIN_TOKEN', name: `${role.toLowerCase()} of ${cluster}` },
  ],
  resolve: async ({ cluster: id, role }: TokenInput, requester: Parameters<GetClusterScope>[0]) => {
    const { name: clusterName } = findCluster(clusters, id, scopeOf, requester);
    return {
      clusterId: id,
      /** Set during validation, because another rotation may be ahead of this one in the queue. */
      plan: { cluster: id, role, digestBefore: null as string | null },
      targets: [{ kind: 'JOIN_TOKEN', id: `${id}:${role}`, name: `${role.toLowerCase()} of ${clusterName}` }],
      locks: [`spec:${id}`],
    };
  },
});

export const revealJoinTokenMutation = defineMutation('revealJoinToken', 'secret:reveal', tokenInputSchema);

/** This also works on a cluster that is not adopted, because reading changes nothing. */
export const revealJoinTokenAction = (deps: SpecDeps & JoinPermissionDeps & { hosts: Hosts }) =>
  defineAction({
    ...revealJoinTokenMutation,
    ...tokenActionBase(deps),
    traits: { stackAccess: 'none' },
    writes: null,
    validate: async (plan, { actor }) => {
      const refusal = findJoinRoleRefusal(deps, actor, plan, 'reveal');
      if (refusal) throw refusal;
      const cluster = deps.clusters.find(plan.cluster);
      if (cluster) deps.managers.requireFirst(cluster);
      const moved = cluster && findMovedManager(cluster, deps.hosts);
      return { warnings: moved?.isEvident ? [warnAboutMovedManager(moved)] : [] };
    },
    execute: (run, { cluster: id, role }) =>
      runSingleTarget(run, async () => {
        assertCallerPresent(run, 'token');
        await run.recordSecretRead();
        const { token, address } = await readJoinToken(deps, id, role);
        // A rotation by docker that Skep noticed only later would seem to have replaced this token.
        await deps.read.fresh(id).catch(ignoreFailure);
        const revealedAt = deps.clock.now();
        await deps.clusters.change(
          id,
          ({ tokens }) => ({ tokens: { ...tokens, [role]: { ...tokens[role], revealedAt } } }),
          run.operation.id,
        );
        return { token, command: sh`docker swarm join --token ${token} ${address}` };
      }),
  });

export const rotateJoinTokenMutation = defineMutation('rotateJoinToken', 'secret:rotate', tokenInputSchema);

export const rotateJoinTokenAction = (deps: SpecDeps) =>
  defineAction({
    ...rotateJoinTokenMutation,
    ...tokenActionBase(deps),
    traits: { stackAccess: 'none' },
    writes: null,
    isReachable: ({ cluster: id }) => deps.read.isReachable(id),
    validate: async (plan) => {
      plan.digestBefore = (await readWritableCluster(deps, plan.cluster)).swarm.tokens[plan.role];
    },
    execute: (run, { cluster: id, role, digestBefore }) =>
      run.forEachTarget(async (target) => {
        const digest = await run.step('rotate', target.id, async () => {
          const { outcome, result } = await changeThroughManager(deps, run, id, {
            step: 'rotate',
            body: { kind: 'RotateJoinToken', role: toEngineRole(role) },
            expectations: [{ clusterId: id, subjectId: id, path: `joinTokens.${role}`, value: anyValue }],
          });
          return outcome === 'DONE' ? result.digest : null;
        });
        await run.step('observe', target.id, async () => {
          await waitUntilObserved(
            run,
            async () => {
              const current = (await deps.read.fresh(id)).swarm.tokens[role];
              return digest === null ? current !== digestBefore : current === digest;
            },
            () =>
              new Failure(
                'OUTCOME_UNKNOWN',
                'the token did not change in time',
                'compare its fingerprint, then try again',
              ),
          );
        });
      }),
  });
