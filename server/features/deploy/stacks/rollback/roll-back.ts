// The rollbackStack action: deploys an earlier version of a stack.

import * as z from 'zod';
import { sh } from '../../../../../shared/shell-quote.ts';
import type { Action } from '../../../../operations/action.ts';
import { optional } from '../../../../operations/input.ts';
import { defineMutation } from '../../../../operations/mutation.ts';
import { noEffect } from '../../../../operations/task-effect.ts';
import { computeDeadline } from '../../../../operations/wait.ts';
import { writesTargetServices } from '../../../../operations/writes.ts';
import { Failure } from '../../../../platform/failure.ts';
import { referenceSchema } from '../../../../platform/reference-schema.ts';
import { findWritableCluster, getWritableCluster } from '../../../../swarm/clusters/find.ts';
import { canQueryManager } from '../../../../swarm/clusters/managers/query-manager.ts';
import { getStackName } from '../../../../swarm/clusters/object-rules/stack-scope.ts';
import { credentialsListSchema } from '../../../../swarm/registries/credentials.ts';
import type { LocalDataDeps } from '../../../../swarm/services/data/warnings/local-data-warnings.ts';
import { deadlineSchema } from '../../../../swarm/services/input.ts';
import { warnOfMixedEngines } from '../../../../swarm/services/plan/warnings.ts';
import { getHostAccessGrants } from '../../../../swarm/services/privileged.ts';
import { isStuck } from '../../../../swarm/services/rollout/stuck.ts';
import { isGoodVersion } from '../../../../swarm/versions/version.ts';
import { withConcurrencyLimits } from '../concurrency.ts';
import type { RollbackPlan } from '../deployment.ts';
import { findDriftFromFile } from '../file-drift.ts';
import { findDrift, findLastWritten, readStackHistory, type StackHistory } from '../history.ts';
import { warnOfLeftData } from '../plan/local-data.ts';
import { describeOverwrites, markOverwrites } from '../plan/overwrites.ts';
import { readClusterState, type StackPlan } from '../plan/plan-stack.ts';
import { predictStackEffect } from '../plan/stack-effect.ts';
import { isServiceStep, isWriting } from '../plan/step.ts';
import { findPlanRefusal, listPlanWarnings } from '../plan/validate-plan.ts';
import { assertNotDeploying, listStackQueue, type QueueDeps } from '../queue.ts';
import { createReport, updateReport } from '../report.ts';
import { executeSteps, toTargets } from '../rollout/execute-steps.ts';
import { getServiceLockKeys, serviceLockTimeoutMs, stackLockKey } from '../stack-lock.ts';
import { toCurrentContent } from '../version-content.ts';
import { type Baseline, hasFailingDrift, planBaseline, saveBaseline } from './baseline.ts';
import { chooseTarget, planTarget, type RollbackDeps } from './choose-rollback.ts';
import { executeRollback } from './execute-rollback.ts';
import { describeTarget, type RollbackTarget } from './plan-rollback.ts';
import { warnOfSkippedReleases } from './previous-specs.ts';
import { resumeRollback } from './resume-rollback.ts';
import type { RollbackBudget } from './rollback-budget.ts';
import { createRefusal } from './rollback-target.ts';

const inputSchema = z.object({
  cluster: referenceSchema,
  stack: referenceSchema,
  to: optional(z.number().int().min(1, 'must be a version number, which starts at 1')),
  credentials: optional(credentialsListSchema),
  deadlineSeconds: deadlineSchema,
});
type Input = z.output<typeof inputSchema>;

/** `baseline` is null if the stack already has the target's specs. */
type Validated = {
  planned: StackPlan;
  target: RollbackTarget;
  history: StackHistory;
  baseline: Baseline | null;
};

type RollbackTransient = { credentials: string | null; validated?: Validated };

/**
 * A rollback to a chosen version can be repeated, so that a script can be retried. The default target is meant to
 * differ from what runs.
 * @throws Failure NO_PREVIOUS_SPEC
 */
const assertRepeatable = (
  { stack, to }: RollbackPlan,
  target: RollbackTarget,
  { steps }: StackPlan,
): void => {
  if (
    target.number !== null &&
    steps.filter(isServiceStep).every(({ reason }) => reason === 'JOB_LEFT_ALONE')
  )
    throw new Failure(
      'NO_PREVIOUS_SPEC',
      `version ${target.number} of ${stack} has only jobs, and restoring a job would run it`,
      sh`to run them, deploy their stack file; see it: skep stack history ${stack} ${target.number}`,
    );
  if (to != null) return;
  const jobs = steps.some(({ reason }) => reason === 'JOB_LEFT_ALONE')
    ? ', apart from jobs, which a rollback leaves alone'
    : '';
  const source = target.number === null ? 'Docker’s previous specs' : describeTarget(target);
  throw createRefusal(stack, `nothing would change: ${stack} does not differ from ${source}${jobs}`);
};

export const rollbackStackMutation = defineMutation('rollbackStack', 'service:write', inputSchema);

