// The actions pauseStack and resumeStack. Neither changes a service.

import * as z from 'zod';
import { shortenCommitId } from '../../../../../shared/git-wording.ts';
import { quoteForShell, sh } from '../../../../../shared/shell-quote.ts';
import type { Actor, Requester } from '../../../../audit/actor.ts';
import type { GetClusterScope } from '../../../../hosts/actions.ts';
import { defineAction, type Run } from '../../../../operations/action.ts';
import { defineMutation, type Mutation } from '../../../../operations/mutation.ts';
import type { Operation, Warning } from '../../../../operations/operation.ts';
import { Failure, toFailureInfo } from '../../../../platform/failure.ts';
import { withMessage } from '../../../../platform/finding.ts';
import { mutationStep } from '../../../../platform/next-step.ts';
import { referenceSchema } from '../../../../platform/reference-schema.ts';
import { skep } from '../../../../platform/steps/skep.ts';
import { findCluster } from '../../../../swarm/clusters/find.ts';
import { getStackName } from '../../../../swarm/clusters/object-rules/stack-scope.ts';
import type { Clusters } from '../../../../swarm/clusters/registry.ts';
import type { SwarmState } from '../../../../swarm/services/state.ts';
import { stackNameSchema } from '../../stacks/source.ts';
import type { FollowDeps } from './deps.ts';
import { dropRequest, type GitSource } from './source.ts';
import type { GitSources } from './store.ts';
import { hasNewInputs } from './sync-state.ts';

export type SourceActionDeps = { gitSources: GitSources; clusters: Clusters; scopeOf: GetClusterScope };

export const sourceInputSchema = z.object({ cluster: referenceSchema, stack: stackNameSchema });
type Input = z.output<typeof sourceInputSchema>;

/** Held while a source is added, replaced or removed. */
export const getSourceLock = (clusterId: string, stack: string): string => `git-source:${clusterId}:${stack}`;

export const createPausedFailure = (stack: string): Failure =>
  new Failure('SYNC_PAUSED', `the syncs of ${stack} are paused`, sh`resume them: skep stack resume ${stack}`);

/** An earlier pause keeps its author and reason. A sync that was requested and has not begun is dropped. */
export const pauseSource = (
  gitSources: GitSources,
  id: string,
  { operation }: Run,
  reason: string | null,
): Promise<void> =>
  gitSources.update(id, ({ stack, pause, status }) => ({
    pause: pause ?? {
      by: operation.actor.name,
      reason,
      at: operation.startedAt.toISOString(),
      operationId: operation.id,
      action: operation.action,
    },
    status: { ...status, ...dropRequest(status, toFailureInfo(createPausedFailure(stack))) },
  }));

type SourceActionOptions = {
  listLocks?: (source: GitSource) => string[];
  /** Throws a Failure to refuse. It is called before the action waits for its locks, and again afterwards. */
  authorize?: (actor: Actor, source: GitSource) => void;
  listWarnings?: (source: GitSource, operation: Operation) => Warning[];
};

export const defineSourceAction = (
  deps: SourceActionDeps,
  mutation: Mutation<typeof sourceInputSchema>,
  change: (run: Run, source: GitSource) => Promise<void>,
  { listLocks, authorize, listWarnings }: SourceActionOptions = {},
) =>
  defineAction({
    ...mutation,
    traits: { stackAccess: 'stack', excludesLegacyKeys: true },
    writes: null,
    writesServerData: true,
    namedTargets: ({ stack }) => [{ kind: 'STACK', name: stack }],
    resolve: async ({ cluster, stack }: Input, requester: Requester) => {
      const { id: clusterId } = findCluster(deps.clusters, cluster, deps.scopeOf, requester);
      const source = deps.gitSources.find(clusterId, stack);
      if (!source)
        throw new Failure(
          'NOT_FOUND',
          `there is no stack ${stack} that follows a repository`,
          'see: skep stack ls',
        );
      authorize?.(requester.actor, source);
      return {
        clusterId,
        stacks: [stack],
        plan: { id: source.id },
        targets: [{ kind: 'STACK', id: stack, name: stack }],
        locks: listLocks?.(source) ?? [],
      };
    },
    validate: async ({ id }, operation) => {
      const source = deps.gitSources.get(id);
      if (!source) return undefined;
      authorize?.(operation.actor, source);
      return { warnings: listWarnings?.(source, operation) ?? [] };
    },
    execute: (run, { id }) =>
      run.forEachTarget(async () => {
        const source = deps.gitSources.get(id);
        if (source) await change(run, source);
      }),
  });

export const pauseStackMutation = defineMutation('pauseStack', 'service:write', sourceInputSchema);
export const resumeStackMutation = defineMutation('resumeStack', 'service:write', sourceInputSchema);

export const pauseStackAction = (deps: SourceActionDeps) =>
  defineSourceAction(deps, pauseStackMutation, async (run, { id, stack, pause }) => {
    await pauseSource(deps.gitSources, id, run, run.operation.reason);
    if (!pause) run.changed(stack, [{ path: 'paused', old: false, new: true }]);
    const attempt = deps.gitSources.get(id)?.status.attempt;
    if (attempt?.isOpen && attempt.operationId)
      run.warn({
        code: 'SYNC_IN_PROGRESS',
        message: `a sync of ${stack} has already begun; to stop it: skep op cancel ${quoteForShell(attempt.operationId)}`,
        title: `a sync of ${stack} has already begun`,
        nextSteps: [
          mutationStep('To stop the sync, cancel its operation', skep.cancelOperation(attempt.operationId)),
        ],
        target: stack,
      });
  });

type ResumeDeps = SourceActionDeps &
  Pick<FollowDeps, 'repositories' | 'syncMonitor'> & { state: Pick<SwarmState, 'services'> };

const warnAboutDeployment = ({ state, syncMonitor }: ResumeDeps, source: GitSource): Warning[] => {
  const { id, clusterId, stack, pause, isManual, status } = source;
  const isDue = hasNewInputs(status) ? !isManual : !status.inputIssue && status.attempt?.retryAt != null;
  if (!pause || !isDue) return [];
  const commit = syncMonitor.getLastChange(id);
  const wasRemoved = status.synced && !state.services(clusterId).some((item) => getStackName(item) === stack);
  const what = commit ? `commit ${shortenCommitId(commit.id)}` : 'its newest commit';
  const title = `resuming ${stack} deploys ${what} now${wasRemoved ? ', which creates the removed stack again' : ''}`;
  return [withMessage({ code: 'SYNC_STARTS', target: stack, title })];
};

export const resumeStackAction = (deps: ResumeDeps) =>
  defineSourceAction(
    deps,
    resumeStackMutation,
    async (run, source) => {
      const { id, stack, pause, repositoryId, status } = source;
      await deps.gitSources.update(id, () => ({ pause: null }));
      if (pause) run.changed(stack, [{ path: 'paused', old: true, new: false }]);
      const repository = deps.repositories.get(repositoryId)?.name ?? repositoryId;
      if (status.isOverridden && !hasNewInputs(status))
        run.warn({
          code: 'OUT_OF_SYNC',
          message: `${stack} stays as it is until its files change; to deploy them now: ${sh`skep repo sync ${repository} ${stack}`}`,
          title: `${stack} stays as it is until its files change`,
          nextSteps: [
            mutationStep(
              'To deploy them now, sync the stack',
              skep.syncStack(stack, repository, repositoryId),
            ),
          ],
          target: stack,
        });
    },
    { listWarnings: (source) => warnAboutDeployment(deps, source) },
  );
