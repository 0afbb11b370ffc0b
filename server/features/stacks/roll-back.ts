// The rollbackStack action: deploys an earlier version of a stack.
import * as z from 'zod';
import type { Action, Run } from '../../operations/action.ts';
import { optional } from '../../operations/input.ts';
import type { Guard, Operation, Warning } from '../../operations/operation.ts';
import { computeDeadline } from '../../operations/wait.ts';
import type { Database } from '../../platform/database/database.ts';
import { Failure, ignoreFailure } from '../../platform/failure.ts';
import { findWritableCluster, getWritableCluster } from '../../swarm/clusters/find.ts';
import { canQueryManager } from '../../swarm/clusters/managers/query-manager.ts';
import { getStackName } from '../../swarm/clusters/object-rules/stack-scope.ts';
import { credentialsListSchema } from '../../swarm/registries/credentials.ts';
import { deadlineSchema } from '../../swarm/services/input.ts';
import { getHostAccessGrants } from '../../swarm/services/privileged.ts';
import { isStuck } from '../../swarm/services/stuck.ts';
import { warnOfMixedEngines } from '../../swarm/services/warnings.ts';
import { isGoodVersion, type Version } from '../../swarm/versions/version.ts';
import { type Baseline, planBaseline, saveBaseline } from './baseline.ts';
import { indexByName } from './by-name.ts';
import { findMissingPermissions, getCallerRights, type StacksDeps } from './checks.ts';
import { withConcurrencyLimits } from './concurrency.ts';
import type { AppliedChange, StackOperationPlan } from './deployment.ts';
import { executeRollback } from './execute-rollback.ts';
import { toTargets } from './execute-steps.ts';
import { findDrift, findLastGood, readStackHistory, type StackHistory } from './history.ts';
import { describeOverwrites, markOverwrites } from './overwrites.ts';
import { describeTarget, listAddedNetworks, planRollback, type RollbackTarget } from './plan-rollback.ts';
import { type ClusterState, readClusterState, type StackPlan } from './plan-stack.ts';
import {
  assertNotDeploying,
  findLastDeployment,
  findServicesChangedSince,
  listCreatedObjects,
  readRolledBackIds,
  toPreviousSpecsTarget,
} from './previous-specs.ts';
import { createReport, updateReport } from './report.ts';
import { createRefusal, findDefaultTarget, findNumberedTarget } from './rollback-target.ts';
import { getServiceLockKeys, serviceLockTimeoutMs, stackLockKey } from './stack-lock.ts';
import { isServiceStep, isWriting } from './step.ts';
import { findPlanRefusal, listPlanWarnings } from './validate-plan.ts';

const inputSchema = z.object({
  cluster: z.string().min(1),
  stack: z.string().trim().min(1).max(255),
  to: optional(z.number().int().min(1, 'must be a version number, which starts at 1')),
  credentials: optional(credentialsListSchema),
  deadlineSeconds: deadlineSchema,
});
type Input = z.output<typeof inputSchema>;

type Plan = StackOperationPlan & {
  /** The version that the caller chose. */
  to?: number | null;
  /** The version to restore, as validation found it. */
  version?: number | null;
  /** Without such a version: the changes to revert with Docker's previous specs. */
  done: AppliedChange[];
  /** Whether a key for stacks may use what the target used of other stacks. Absent in earlier releases, which did. */
  isDefaultTarget?: boolean;
};
type Deps = StacksDeps & { db: Database };
type Choice = { target: RollbackTarget; guards: Guard[]; warnings: Warning[] };
type Validated = { planned: StackPlan; target: RollbackTarget; history: StackHistory; baseline: Baseline };

const chooseVersion = async ({ versions }: Deps, version: Version): Promise<Choice> => {
  const message = `version ${version.number} is not known to have run: its outcome is ${version.outcome.toLowerCase()}`;
  return {
    target: { number: version.number, content: await versions.readContent(version) },
    guards: [],
    warnings: isGoodVersion(version) ? [] : [{ code: 'VERSION_NOT_GOOD', message, target: null }],
  };
};

