// Implements --rollback-on-failure: deploys the state before a failed deployment again. The targets of the
// operation keep the failure that caused it.

import { flattenLines } from '../../../../../shared/printable.ts';
import type { Run } from '../../../../operations/action.ts';
import type { Target } from '../../../../operations/operation.ts';
import { computeDeadline } from '../../../../operations/wait.ts';
import { Failure } from '../../../../platform/failure.ts';
import { describePausedUpdate } from '../../../../swarm/services/rollout/rollout-failure.ts';
import { indexByName } from '../by-name.ts';
import type { DeployPlan } from '../deployment.ts';
import { readStackHistory } from '../history.ts';
import { getCallerRights, type StacksDeps } from '../plan/checks.ts';
import { readClusterState, type StackPlan } from '../plan/plan-stack.ts';
import { isServiceStep, isWriting, type StackStep } from '../plan/step.ts';
import { findPlanRefusal } from '../plan/validate-plan.ts';
import { updateReport } from '../report.ts';
import { isFailedTarget, toTargets } from '../rollout/execute-steps.ts';
import { findRemainingWriter } from '../rollout/prune.ts';
import { isReplacedTarget } from '../rollout/replaced-services.ts';
import { getServiceLockKeys, serviceLockTimeoutMs } from '../stack-lock.ts';
import type { StackState } from '../stack-state.ts';
import { executeRollback } from './execute-rollback.ts';
import { describeTarget, planRollback, type RollbackTarget } from './plan-rollback.ts';
import { listCreatedObjects } from './previous-specs.ts';
import { isRejected, warnOfBadVersion } from './rollback-target.ts';

const warnNotRestored = (run: Run, message: string, target: string | null = null): void =>
  run.warn({ code: 'NOT_RESTORED', message: flattenLines(message), target });

/** Tells each target of the deployment what became of it. */
const markRestoredTargets = (
  run: Run,
  { steps }: StackPlan,
  results: readonly Target[],
  hint: string,
): void => {
  const { targets, warnings } = run.operation;
  const cause = targets.find(isFailedTarget);
  const toKey = ({ kind, name }: Target | StackStep): string => `${kind} ${name}`;
  for (const { id, name, state, failure } of results)
    if (state !== 'SUCCEEDED')
      warnNotRestored(run, `${name}: ${failure?.message ?? 'cancelled'}`, id ?? name);
  const unrestored = new Set(
    warnings.filter(({ code }) => code === 'NOT_RESTORED').map(({ target }) => target),
  );
  const isComplete = results.every(({ state }) => state === 'SUCCEEDED');
  const restored = new Set(
    steps
      .filter((step) => isWriting(step) && !unrestored.has(step.id ?? step.name))
      .filter((step) => isComplete || isServiceStep(step))
      .map(toKey),
  );
  for (const target of targets) {
    if (target.failure && target.state === 'FAILED' && isComplete && !isReplacedTarget(target))
      // Clients prefer the steps, which were for the state before the rollback.
      target.failure = { ...target.failure, hint, nextSteps: [] };
    if (target.failure?.code === 'UPDATE_PAUSED' && restored.has(toKey(target)))
      target.failure.message = target.failure.message.replace(
        describePausedUpdate(target.name),
        `the update of ${target.name} failed and was rolled back`,
      );
    if (!['SUCCEEDED', 'SKIPPED'].includes(target.state) || !restored.has(toKey(target))) continue;
    target.state = 'SKIPPED';
    const message = `was rolled back, because ${cause?.name} failed`;
    target.failure = { code: 'ROLLED_BACK', message, hint: null, retryable: false };
  }
};

