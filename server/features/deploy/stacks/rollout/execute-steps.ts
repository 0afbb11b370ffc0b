// Executes the steps of a plan, for deployments and rollbacks alike. It sends exactly the writes that the
// steps contain, and waits for the tasks.

import type { ResultOf } from '../../../../../protocol/results.ts';
import type { ServiceSpec } from '../../../../../shared/service-spec.ts';
import { sh } from '../../../../../shared/shell-quote.ts';
import type { Run } from '../../../../operations/action.ts';
import type { Target } from '../../../../operations/operation.ts';
import { skipPendingTargets } from '../../../../operations/skip-targets.ts';
import { Failure } from '../../../../platform/failure.ts';
import { startInSlices } from '../../../../platform/time-slices.ts';
import { withDeferredRollback } from '../../../../swarm/services/apply-deferred-rollback.ts';
import { deferRollback } from '../../../../swarm/services/defer-rollback.ts';
import { assertHostPortsPublished, forceIfPortsWouldStay } from '../../../../swarm/services/moved-tasks.ts';
import { pickHostAccessGrants } from '../../../../swarm/services/privileged.ts';
import type { ServiceRead } from '../../../../swarm/services/read.ts';
import { requeueWaitingTasks } from '../../../../swarm/services/requeue-waiting-tasks.ts';
import { resumeUpdate } from '../../../../swarm/services/resume-update.ts';
import { confirmServices } from '../../../../swarm/services/rollout/confirm-services.ts';
import {
  type ConvergeOptions,
  converge,
  type EarlyVerdict,
  type RolloutGroup,
} from '../../../../swarm/services/rollout/converge.ts';
import { createProgressAggregator } from '../../../../swarm/services/rollout/progress-aggregator.ts';
import { saveBeforeWrite } from '../../../../swarm/services/save-before-write.ts';
import { splitEnv } from '../../../../swarm/services/split-env.ts';
import { hasNotEnded, isEnding, type Task } from '../../../../swarm/tasks/tasks.ts';
import type { VersionOutcome } from '../../../../swarm/versions/version.ts';
import type { ExecutionContext, ExecutionOptions } from '../deployment.ts';
import { fileKinds } from '../plan/file-versions.ts';
import { toCreateSpec } from '../plan/new-service.ts';
import type { StackPlan } from '../plan/plan-stack.ts';
import { isCleanupStep, isServiceStep, type StackStep, type StepWrite, withLocation } from '../plan/step.ts';
import { type ReferenceKind, withReferenceIds } from '../references.ts';
import { removedDuringDeployment } from './concurrent-changes.ts';
import { createNetwork, recreateMissingNetwork } from './create-network.ts';
import { createEarlyVerdicts } from './early-verdict.ts';
import { pruneFirst, pruneLast } from './prune.ts';
import { removeStackObject } from './remove-object.ts';
import { sendDeployCommand } from './send.ts';

type TaskProgressListener = (name: string, done: number, total: number) => void;

export const createTaskProgress = (run: Run, planned?: ReadonlyMap<string, number>): TaskProgressListener =>
  createProgressAggregator((done, total) => run.progress({ done, total, unit: 'tasks' }), planned);

/** A target for each step that is declared or that removes a service. */
export const toTargets = (steps: readonly StackStep[]): Target[] =>
  steps
    .filter((step) => step.desired !== null || (step.does === 'REMOVE' && isServiceStep(step)))
    .map(({ kind, id, name }) => ({ kind, id, name, state: 'PENDING', failure: null }));

export const isFailedTarget = ({ state }: Target): boolean => state === 'FAILED' || state === 'UNKNOWN';

export const toVersionOutcome = (targets: readonly Target[], isDetached: boolean): VersionOutcome => {
  if (targets.some(isFailedTarget)) return 'FAILED';
  if (targets.some(({ state }) => state !== 'SUCCEEDED')) return 'CANCELLED';
  return isDetached ? 'UNVERIFIED' : 'SUCCEEDED';
};