/** @throws Failure NO_PREVIOUS_SPEC */
const choosePreviousSpecs = async ({ db }: Deps, plan: Plan, { objects }: ClusterState): Promise<Choice> => {
  const { clusterId, stack } = plan;
  const { deployment, done, wasRolledBack } = await findLastDeployment(db, clusterId, stack, objects);
  const target = await toPreviousSpecsTarget(stack, objects, done);
  if (wasRolledBack && !done.some((change) => isServiceStep(change) && change.did !== 'REMOVE'))
    throw createRefusal(stack, `the last change of ${stack} was a rollback`);
  if (target.content.services.length === 0)
    throw new Failure(
      'NO_PREVIOUS_SPEC',
      `${stack} has no earlier version`,
      `see: skep stack history ${stack}`,
    );
  plan.done = done;
  const changed = deployment ? await findServicesChangedSince(db, { ...deployment, done }) : [];
  return {
    target,
    guards: [
      ...changed.map((name) => ({
        guard: 'CHANGED_SINCE' as const,
        message: `${name} was changed after the deployment, and Docker keeps only the version before that change`,
      })),
      ...done
        .filter((change) => isServiceStep(change) && change.did === 'REMOVE')
        .map(({ name }) => ({
          guard: 'SERVICE_NOT_STORED' as const,
          message: `the deployment removed ${name}, which cannot be restored because its spec is not stored`,
        })),
    ],
    warnings: [],
  };
};

const planTarget = (
  deps: Deps,
  operation: Operation,
  plan: Plan,
  {
    state,
    history,
    target,
    credentials,
  }: { state: ClusterState; history: StackHistory; target: RollbackTarget; credentials: string | null },
): Promise<StackPlan> => {
  const rights = getCallerRights(deps, operation, plan.clusterId);
  const added =
    target.number === null
      ? listCreatedObjects(plan.done, state.objects)
      : listAddedNetworks(plan.stack, target, state.objects);
  return planRollback(deps, plan.clusterId, plan.stack, state, target, {
    ...rights,
    credentials,
    trustsReferences: plan.isDefaultTarget ?? true,
    removable: added.filter((step) => findMissingPermissions([step], rights.hasPermission).length === 0),
    readLastGoodServices: async () =>
      indexByName(((await history.read(findLastGood(history))) ?? target.content).services),
  });
};

/** Plans what is left after a restart, once the commands of the earlier process have ended. */
const resumeRollback = async (deps: Deps, run: Run, plan: Plan): Promise<number | null> => {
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
  const refusal = findPlanRefusal(planned, getCallerRights(deps, operation, clusterId).hasPermission);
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
  const deadline = computeDeadline(run.clock, operation.startedAt, plan.deadlineSeconds);
  return executeRollback({ deps, run, plan, targets, deadline }, planned, target, sent.length);
};

