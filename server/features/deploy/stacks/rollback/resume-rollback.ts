// Resumes a rollbackStack that an earlier process started.
import type { Run } from '../../../../operations/action.ts';
import type { Operation } from '../../../../operations/operation.ts';
import { computeDeadline } from '../../../../operations/wait.ts';
import type { RollbackPlan } from '../deployment.ts';
import { findDrift, readStackHistory } from '../history.ts';
import { readClusterState } from '../plan/plan-stack.ts';
import { findPlanRefusal } from '../plan/validate-plan.ts';
import { toTargets } from '../rollout/execute-steps.ts';
import { planBaseline, saveBaseline } from './baseline.ts';
import { planTarget, type RollbackDeps } from './choose-rollback.ts';
import { executeRollback } from './execute-rollback.ts';
import { readRolledBackIds, toPreviousSpecsTarget } from './previous-specs.ts';

/** Plans what is left after a restart, once the commands of the earlier process have ended. */
export const resumeRollback = async (
  deps: RollbackDeps,
  run: Run,
  plan: RollbackPlan,
): Promise<number | null> => {
  const { clusterId, stack } = plan;
  const { operation } = run;
  const sent = await deps.commands.listPrevious(run);
  const state = await readClusterState(deps, clusterId, stack);
  const history = await readStackHistory(deps.versions, clusterId, stack);
  const own = history.versions.find((item) => item.operationId === operation.id && item.cause === 'ROLLBACK');
  const stored = await history.read(own ?? history.versions.find(({ number }) => number === plan.version));
  const rolledBack = new Set(await readRolledBackIds(deps.db, operation.id));
  const target = stored
    ? { number: plan.version ?? null, content: stored }
    : await toPreviousSpecsTarget(
        stack,
        state.objects,
        plan.done.filter(({ id }) => !rolledBack.has(id)),
      );
  const planned = await planTarget(deps, operation, plan, { state, history, target, credentials: null });
  const refusal = findPlanRefusal(deps, operation.actor, clusterId, planned);
  if (refusal) throw refusal;
  // A target that has ended keeps its result. One without a step was removed or created before the restart.
  const remaining = new Map(toTargets(planned.steps).map((item) => [`${item.kind} ${item.name}`, item]));
  const targets = operation.targets.map((item): Operation['targets'][number] => {
    const next = remaining.get(`${item.kind} ${item.name}`);
    if (item.state !== 'PENDING' && item.state !== 'RUNNING') return item;
    return next ? { ...item, id: next.id } : { ...item, state: 'SUCCEEDED' };
  });
  operation.targets = targets;
  if (!own) {
    const drift = await findDrift(history, planned.current);
    const options = { isOverwritten: sent.length === 0, verify: false };
    await saveBaseline(
      deps,
      run,
      history,
      await planBaseline(deps, history, planned.current, drift, options),
    );
  }
  const deadline = computeDeadline(
    run.clock,
    new Date(plan.turnAt ?? operation.startedAt),
    plan.deadlineSeconds,
  );
  return executeRollback({ deps, run, plan, targets, deadline }, planned, target, sent.length);
};
