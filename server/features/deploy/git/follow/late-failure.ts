// Finds a sync that succeeded, and whose release then crashed from its start. Nothing rolls that back by itself.

import { formatNames } from '../../../../../shared/format-names.ts';
import { Failure, toFailureInfo } from '../../../../platform/failure.ts';
import { mutationStep } from '../../../../platform/next-step.ts';
import type { Platform } from '../../../../platform/platform.ts';
import { skep } from '../../../../platform/steps/skep.ts';
import { hasFailed } from '../../../../swarm/services/rollout/rollout-status.ts';
import type { SwarmState } from '../../../../swarm/services/state.ts';
import { findLastGood, findLastWritten, type StackHistory } from '../../stacks/history.ts';
import type { DeployedService } from '../../stacks/stack-state.ts';
import { createSyncStep } from './blockers.ts';
import type { RightsDeps } from './rights.ts';
import type { GitSource, LateFailure } from './source.ts';

type Deps = Pick<RightsDeps, 'repositories'> & Pick<Platform, 'clock'> & { state: Pick<SwarmState, 'tasks'> };

/** Returns null once a later version is good, because the stack has then recovered or was repaired by hand. */
export const findLateFailure = (
  deps: Deps,
  source: GitSource,
  history: StackHistory,
  live: readonly DeployedService[],
): LateFailure | null => {
  const { clusterId, stack, status } = source;
  const [version, lastGood] = [findLastWritten(history), findLastGood(history)];
  if (version?.outcome !== 'FAILED' || version.operationId !== status.attempt?.operationId) return null;
  if (lastGood && lastGood.number > version.number) return null;
  const { operationId, createdAt } = version;
  const services = live
    .filter(({ id }) =>
      deps.state
        .tasks(clusterId, id)
        .some((task) => hasFailed(task) && new Date(task.createdAt) >= createdAt),
    )
    .map(({ name }) => name);
  const rollback = mutationStep('Push a fix, or roll back the stack', skep.rollBackStack(stack), clusterId);
  const retry = createSyncStep(
    deps,
    source,
    lastGood ? 'If the cause was outside git and is gone, sync' : 'Push a fix, or try the same commit again',
  );
  const nextSteps = lastGood ? [rollback, retry] : [retry];
  const names = services.length > 0 ? formatNames(services, 3) : stack;
  const message = `tasks of ${names} crashed after the deployment had ended, so it was not rolled back`;
  const known = status.lateFailure?.operationId === operationId ? status.lateFailure : null;
  return {
    operationId,
    kind: 'FAILED',
    failure: toFailureInfo(new Failure('NOT_CONVERGED', message, null, { nextSteps })),
    commit: status.attempt.commit,
    since: known?.since ?? deps.clock.now().toISOString(),
    command: (lastGood ? rollback : retry).command ?? '',
    services,
  };
};