export const rollbackStackAction = (unlimitedDeps: Deps): Action<Input, Plan> => {
  /** Credentials and specs are held only in memory, for the lifetime of the operation. */
  const credentialsByPlan = new WeakMap<Plan, string | null>();
  const validatedByPlan = new WeakMap<Plan, Validated>();
  return {
    name: 'rollbackStack',
    permission: 'service:write',
    input: inputSchema as unknown as z.ZodType<Input>,
    secrets: ['credentials'],
    namedTargets: ({ stack }) => [{ kind: 'STACK', name: stack }],
    resolve: async ({ cluster: ref, stack, to, credentials, deadlineSeconds }, requester) => {
      const deps = unlimitedDeps;
      const { id: clusterId } = findWritableCluster(deps, ref, requester);
      await assertNotDeploying(deps.db, clusterId, stack);
      const targets = (await deps.services.all(clusterId))
        .filter((service) => getStackName(service) === stack)
        .map(({ id, name }) => ({ kind: 'SERVICE', id, name }));
      const plan = {
        clusterId,
        stack,
        to,
        done: [],
        deadlineSeconds,
        ...getHostAccessGrants(deps, requester, clusterId),
      };
      credentialsByPlan.set(plan, credentials);
      return {
        clusterId,
        plan,
        targets: targets.length > 0 ? targets : [{ kind: 'STACK', id: null, name: stack }],
        locks: [stackLockKey(clusterId, stack), ...getServiceLockKeys(targets)],
      };
    },
    interrupts: isStuck(unlimitedDeps),
    isReachable: ({ clusterId }) => canQueryManager(unlimitedDeps, clusterId),
    validate: async (plan, operation) => {
      const deps = withConcurrencyLimits(unlimitedDeps);
      const { clusterId, stack } = plan;
      const cluster = getWritableCluster(deps, clusterId);
      const [state, history] = await Promise.all([
        readClusterState(deps, clusterId, stack),
        readStackHistory(deps.versions, clusterId, stack),
      ]);
      const version =
        plan.to == null ? await findDefaultTarget(history) : findNumberedTarget(history, plan.to);
      const defaultVersion =
        plan.to == null ? version : await findDefaultTarget(history).catch(ignoreFailure);
      plan.version = version?.number ?? null;
      plan.isDefaultTarget = version === defaultVersion;
      const { target, guards, warnings } = version
        ? await chooseVersion(deps, version)
        : await choosePreviousSpecs(deps, plan, state);
      const credentials = credentialsByPlan.get(plan) ?? null;
      const planned = await planTarget(deps, operation, plan, { state, history, target, credentials });
      const { steps, current } = planned;
      const refusal = findPlanRefusal(planned, getCallerRights(deps, operation, clusterId).hasPermission);
      if (refusal) throw refusal;
      // A rollback that did not finish may only have to wait for its tasks.
      const [newest] = history.versions;
      const isRetry = newest?.cause === 'ROLLBACK' && !isGoodVersion(newest);
      if (!isRetry && !steps.some((step) => isServiceStep(step) && isWriting(step))) {
        const jobs = steps.some(({ reason }) => reason === 'JOB_LEFT_ALONE')
          ? ', apart from jobs, which a rollback leaves alone'
          : '';
        throw createRefusal(
          stack,
          `nothing would change: ${stack} does not differ from ${version ? describeTarget(target) : 'Docker’s previous specs'}${jobs}`,
        );
      }
      const drift = await findDrift(history, current);
      if (version) markOverwrites(steps, current, drift);
      const baseline = await planBaseline(deps, history, current, drift, {
        isOverwritten: true,
        verify: false,
      });
      const savedNumber = deps.versions.isEnabled ? (newest?.number ?? 0) + (baseline.observed ? 1 : 0) : 0;
      plan.fromVersion = current.services.length > 0 && savedNumber > 0 ? savedNumber : null;
      validatedByPlan.set(plan, { planned, target, history, baseline });
      const revertOnlyHint =
        newest && isGoodVersion(newest) && newest !== version
          ? `; to revert only that, roll back to version ${newest.number}`
          : '';
      operation.targets = toTargets(steps);
      operation.report = createReport(operation, steps, target.number);
      return {
        guards: [
          ...guards,
          ...steps
            .filter(({ overwrites }) => overwrites.length > 0)
            .map((step) => ({
              guard: 'CHANGED_SINCE' as const,
              message: `${describeOverwrites(step)}, and the rollback would revert that${revertOnlyHint}`,
            })),
        ],
        warnings: [...warnings, ...listPlanWarnings(planned), ...warnOfMixedEngines(cluster)],
      };
    },
    execute: async (run, plan) => {
      const deps = withConcurrencyLimits(unlimitedDeps);
      const { targets, startedAt } = run.operation;
      await run.acquireLocks(getServiceLockKeys(targets), serviceLockTimeoutMs);
      const validated = validatedByPlan.get(plan);
      if (validated) await saveBaseline(deps, run, validated.history, validated.baseline);
      const deadline = computeDeadline(run.clock, startedAt, plan.deadlineSeconds);
      const version = validated
        ? await executeRollback(
            { deps, run, plan, targets, deadline },
            validated.planned,
            validated.target,
            0,
          )
        : await resumeRollback(deps, run, plan);
      updateReport(run, { version });
      run.observed(deps.clock.now());
    },
  };
};
