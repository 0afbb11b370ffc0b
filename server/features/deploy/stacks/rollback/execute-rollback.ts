// Executes a planned rollback and records it as a version.

import { toStackContent } from '../../../../swarm/versions/content.ts';
import type { VersionSource } from '../../../../swarm/versions/version.ts';
import { withConfigData } from '../config-data.ts';
import type { ExecutionOptions } from '../deployment.ts';
import { findLastWritten, readStackHistory, type StackHistory, truncateHistory } from '../history.ts';
import type { StackPlan } from '../plan/plan-stack.ts';
import { executeSteps, toVersionOutcome } from '../rollout/execute-steps.ts';
import { toPlannedContent, toResolvedContent } from '../version-content.ts';
import type { RollbackTarget } from './plan-rollback.ts';
import { readCurrentKinds } from './restored-kinds.ts';

/** A state that was saved from the cluster has no files, so those of the deployment that led to it apply. */
const readSource = async (
  history: StackHistory,
  { number, content }: RollbackTarget,
): Promise<VersionSource | null> => {
  if (content.source || number === null) return content.source;
  return (await history.read(findLastWritten(truncateHistory(history, { number }))))?.source ?? null;
};

/** @returns the number of the new version, or null if none is stored. */
export const executeRollback = async (
  options: Omit<ExecutionOptions, 'done' | 'restoreAttempt'>,
  planned: StackPlan,
  target: RollbackTarget,
  restoreAttempt: number,
): Promise<number | null> => {
  const { deps, run, plan, targets } = options;
  const history = await readStackHistory(deps.versions, plan.clusterId, plan.stack);
  const { subject } = history;
  // A restored config can have another name than in the target.
  const configs = [...toStackContent(planned.stack, null).configs, ...target.content.configs];
  const plannedContent = await toPlannedContent(plan.stack, planned, { ...target.content, configs }, null);
  const content = await withConfigData(deps, subject, {
    ...plannedContent,
    source: await readSource(history, target),
    kinds: await readCurrentKinds(deps, plan.clusterId, planned.current),
  });
  const version = await deps.versions.begin(subject, run.operation, {
    // A stack that did not exist before is removed, even if its jobs stay.
    cause: target.content.services.length === 0 ? 'REMOVE' : 'ROLLBACK',
    content,
    restoredFrom: target.number,
  });
  await executeSteps({ ...options, done: [], restoreAttempt }, planned);
  const resolved = toResolvedContent(content, targets, new Map());
  await deps.versions.finish(version, toVersionOutcome(targets, false), resolved);
  return version?.number ?? null;
};