export const awaitTasks = async (
  { deps, run, plan, deadline, restoreAttempt }: Omit<ExecutionOptions, 'targets' | 'done'>,
  target: Target,
  options: Pick<
    ConvergeOptions,
    'previousTaskIds' | 'unchanged' | 'resend' | 'wasPaused' | 'group' | 'earlyVerdict' | 'replicas'
  >,
  onProgress: TaskProgressListener,
  startsTasks = !options.unchanged,
): Promise<void> => {
  const serviceId = target.id ?? '';
  if (deadline === null) return run.skip('converge', serviceId, 'the caller does not wait for tasks');
  const expected = { clusterId: plan.clusterId, serviceId, deadline, ...options };
  // As in the plan, tasks that keep running do not count, unless the deployment has to wait for them.
  let isCounted = startsTasks;
  const reportProgress = (done: number, total: number): void => {
    isCounted ||= done < total;
    if (isCounted) onProgress(target.name, done, total);
  };
  try {
    const rollout = { ...plan, mayRollBack: !options.unchanged };
    const read = await withDeferredRollback(deps, run, rollout, (onRead) =>
      run.step('converge', serviceId, (report) =>
        converge(deps.services, run, target, { ...expected, onRead }, report, reportProgress),
      ),
    );
    if (read && restoreAttempt === undefined) assertHostPortsPublished(read);
  } catch (error) {
    if (!(error instanceof Failure) || error.code !== 'UPDATE_PAUSED') throw error;
    // A service is rolled back with its stack, because Docker's previous spec does not survive a retry.
    const hint =
      restoreAttempt === undefined
        ? sh`roll it back: skep stack rollback ${plan.stack}; or correct the cause and deploy the stack again`
        : sh`run the rollback again, or choose another version: skep stack history ${plan.stack}`;
    throw new Failure(error.code, error.message, hint, error.details);
  }
};

/** The id of an object that this plan created or found. */
const findPlannedId = ({ targets, current }: ExecutionContext, kind: ReferenceKind, name: string): string => {
  const existing = { NETWORK: current.networks, SECRET: current.secrets, CONFIG: current.configs }[kind];
  const id =
    targets.find((target) => target.kind === kind && target.name === name)?.id ??
    existing.find((object) => object.name === name)?.id;
  if (id === undefined)
    throw new Failure('INVALID_ARGUMENT', `the cluster has no ${kind.toLowerCase()} ${name}`);
  return id;
};

/** Sends the service a second time if one of its networks had to be created again, which changes the network's id. */
const sendService = async (
  context: ExecutionContext,
  target: Target,
  { spec: planned, needs, approvedAccess, data: _, ...credentials }: StepWrite,
  before: ServiceRead | null,
  isAwaitedUpdate: boolean,
): Promise<ResultOf<'CreateService' | 'ReplaceService'>> => {
  const send = (suffix: string) => {
    const { spec, env } = splitEnv(
      withReferenceIds(planned, (kind, name) => findPlannedId(context, kind, name)),
    );
    const fields = { env, ...credentials, ...pickHostAccessGrants(context.plan), ...approvedAccess };
    if (target.id === null)
      return sendDeployCommand(
        context,
        target,
        { kind: 'CreateService', spec: toCreateSpec(spec), ...fields },
        needs,
        suffix,
      );
    const body = { kind: 'ReplaceService', service: target.id, spec, ...fields } as const;
    const { deps, run, plan } = context;
    const forced = before
      ? requeueWaitingTasks(deps, run, plan.clusterId, before, forceIfPortsWouldStay(before, body))
      : body;
    const write = before && isAwaitedUpdate ? deferRollback(deps, plan.clusterId, before, forced) : forced;
    return sendDeployCommand(context, target, write, needs, suffix);
  };
  try {
    return await send('');
  } catch (error) {
    if (error instanceof Failure && error.code === 'SERVICE_NOT_FOUND')
      throw removedDuringDeployment(target.name);
    if (!(await recreateMissingNetwork(context, error))) throw error;
    return send(':again');
  }
};

const recordChange = (
  { run, done }: ExecutionContext,
  { kind, name, does, changes }: StackStep,
  id: string,
): void => {
  if (does === 'KEEP' || (does === 'UPDATE' && changes.length === 0)) return;
  done.push({ kind, id, name, did: does });
  if (does === 'UPDATE') run.changed(id, changes);
  if (does === 'CREATE') run.changed(id, [{ path: 'name', old: changes[0]?.old ?? null, new: name }]);
};

