// A sync that a user requests does not wait when data is at risk, so that user must see the risks.
import { requiresConfirmation } from '../../../../shared/confirmation.ts';
import type { Actor } from '../../../audit/actor.ts';
import type { Run } from '../../../operations/action.ts';
import type { Warning } from '../../../operations/operation.ts';
import { Failure } from '../../../platform/failure.ts';
import { planRepository } from '../plan/plan-repository.ts';
import type { PreviewDeps } from '../plan/preview-stack.ts';
import type { FollowDeps } from './deps.ts';

/** Returns the warnings for which `skep` and the console ask before they send the sync. */
export const predictSyncRisks = async (
  deps: FollowDeps & PreviewDeps,
  caller: Actor,
  repositoryId: string,
  sourceIds: readonly string[],
): Promise<Warning[]> => {
  const repository = deps.repositories.get(repositoryId);
  const sources = sourceIds.flatMap((id) => deps.gitSources.get(id) ?? []);
  if (!repository || sources.length === 0) return [];
  try {
    const { stacks } = await planRepository(deps, caller, { repository, ref: null, sources });
    return stacks.flatMap(({ clusterWarnings }) => clusterWarnings.filter(requiresConfirmation));
  } catch (error) {
    if (!(error instanceof Failure)) throw error;
    const message = `Skep could not check whether this puts data at risk: ${error.message}`;
    return [{ code: 'PREVIEW_INCOMPLETE', message, target: null }];
  }
};

/** Repeats the risks of the finished deployments, because a script makes no dry run. */
export const reportSyncRisks = async (deps: FollowDeps, run: Run): Promise<void> => {
  for (const { childOperationId } of run.operation.steps) {
    const deployment = childOperationId ? await deps.operations().find(childOperationId) : null;
    for (const warning of deployment?.warnings.filter(requiresConfirmation) ?? []) run.warn(warning);
  }
};