export const rollbackStackAction = (
  unlimitedDeps: RollbackDeps & QueueDeps & LocalDataDeps & { rollbackBudget: RollbackBudget },
): Action<Input, RollbackPlan, void, RollbackTransient> => ({
  ...rollbackStackMutation,
  traits: { stackAccess: 'stack', outOfService: null, waitsForTasks: 'afterAllTargets' },
  secrets: ['credentials'],
  namedTargets: ({ stack }) => [{ kind: 'STACK', name: stack }],
  resolve: async ({ cluster: ref, stack, to, credentials, deadlineSeconds }, requester) => {
    const deps = unlimitedDeps;
    const { id: clusterId } = findWritableCluster(deps, ref, requester);
    assertNotDeploying(listStackQueue(deps, clusterId, stack), stack);
    const targets = (await deps.services.all(clusterId))
      .filter((service) => getStackName(service) === stack)
      .map(({ id, name }) => ({ kind: 'SERVICE', id, name }));
    const plan = {
      clusterId,
      stack,
      to,
      done: [],
      deadlineSeconds,
      ...getHostAccessGrants(deps, requester, { cluster: clusterId, stack }),
    };
    return {
      clusterId,
      stacks: [stack],
      plan,
      transient: { credentials },
      targets: targets.length > 0 ? targets : [{ kind: 'STACK', id: null, name: stack }],
      locks: [stackLockKey(clusterId, stack), ...getServiceLockKeys(targets)],
    };
  },
  interrupts: isStuck(unlimitedDeps),
  reserve: async (plan, operation, signal) => {
    const release = await unlimitedDeps.rollbackBudget.reserve(plan, operation, signal);
    if (release) plan.turnAt = unlimitedDeps.clock.now().toISOString();
    return release;
  },
  isReachable: ({ clusterId }) => canQueryManager(unlimitedDeps, clusterId),
  writes: writesTargetServices,
  validate: async (plan, operation, transient) => {
    const deps = withConcurrencyLimits(unlimitedDeps);
    const { clusterId, stack } = plan;
    const cluster = getWritableCluster(deps, clusterId);
    const [state, history] = await Promise.all([
      readClusterState(deps, clusterId, stack),
      readStackHistory(deps.versions, clusterId, stack),
    ]);
    const drift = await findDrift(history, state.objects);
    const isDriftFailing = await hasFailingDrift(deps, history, state.objects, drift);
    const live =
      drift.services.size > 0
        ? { content: await toCurrentContent(stack, state.objects, null), isFailing: isDriftFailing }
        : null;
    const { target, guards, warnings } = await chooseTarget(deps, plan, state, history, live);
    const credentials = transient.credentials ?? null;
    const planned = await planTarget(deps, operation, plan, { state, history, target, credentials });
    const { steps, current } = planned;
    const refusal = findPlanRefusal(deps, operation.actor, clusterId, planned);
    if (refusal) throw refusal;
    // A rollback that did not finish may only have to wait for its tasks.
    const written = findLastWritten(history);
    const isRetry = written?.cause === 'ROLLBACK' && !isGoodVersion(written);
    if (!isRetry && !steps.some((step) => isServiceStep(step) && isWriting(step))) {
      assertRepeatable(plan, target, planned);
      const unchanged = { ...planned, steps: steps.filter((step) => !isWriting(step)) };
      transient.validated = { planned: unchanged, target, history, baseline: null };
      operation.targets = toTargets(unchanged.steps);
      operation.report = createReport(operation, unchanged.steps, target.number);
      const message = `${stack} already has the services of ${describeTarget(target)}, so nothing changes`;
      return {
        warnings: [{ code: 'NOTHING_CHANGED', message, target: null }, ...listPlanWarnings(planned)],
        effect: noEffect,
      };
    }
    if (target.number !== null)
      markOverwrites(steps, current, await findDriftFromFile(history, current, 'AUTOMATIC', drift));
    const skipped = target.number === null ? [] : await warnOfSkippedReleases(history, planned, drift);
    const baseline = await planBaseline(deps, history, current, drift, {
      isOverwritten: true,
      verify: false,
    });
    if (baseline.observed && isDriftFailing) baseline.observed.outcome = 'FAILED';
    const savedNumber = deps.versions.isEnabled
      ? (history.versions[0]?.number ?? 0) + (baseline.observed ? 1 : 0)
      : 0;
    plan.fromVersion = current.services.length > 0 && savedNumber > 0 ? savedNumber : null;
    transient.validated = { planned, target, history, baseline };
    const revertOnlyHint =
      written && isGoodVersion(written) && written.number > (target.number ?? 0)
        ? `; to revert only that, roll back to version ${written.number}`
        : '';
    operation.targets = toTargets(steps);
    operation.report = createReport(operation, steps, target.number);
    return {
      effect: await predictStackEffect(
        deps,
        cluster,
        planned,
        await warnOfLeftData(deps, clusterId, planned),
      ),
      guards: [
        ...guards,
        ...steps
          .filter(({ overwrites }) => overwrites.length > 0)
          .map((step) => ({
            guard: 'CHANGED_SINCE' as const,
            message: `${describeOverwrites(step)}, and the rollback would revert that${revertOnlyHint}`,
          })),
      ],
      warnings: [...warnings, ...skipped, ...listPlanWarnings(planned), ...warnOfMixedEngines(cluster)],
    };
  },
  execute: async (run, plan, { validated }) => {
    const deps = withConcurrencyLimits(unlimitedDeps);
    const { targets, startedAt } = run.operation;
    await run.acquireLocks(getServiceLockKeys(targets), serviceLockTimeoutMs);
    const deadline = computeDeadline(run.clock, new Date(plan.turnAt ?? startedAt), plan.deadlineSeconds);
    const options = { deps, run, plan, targets, deadline };
    if (!validated) updateReport(run, { version: await resumeRollback(deps, run, plan) });
    else if (validated.baseline) {
      await saveBaseline(deps, run, validated.history, validated.baseline);
      updateReport(run, {
        version: await executeRollback(options, validated.planned, validated.target, 0),
      });
    } else await executeSteps({ ...options, done: [], restoreAttempt: 0 }, validated.planned);
    run.observed(deps.clock.now());
  },
});