const executeObjectStep = async (
  context: ExecutionContext,
  step: StackStep,
  target: Target,
): Promise<void> => {
  const { kind, name, id, write } = step;
  if (!write) return context.run.skip('send', id, kind === 'NETWORK' ? 'it exists' : 'nothing differs');
  const { spec, data } = write;
  if (kind === 'SECRET' || kind === 'CONFIG') {
    const { typeName } = fileKinds[kind];
    const value = Buffer.from(data ?? []).toString('base64');
    if (id !== null)
      await sendDeployCommand(context, target, { kind: `Update${typeName}` as const, id, value, spec });
    else {
      const body = { kind: `Create${typeName}` as const, name, value, labels: [], spec };
      target.id = (await sendDeployCommand(context, target, body)).id;
    }
  } else target.id = await createNetwork(context, target, { name, spec });
  recordChange(context, step, target.id ?? '');
};

type SharedRollout = {
  versions: ReadonlyMap<string, number>;
  group: RolloutGroup;
  onProgress: TaskProgressListener;
  getEarlyVerdict: (step: StackStep) => EarlyVerdict | undefined;
};

const getReplicas = ({ Mode }: ServiceSpec): number | undefined =>
  Mode?.Replicated ? (Mode.Replicated.Replicas ?? 1) : undefined;

/** Returns how many tasks the step starts, as far as the plan knows. That of a new global service does not. */
const countPlannedTasks = ({ does, write, restarts, stops }: StackStep): number =>
  does === 'CREATE' && write ? (getReplicas(write.spec) ?? 0) : restarts - stops;

/** Spares a detached deployment the read of each service. The cache may lack the successor of a displaced task. */
const mayHaveWaitingTasks = ({ deps, plan }: ExecutionContext, serviceId: string | null): boolean => {
  const nodes = deps.clusters.find(plan.clusterId)?.nodes;
  const isUnplaced = (task: Task): boolean => {
    const node = nodes?.get(task.nodeId ?? '');
    return (
      hasNotEnded(task) && (isEnding(task) || node?.status.state !== 'READY' || node.availability === 'DRAIN')
    );
  };
  return serviceId !== null && deps.state.tasks(plan.clusterId, serviceId).some(isUnplaced);
};

const executeServiceStep = async (
  context: ExecutionContext,
  step: StackStep,
  target: Target,
  { versions, group, onProgress, getEarlyVerdict }: SharedRollout,
): Promise<void> => {
  const { deps, run, plan, deadline } = context;
  const { id, write, does, reason } = step;
  const needsTasks =
    deadline !== null ||
    mayHaveWaitingTasks(context, id) ||
    step.changes.some(({ path }) => path.startsWith('EndpointSpec'));
  const before = id !== null && write && needsTasks ? await deps.services.one(plan.clusterId, id) : null;
  if (write) {
    const result = await sendService(context, target, write, before, deadline !== null && does === 'UPDATE');
    if ('id' in result) {
      target.id = result.id;
      for (const message of result.warnings) run.warn({ code: 'ENGINE_WARNING', message, target: result.id });
    }
    context.written.set(target.id ?? '', 'id' in result || result.version === versions.get(id ?? ''));
    recordChange(context, step, target.id ?? '');
  } else run.skip('send', id, 'nothing differs');
  const wasPaused = reason === 'RESUME_UPDATE';
  // Another write replaces Docker's previous spec, so a rollback then depends on stored versions.
  const resend: ConvergeOptions['resend'] =
    write && (wasPaused || deps.versions.isEnabled)
      ? async (attempt, read) => {
          if (!wasPaused) await saveBeforeWrite(deps, run, plan.clusterId, read);
          const name = `resume:${read.service.id}:${read.service.version}:${attempt}`;
          await resumeUpdate(deps, run, { clusterId: plan.clusterId, read, step: name });
        }
      : undefined;
  const options = {
    previousTaskIds: new Set(before?.tasks.map((task) => task.id)),
    unchanged: does === 'KEEP' && step.restarts === 0,
    resend,
    wasPaused,
    group,
    earlyVerdict: getEarlyVerdict(step),
    replicas: write ? getReplicas(write.spec) : undefined,
  };
  await awaitTasks(context, target, options, onProgress, does === 'CREATE' || countPlannedTasks(step) > 0);
};

