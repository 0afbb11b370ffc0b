// The followStack action: stores the approvals and sources of some stacks, and waits for their first syncs.
import type * as z from 'zod';
import { wholeCluster } from '../../../../../shared/grants.ts';
import type { Actor } from '../../../../audit/actor.ts';
import type { Action, Run } from '../../../../operations/action.ts';
import { defineMutation } from '../../../../operations/mutation.ts';
import { needsPermission } from '../../../../operations/needs-permission.ts';
import { Failure, interrupted } from '../../../../platform/failure.ts';
import { findWritableCluster } from '../../../../swarm/clusters/find.ts';
import { getApprovalsLock } from '../../stacks/approvals/record.ts';
import { storeApprovals } from '../../stacks/approvals/save.ts';
import { findRepository } from '../repository/find.ts';
import { getRepositoryLock } from '../repository/repository.ts';
import type { FollowDeps } from './deps.ts';
import { followInputSchema, type SensitiveInput } from './follow-input.ts';
import { checkFollowedFiles, type FollowPlan, planApprovals, saveSources } from './follow-sources.ts';
import { getSourceLock } from './pause.ts';
import { assertHead, waitForSyncs } from './requests.ts';
import { assertHasSourceRights, createSourceId } from './rights.ts';
import { reportSyncRisks } from './sync-warnings.ts';

const maxPerCluster = 1_000;
const lockTimeoutMs = 120_000;

const createLostInputFailure = (): Failure =>
  interrupted('the server restarted before it stored this, and no longer has its variables and files');

/** @throws Failure FORBIDDEN, NOT_FOUND or TOO_MANY */
const authorizeFollow = (
  deps: FollowDeps,
  actor: Actor,
  { clusterId, repositoryId, stacks }: FollowPlan,
): void => {
  if (!deps.repositories.get(repositoryId))
    throw new Failure('NOT_FOUND', 'the repository was removed', 'see: skep repo ls');
  const existing = stacks.flatMap(({ stack }) => deps.gitSources.find(clusterId, stack) ?? []);
  for (const source of existing) assertHasSourceRights(deps, actor, source, 'following it again');
  if (deps.gitSources.list(clusterId).length + stacks.length - existing.length > maxPerCluster)
    throw new Failure(
      'TOO_MANY',
      `at most ${maxPerCluster} stacks of a cluster can follow git`,
      'unfollow some',
    );
};

export const followStackMutation = defineMutation('followStack', 'service:write', followInputSchema);

export const followStackAction = (
  deps: FollowDeps,
): Action<z.output<typeof followInputSchema>, FollowPlan, void, { sensitive: SensitiveInput }> => {
  /** The locks are released before the syncs, which can take minutes. */
  const store = async (run: Run, plan: FollowPlan, sensitive: SensitiveInput): Promise<void> => {
    const { clusterId, repositoryId, stacks } = plan;
    const locks = stacks.map(({ stack }) => getSourceLock(clusterId, stack));
    const release = await run.acquireLocks(
      [getRepositoryLock(repositoryId), getApprovalsLock(clusterId), ...locks],
      lockTimeoutMs,
    );
    try {
      authorizeFollow(deps, run.operation.actor, plan);
      await storeApprovals(deps, run, clusterId, await planApprovals(deps, run.operation.actor, plan));
      await saveSources(deps, run, plan, sensitive);
    } finally {
      release();
    }
    deps.syncLoop.refresh(repositoryId);
  };

  return {
    ...followStackMutation,
    // Each deployment is an operation of its own, which predicts its effect.
    traits: { stackAccess: 'none' },
    writes: null,
    writesServerData: true,
    secrets: ['variables', 'localFiles'],
    createLostInputFailure,
    namedTargets: ({ stacks }) => stacks.map(({ stack }) => ({ kind: 'STACK', name: stack })),
    resolve: async ({ cluster, repository, commit, stacks, deploy, variables, localFiles }, requester) => {
      const { id: clusterId } = findWritableCluster(deps, cluster, requester);
      const place = wholeCluster(clusterId);
      // A stack can read every file and variable of its repository.
      if (!deps.authorize(requester.actor, 'repository:write', place))
        throw needsPermission(deps, requester.actor, place, 'following a repository', 'repository:write');
      const { id: repositoryId } = findRepository(deps.repositories, [clusterId], repository);
      const plan: FollowPlan = {
        clusterId,
        repositoryId,
        commitId: commit,
        deploy,
        stacks: stacks.map((stack) => ({ ...stack, newId: createSourceId() })),
      };
      return {
        clusterId,
        stacks: stacks.map(({ stack }) => stack),
        plan,
        transient: { sensitive: { variables: JSON.parse(variables), localFiles: JSON.parse(localFiles) } },
        targets: stacks.map(({ stack }) => ({ kind: 'STACK', id: stack, name: stack })),
      };
    },
    validate: async (plan, { actor }, { sensitive }) => {
      if (!sensitive) throw createLostInputFailure();
      authorizeFollow(deps, actor, plan);
      await planApprovals(deps, actor, plan);
      await deps.repositories.fetch(plan.repositoryId);
      const reader = await deps.repositories.openHead(plan.repositoryId);
      assertHead(plan.commitId, reader.commit.id);
      plan.commitId = reader.commit.id;
      return { warnings: await checkFollowedFiles(deps, plan, reader, sensitive) };
    },
    execute: async (run, plan, { sensitive }) => {
      plan.isStored ||= plan.stacks.some(
        ({ stack }) =>
          run.resumed &&
          deps.gitSources.find(plan.clusterId, stack)?.followedAt.getTime() ===
            run.operation.startedAt.getTime(),
      );
      if (!plan.isStored && !run.cancel.aborted) {
        if (!sensitive) throw createLostInputFailure();
        await store(run, plan, sensitive);
        plan.isStored = true;
        await run.persist();
      }
      await (plan.deploy ? waitForSyncs(deps, run) : run.forEachTarget(async () => undefined));
      await reportSyncRisks(deps, run, ({ dataRisk }) => dataRisk !== undefined);
    },
  };
};
