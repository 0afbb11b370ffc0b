// The syncRepository action: fetches a repository, and deploys its stacks even if their files are unchanged.
import * as z from 'zod';
import { isInStackScope } from '../../../../../shared/grants.ts';
import type { Requester } from '../../../../audit/actor.ts';
import { defineAction } from '../../../../operations/action.ts';
import { optional } from '../../../../operations/input.ts';
import { defineMutation } from '../../../../operations/mutation.ts';
import { notFoundOrHidden } from '../../../../operations/needs-permission.ts';
import { overridesProtection } from '../../../../operations/validation.ts';
import { Failure } from '../../../../platform/failure.ts';
import { referenceSchema } from '../../../../platform/reference-schema.ts';
import { findWritableCluster } from '../../../../swarm/clusters/find.ts';
import { stackNameSchema } from '../../stacks/source.ts';
import type { PreviewDeps } from '../plan/preview-stack.ts';
import { findRepository } from '../repository/find.ts';
import type { Repository } from '../repository/repository.ts';
import type { FollowDeps } from './deps.ts';
import { commitIdSchema } from './follow-input.ts';
import { createPausedFailure } from './pause.ts';
import { assertHead, waitForSyncs, withRequest } from './requests.ts';
import type { GitSource } from './source.ts';
import { predictSyncRisks, reportSyncRisks } from './sync-warnings.ts';
import { rethrowVisibleError } from './visible-error.ts';

const inputSchema = z.object({
  cluster: referenceSchema,
  repository: referenceSchema,
  stacks: optional(z.array(stackNameSchema).min(1, 'must not be empty').max(1_000)),
  commit: commitIdSchema,
  pull: optional(z.boolean(), false),
  waitOnDataRisk: optional(z.boolean(), false),
});

const selectSources = (
  deps: FollowDeps,
  { actor }: Requester,
  { id, name, clusterId }: Repository,
  named: readonly string[] | null,
): GitSource[] => {
  const scope = deps.principals.getStackScope(actor, 'service:write', clusterId);
  const followers = deps.gitSources
    .list(clusterId)
    .filter(({ repositoryId, stack }) => repositoryId === id && isInStackScope(scope, stack));
  if (scope !== null && followers.length === 0) throw notFoundOrHidden();
  if (named === null) return followers;
  return [...new Set(named)].map((stack) => {
    const source = followers.find((follower) => follower.stack === stack);
    if (!source)
      throw new Failure('NOT_FOUND', `there is no stack ${stack} that follows ${name}`, 'see: skep stack ls');
    if (source.pause) throw createPausedFailure(stack);
    return source;
  });
};

export const syncRepositoryMutation = defineMutation('syncRepository', 'service:write', inputSchema);

export const syncRepositoryAction = (deps: FollowDeps & PreviewDeps) =>
  defineAction({
    ...syncRepositoryMutation,
    // Each deployment is an operation of its own, which predicts its effect.
    traits: { stackAccess: 'stack', excludesLegacyKeys: true, selectsOwnStacks: true },
    writes: null,
    writesServerData: true,
    namedTargets: ({ stacks }) => (stacks ?? []).map((name) => ({ kind: 'STACK', name })),
    resolve: async ({ cluster, repository: reference, stacks, commit, pull, waitOnDataRisk }, requester) => {
      const { id: clusterId } = findWritableCluster(deps, cluster, requester);
      const repository = findRepository(deps.repositories, [clusterId], reference);
      const selected = selectSources(deps, requester, repository, stacks);
      const active = selected.filter(({ pause }) => pause === null);
      const paused = selected.flatMap(({ pause, stack }) => (pause ? [stack] : []));
      return {
        clusterId,
        stacks: active.map(({ stack }) => stack),
        plan: {
          repositoryId: repository.id,
          ids: active.map(({ id }) => id),
          paused,
          commit,
          pull,
          waitOnDataRisk,
          isRequested: false,
        },
        targets: active.map(({ stack }) => ({ kind: 'STACK', id: stack, name: stack })),
      };
    },
    validate: async (plan, { dryRun, actor }) => {
      const paused = plan.paused.map((stack) => {
        const { message, hint } = createPausedFailure(stack);
        return { code: 'SYNC_PAUSED' as const, message: `${message}; ${hint}`, target: stack };
      });
      const risks = dryRun ? await predictSyncRisks(deps, actor, plan) : {};
      return { ...risks, warnings: [...paused, ...(risks.warnings ?? [])] };
    },
    execute: async (run, plan) => {
      const { repositoryId, ids, pull, waitOnDataRisk } = plan;
      const operationId = run.operation.id;
      const listSources = (): GitSource[] => ids.flatMap((id) => deps.gitSources.get(id) ?? []);
      plan.isRequested ||= listSources().some(({ status }) => status.request?.operationId === operationId);
      if (!plan.isRequested) {
        const { id: commitId } = await run.step('fetch', null, () =>
          deps.repositories
            .fetch(repositoryId)
            .catch(rethrowVisibleError(deps, run.operation.actor, repositoryId)),
        );
        assertHead(plan.commit, commitId);
        if (!run.cancel.aborted)
          await deps.gitSources.save(() =>
            listSources().map((source) =>
              withRequest(source, {
                operationId,
                commitId,
                pull,
                waitOnDataRisk,
                overridesProtection: overridesProtection(run.operation),
              }),
            ),
          );
        deps.syncLoop.refresh(repositoryId);
        plan.isRequested = true;
        await run.persist();
      }
      await waitForSyncs(deps, run);
      await reportSyncRisks(deps, run);
    },
  });