/** Services that others changed or added during the deployment are theirs, and stay. */
const withoutForeignChanges = (
  run: Run,
  plan: DeployPlan,
  planned: StackPlan,
  target: RollbackTarget,
): StackPlan => {
  const known = new Set([...run.operation.targets, ...target.content.services].map(({ name }) => name));
  const changed = new Set(
    [
      ...plan.done.filter(({ isChanged }) => isChanged),
      ...run.operation.targets.filter(isReplacedTarget),
    ].map(({ id }) => id),
  );
  const steps = planned.steps.map((step): StackStep => {
    if (!isServiceStep(step) || !isWriting(step)) return step;
    if (known.has(step.name) && !changed.has(step.id ?? '')) return step;
    warnNotRestored(run, `${step.name} stays, because others changed it`, step.id);
    return { ...step, does: 'KEEP', desired: null, write: null, problems: [] };
  });
  return { ...planned, steps };
};

/**
 * Anything that cannot be restored becomes a warning.
 * @param restoreAttempt see `ExecutionOptions`.
 */
export const rollBackFailedDeployment = async (
  deps: StacksDeps,
  run: Run,
  plan: DeployPlan,
  findTarget: (current: StackState) => Promise<RollbackTarget>,
  restoreAttempt = 0,
): Promise<void> => {
  const { clusterId, stack } = plan;
  if (run.cancel.aborted) return warnNotRestored(run, `${stack} was not rolled back: ${run.cancel.reason}`);
  // The other release may include the services that it did not need to change.
  if (run.operation.targets.filter(isFailedTarget).every(isReplacedTarget))
    return warnNotRestored(
      run,
      `${stack} was not rolled back, because that would revert the release of another client`,
    );
  const writer = findRemainingWriter(run.operation.targets, plan.done);
  if (writer)
    return warnNotRestored(
      run,
      `${stack} was not rolled back, because tasks of ${writer.name} may still write to its data; once they have ended, deploy it again or roll it back`,
    );
  try {
    // A restarted server must find the results of the deployment, which the rollback makes unobservable.
    plan.restored = true;
    await run.persist();
    await run.acquireLocks(getServiceLockKeys(plan.done), serviceLockTimeoutMs);
    const state = await readClusterState(deps, clusterId, stack);
    const target = await findTarget(state.objects);
    const rights = getCallerRights(deps, run.operation, { cluster: clusterId, stack });
    const history = await readStackHistory(deps.versions, clusterId, stack);
    const complete = await planRollback(deps, history, state, target, {
      ...rights,
      credentials: run.secrets.credentials ?? null,
      trustsReferences: true,
      removable: listCreatedObjects(plan.done, state.objects),
      readLastGoodServices: async () => ({
        services: indexByName(target.content.services),
        replacedAt: null,
      }),
    });
    const planned = withoutForeignChanges(run, plan, complete, target);
    const refusal = findPlanRefusal(deps, run.operation.actor, clusterId, planned);
    if (refusal) throw refusal;
    // After a restart, services that need no write may still be on their way back.
    const changed = new Set(plan.done.map(({ name }) => name));
    const targets = toTargets(planned.steps.filter((step) => isWriting(step) || changed.has(step.name)));
    if (targets.length === 0 && !planned.steps.some(isWriting))
      return warnNotRestored(
        run,
        `nothing was rolled back, because no service of ${stack} differs from ${describeTarget(target)}; jobs are left alone`,
      );
    const version = history.versions.find(({ number }) => number === target.number);
    if (version && isRejected(history, version)) run.warn(warnOfBadVersion(version));
    // The rollback gets as much time as the deployment had.
    const deadline = computeDeadline(run.clock, run.clock.now(), plan.deadlineSeconds);
    await executeRollback({ deps, run, plan, targets, deadline }, planned, target, restoreAttempt);
    for (const warning of planned.warnings) run.warn(warning);
    const hint = `${stack} was rolled back to ${describeTarget(target)}; correct the cause and deploy it again`;
    markRestoredTargets(run, planned, targets, hint);
    if (targets.every(({ state }) => state === 'SUCCEEDED'))
      updateReport(run, { restoredVersion: target.number });
  } catch (error) {
    if (!(error instanceof Failure)) throw error;
    warnNotRestored(run, `${stack} was not rolled back: ${error.message}`);
  }
};
