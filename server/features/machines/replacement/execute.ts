// Runs the steps of a replacement as child operations. Each is planned from the current state just before it starts.

import type { Run } from '../../../operations/action.ts';
import { getRequester, toChildFailure, wasCancelledWithParent } from '../../../operations/child.ts';
import { skipPendingTargets } from '../../../operations/skip-targets.ts';
import { markUnchanged } from '../../../operations/unchanged.ts';
import { waitFor } from '../../../operations/wait.ts';
import { Failure } from '../../../platform/failure.ts';
import type { PlannedStep } from '../../../swarm/child-operations/step.ts';
import type { ReplacementDeps } from './deps.ts';
import { listSteps, type ReplacementPlan, readReplacementState, type StepKey } from './plan.ts';
import { checkOldMachineGone } from './validate.ts';
import { warnAboutHeldNode } from './warnings.ts';

const nodeSteps: readonly StepKey[] = [
  'restrict',
  'demote',
  'remove',
  'join',
  'label',
  'promote',
  'activate',
];
const servicesTimeoutMs = 30_000;

/** After a restart, the services are read later than the nodes. If they stay unknown, the node stays drained. */
const waitForServices = ({ state }: ReplacementDeps, run: Run, clusterId: string): Promise<unknown> =>
  waitFor(run, async () => state.readAt(clusterId).tasks, { timeoutMs: servicesTimeoutMs, intervalMs: 100 });

/** The dry run reads the tasks from a manager, so it also knows those that the cache still lacks. */
const isActivationSafe = async (
  { operations }: ReplacementDeps,
  run: Run,
  { mutation, input }: PlannedStep,
): Promise<boolean> => {
  const dryRun = { ...input, dryRun: true };
  const { operation } = await operations().perform(getRequester(run.operation), mutation, dryRun);
  const failure = toChildFailure(operation);
  if (failure?.code === 'LOCAL_DATA' || failure?.code === 'PROTECTED_DATA') return false;
  if (failure) throw failure;
  return !operation.warnings.some(({ code }) => code === 'LOCAL_DATA' || code === 'WORKLOAD_UNKNOWN');
};

const runStep = (deps: ReplacementDeps, run: Run, plan: ReplacementPlan, key: StepKey): Promise<unknown> => {
  const planStep = async (): Promise<PlannedStep | null> => {
    if (run.cancel.aborted) return null;
    const current = await readReplacementState(deps, plan);
    checkOldMachineGone(deps, plan, current);
    const step = listSteps(deps, plan, current).find((candidate) => candidate.key === key);
    return step && (key !== 'activate' || (await isActivationSafe(deps, run, step))) ? step : null;
  };
  const target = key === 'demote' || key === 'remove' ? plan.hostId : plan.replacementId;
  return run.child(key, planStep, { target, tolerates: wasCancelledWithParent });
};

/** Reads the result, and replaces the predicted warning about a held node with the actual one. */
const confirmNodes = async (deps: ReplacementDeps, run: Run, plan: ReplacementPlan): Promise<void> => {
  const { operation } = run;
  const startedAt = run.clock.now();
  const current = await readReplacementState(deps, plan);
  checkOldMachineGone(deps, plan, current);
  // Whether an active node is held depends on the tasks that wait at each moment, and the rename is still to come.
  const ignored = plan.availability === 'ACTIVE' ? ['restrict', 'activate', 'rename'] : ['rename'];
  const missing = listSteps(deps, plan, current).find(({ key }) => !ignored.includes(key));
  if (missing)
    throw new Failure(
      'NOT_OBSERVED',
      `the cluster changed during the replacement, so the step ${missing.key} is still needed`,
      'run the command again',
    );
  run.observed(startedAt);
  if (plan.clusterId === null || plan.availability !== 'ACTIVE') return;
  operation.warnings = operation.warnings.filter(
    ({ code, target }) => code !== 'LOCAL_DATA' || target !== plan.replacementId,
  );
  if (current.member?.availability !== 'ACTIVE') run.warn(warnAboutHeldNode(deps, plan, current));
};

/** The old host is forgotten last: until then, a repeat of a failed replacement finds its settings. */
export const executeReplacement = async (
  deps: ReplacementDeps,
  run: Run,
  plan: ReplacementPlan,
): Promise<void> => {
  const { hostId, replacementId, clusterId } = plan;
  if (clusterId !== null) {
    await waitForServices(deps, run, clusterId);
    for (const key of nodeSteps) await runStep(deps, run, plan, key);
  }
  if (run.cancel.aborted) return skipPendingTargets(run);
  await confirmNodes(deps, run, plan);
  if (deps.hosts.find(hostId)) {
    await run.step('forget', hostId, () =>
      deps.hosts.remove(hostId, { replacedById: replacementId, operationId: run.operation.id }),
    );
    // This step has no child from which a restarted server could record it again.
    await run.persist();
  }
  await runStep(deps, run, plan, 'rename');
  if (run.cancel.aborted && deps.hosts.find(replacementId)?.name !== plan.name)
    return skipPendingTargets(run);
  for (const target of run.operation.targets) {
    target.state = 'SUCCEEDED';
    if (run.operation.steps.length === 0) markUnchanged(run, target);
  }
};
