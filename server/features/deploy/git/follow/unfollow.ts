// The two ways to remove a source: unfollowStack and forgetCluster. Both need the rights to follow the stack again.

import { wholeCluster } from '../../../../../shared/grants.ts';
import { capitalize } from '../../../../../shared/wording.ts';
import type { Actor } from '../../../../audit/actor.ts';
import { defineMutation } from '../../../../operations/mutation.ts';
import { needsPermission } from '../../../../operations/needs-permission.ts';
import { findRemovedTarget, type Rule } from '../../../../operations/rules.ts';
import { followPermissions } from '../../../../platform/additional-permissions.ts';
import { catchFailure, Failure } from '../../../../platform/failure.ts';
import { formatNextStep, mutationStep, type NextStep, nextStep } from '../../../../platform/next-step.ts';
import { skep } from '../../../../platform/steps/skep.ts';
import { stackLockKey } from '../../stacks/stack-lock.ts';
import { defineSourceAction, getSourceLock, type SourceActionDeps, sourceInputSchema } from './pause.ts';
import { assertHasSourceRights, findMissingSourceRights, type RightsDeps } from './rights.ts';
import type { GitSource } from './source.ts';
import { warnAboutForgottenSource, warnAboutForgottenSources } from './unfollow-warnings.ts';

type Deps = SourceActionDeps & RightsDeps;

/** @throws Failure FORBIDDEN unless the actor may follow a stack of this cluster. It names all that is missing. */
const assertMayFollow = (deps: Deps, actor: Actor, source: GitSource, activity: string): void => {
  const place = wholeCluster(source.clusterId);
  const missing = followPermissions.filter((name) => !deps.principals.authorize(actor, name, place));
  if (missing.length === 0) return;
  const { code, message, hint, details } = needsPermission(deps, actor, place, activity, ...missing);
  const others = findMissingSourceRights(deps, actor, source).permissions.filter(
    (name) => !missing.some((listed) => listed === name),
  );
  const addition = others.length > 0 ? `; for ${source.stack}, you also lack ${others.join(', ')}` : '';
  throw new Failure(code, message + addition, hint, details);
};

const suggestPause = (text: string, { clusterId, stack }: GitSource): NextStep =>
  mutationStep(text, skep.pauseStack(stack), clusterId);

/** @throws Failure FORBIDDEN, whose first step is a pause. */
const authorizeUnfollow = (deps: Deps, actor: Actor, source: GitSource): void => {
  const activity = `unfollowing ${source.stack}`;
  try {
    assertMayFollow(deps, actor, source, activity);
    assertHasSourceRights(deps, actor, source, 'unfollowing');
  } catch (error) {
    const { code, message, hint } = catchFailure(error);
    const pause = suggestPause('To stop its syncs, pause it instead', source);
    // The API says whom to ask for a command, but it does not know the rights of a source.
    const alternative = deps.principals.authorize(actor, 'repository:write', wholeCluster(source.clusterId))
      ? nextStep(capitalize(hint ?? 'ask an owner'))
      : nextStep('Or unfollow it', skep.unfollowStack(source.stack));
    throw new Failure(code, message, [formatNextStep(pause), hint ?? []].flat().join('\n'), {
      nextSteps: [pause, alternative],
    });
  }
};

export const unfollowStackMutation = defineMutation('unfollowStack', 'service:write', sourceInputSchema);

/** It waits for an open sync, which would otherwise lose the rights for its rollback. */
export const unfollowStackAction = (deps: Deps) =>
  defineSourceAction(
    deps,
    unfollowStackMutation,
    async (run, { id, stack }) => {
      await deps.gitSources.remove(id);
      run.changed(stack, [{ path: 'followed', old: true, new: false }]);
    },
    {
      listLocks: ({ clusterId, stack }) => [getSourceLock(clusterId, stack), stackLockKey(clusterId, stack)],
      authorize: (actor, source) => authorizeUnfollow(deps, actor, source),
      // A pause can keep the settings only before the change.
      listWarnings: (source, { dryRun }) =>
        warnAboutForgottenSource(
          deps,
          source,
          dryRun ? [suggestPause('To keep them, pause its syncs instead', source)] : [],
        ),
    },
  );

/** The sources and repositories of a cluster are removed with it. */
export const createForgottenSourcesRule = (deps: Deps): Rule => ({
  validate: async (operation) => {
    const cluster = findRemovedTarget(operation, ['CLUSTER']);
    if (!cluster) return {};
    const sources = deps.gitSources.list(cluster.id);
    for (const source of sources) {
      const activity = `forgetting the cluster, whose stack ${source.stack} follows git,`;
      assertMayFollow(deps, operation.actor, source, activity);
      assertHasSourceRights(deps, operation.actor, source, 'forgetting the cluster');
    }
    return { warnings: warnAboutForgottenSources(sources) };
  },
});
