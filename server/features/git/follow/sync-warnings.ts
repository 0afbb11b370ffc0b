// By default, a sync that a user requests does not wait when data is at risk, so that user must see the risks.
import { requiresConfirmation } from '../../../../shared/confirmation.ts';
import type { Actor } from '../../../audit/actor.ts';
import type { Run } from '../../../operations/action.ts';
import type { Warning } from '../../../operations/operation.ts';
import { Failure } from '../../../platform/failure.ts';
import { withMessage } from '../../../platform/finding.ts';
import { planRepository, type SourcePlan } from '../plan/plan-repository.ts';
import type { PreviewDeps } from '../plan/preview-stack.ts';
import type { FollowDeps } from './deps.ts';
import { describeWait } from './sync-waits.ts';

/** A stack that waits is not changed, so its risks need no confirmation. */
const listRisks = (plan: SourcePlan, waitOnDataRisk: boolean): Warning[] => {
  const { stack, clusterWarnings } = plan;
  const wait = waitOnDataRisk ? describeWait(plan) : null;
  if (wait === null) return clusterWarnings.filter(requiresConfirmation);
  const subjects = [{ kind: 'STACK', id: null, name: stack }];
  return [withMessage({ code: 'SYNC_WAITS', target: stack, title: `${stack} will wait: ${wait}`, subjects })];
};

/** Returns the warnings for which `skep` and the console ask before they send the sync. */
export const predictSyncRisks = async (
  deps: FollowDeps & PreviewDeps,
  caller: Actor,
  {
    repositoryId,
    ids,
    waitOnDataRisk,
  }: { repositoryId: string; ids: readonly string[]; waitOnDataRisk: boolean },
): Promise<Warning[]> => {
  const repository = deps.repositories.get(repositoryId);
  const sources = ids.flatMap((id) => deps.gitSources.get(id) ?? []);
  if (!repository || sources.length === 0) return [];
  try {
    const { stacks } = await planRepository(deps, caller, { repository, ref: null, sources });
    return stacks.flatMap((plan) => listRisks(plan, waitOnDataRisk));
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