/** The services run by now, so a failed removal is only a warning. */
const cleanUp = async ({ deps, run, plan, steps, restoreAttempt }: ExecutionContext): Promise<void> => {
  for (const step of steps.filter(isCleanupStep))
    await removeStackObject(deps, run, plan.clusterId, step).catch((error: unknown) => {
      if (!(error instanceof Failure)) throw error;
      const code = restoreAttempt === undefined ? 'STILL_USED' : 'NOT_RESTORED';
      run.warn({ code, message: `${step.name} stays: ${error.message}`, target: step.id });
    });
};

/**
 * Creates networks, secrets and configs, deploys all services at once, prunes, and cleans up.
 * @param inspect runs after the services and can still fail their targets, which prevents the pruning and cleanup.
 */
export const executeSteps = async (
  options: ExecutionOptions,
  { steps, stack, current }: Pick<StackPlan, 'steps' | 'stack' | 'current'>,
  inspect?: (context: ExecutionContext) => Promise<void>,
): Promise<void> => {
  const context = { ...options, steps, stack, current, recreatedNetworks: new Map(), written: new Map() };
  const { deps, run, plan, targets, deadline } = context;
  const targetsByKey = new Map(targets.map((target) => [`${target.kind} ${target.name}`, target]));
  const runStep = async (step: StackStep, work: (target: Target) => Promise<void>): Promise<void> => {
    const target = targetsByKey.get(`${step.kind} ${step.name}`);
    if (!target) return;
    await run.runTarget(target, () =>
      work(target).catch((error: unknown) => {
        if (!(error instanceof Failure)) throw error;
        throw new Failure(error.code, withLocation(step.place, error.message), error.hint, error.details);
      }),
    );
  };
  for (const step of steps.filter((item) => !isServiceStep(item) && !isCleanupStep(item)))
    await runStep(step, (target) => executeObjectStep(context, step, target));
  const skipRest = (): void => skipPendingTargets({ operation: { ...run.operation, targets: [...targets] } });
  if (targets.some((target) => !isServiceStep(target) && isFailedTarget(target))) return skipRest();
  const services = steps.filter(isServiceStep);
  const listTargets = (selected: readonly StackStep[]): Target[] =>
    selected.flatMap(({ name }) => targetsByKey.get(`SERVICE ${name}`) ?? []);
  const removals = services.filter(({ does }) => does === 'REMOVE');
  const prunedLast = new Set(options.prunedLast);
  const removedFirst = removals.filter(({ name }) => !prunedLast.has(name));
  if (!(await pruneFirst(context, listTargets(removedFirst)))) return skipRest();
  // The progress of a failed deployment must not be replaced by that of its rollback.
  const isAutomaticRollback = options.restoreAttempt !== undefined && run.operation.action === 'deployStack';
  const createEarlyVerdict = options.failsEarly ? createEarlyVerdicts(run, targets) : undefined;
  const isTakingOver = removedFirst.some(({ stops }) => stops > 0);
  const deployed = services.filter(({ desired }) => desired !== null);
  const planned = new Map(deployed.map((step) => [step.name, countPlannedTasks(step)]));
  const shared: SharedRollout = {
    versions: new Map(current.services.map(({ id, version }) => [id, version])),
    group: new Map(),
    onProgress: isAutomaticRollback ? () => undefined : createTaskProgress(run, planned),
    getEarlyVerdict: ({ name, does, restarts, stops }) =>
      createEarlyVerdict?.(name, {
        isWritten: does !== 'KEEP',
        isNew: does === 'CREATE',
        replacedTasks: Math.max(restarts - stops, isTakingOver ? 1 : 0),
      }),
  };
  await startInSlices(deployed, (step) =>
    runStep(step, (target) => executeServiceStep(context, step, target, shared)),
  );
  if (deadline)
    await confirmServices(deps.services, run, {
      clusterId: plan.clusterId,
      deadline,
      targets: listTargets(deployed),
      group: shared.group,
    });
  await inspect?.(context);
  await pruneLast(context, listTargets(removals.filter(({ name }) => prunedLast.has(name))));
  if (targets.every(({ state }) => state === 'SUCCEEDED')) await cleanUp(context);
};
