// Executes a deployment. Each step is a target of the operation: its command is sent to a manager, then its
// tasks are awaited.

import { isDeepStrictEqual } from 'node:util';
import type { NamedCommand } from '../../../protocol/commands.ts';
import type { ResultOf } from '../../../protocol/results.ts';
import type { Json } from '../../../shared/json.ts';
import type { Finding } from '../../../shared/spec-policy/finding.ts';
import type { DesiredObject, DesiredSecretOrConfig, Stack } from '../../../stack-file/stack.ts';
import type { Run } from '../../operations/action.ts';
import type { Operation, Target } from '../../operations/operation.ts';
import { skipPendingTargets } from '../../operations/skip-targets.ts';
import { computeDeadline } from '../../operations/wait.ts';
import { Failure, ignoreFailure } from '../../platform/failure.ts';
import { startInSlices } from '../../platform/time-slices.ts';
import { requiredAllowances } from '../../swarm/clusters/object-rules/host-access.ts';
import { converge } from '../../swarm/services/converge.ts';
import { pickHostAccessGrants } from '../../swarm/services/privileged.ts';
import { createProgressAggregator } from '../../swarm/services/progress-aggregator.ts';
import { indexByName } from './by-name.ts';
import { checkServiceAccess, createClassifier, type StacksDeps } from './checks.ts';
import { withDeployedImage } from './compare.ts';
import { detectConcurrentChanges, removedDuringDeployment } from './concurrent-changes.ts';
import { createNetwork, recreateMissingNetwork } from './create-network.ts';
import type { DeployContext, DeployInput, DeployPlan } from './deployment.ts';
import { getRegistryAuth } from './images.ts';
import { toCreateSpec } from './new-service.ts';
import { type StackStep, withLocation } from './plan.ts';
import { type ReferenceKind, withReferenceIds } from './references.ts';
import { removeStackObject } from './remove-object.ts';
import { rollBackDeployment } from './restore-all.ts';
import { sendDeployCommand } from './send.ts';
import { splitEnv } from './split-env.ts';
import type { DeployedService } from './stack-state.ts';
import { fileKinds, findUnusedVersions } from './versions.ts';

/** Runs `work` and prefixes any failure with the object's location in the stack file. */
const withSourceLocation = async (object: DesiredObject, work: () => Promise<void>): Promise<void> => {
  try {
    await work();
  } catch (error) {
    if (!(error instanceof Failure)) throw error;
    throw new Failure(error.code, withLocation(object.place, error.message), error.hint, error.details);
  }
};

/** The id of an object that this deployment created, or that its plan found. */
const findPlannedId = ({ run, current }: DeployContext, kind: ReferenceKind, name: string): string => {
  const existing = { NETWORK: current.networks, SECRET: current.secrets, CONFIG: current.configs }[kind];
  const id =
    run.operation.targets.find((target) => target.kind === kind && target.name === name)?.id ??
    existing.find((object) => object.name === name)?.id;
  if (id === undefined)
    throw new Failure('INVALID_ARGUMENT', `the cluster has no ${kind.toLowerCase()} ${name}`);
  return id;
};

/** Sends the service a second time if one of its networks had to be created again, which changes the network's id. */
const sendService = async <Name extends 'CreateService' | 'ReplaceService'>(
  context: DeployContext,
  target: Target,
  body: NamedCommand<Name> & { readonly spec: Json },
  needs: readonly string[],
): Promise<ResultOf<Name>> => {
  const attempt = (suffix: string): Promise<ResultOf<Name>> => {
    const spec = withReferenceIds(body.spec, (kind, name) => findPlannedId(context, kind, name));
    return sendDeployCommand<Name>(context, target, { ...body, spec }, needs, suffix);
  };
  try {
    return await attempt('');
  } catch (error) {
    if (!(await recreateMissingNetwork(context, error))) throw error;
    return attempt(':again');
  }
};

const ensureNetwork = async (
  context: DeployContext,
  target: Target,
  { name, spec }: DesiredObject,
): Promise<void> => {
  if (target.id !== null) return context.run.skip('send', target.id, 'it exists');
  target.id = await createNetwork(context, target, { name, spec });
  context.run.changed(target.id, [{ path: 'name', old: null, new: name }]);
  context.plan.done.push({ kind: 'NETWORK', id: target.id, name, did: 'CREATE' });
};

const ensureSecretOrConfig = async (
  context: DeployContext,
  target: Target,
  { name, spec, data, replaces }: DesiredSecretOrConfig,
): Promise<void> => {
  const kind = target.kind as 'SECRET' | 'CONFIG';
  const { listKey, typeName } = fileKinds[kind];
  const value = Buffer.from(data ?? []).toString('base64');
  if (target.id === null) {
    const body = { kind: `Create${typeName}` as const, name, value, labels: [], spec };
    target.id = (await sendDeployCommand(context, target, body)).id;
    context.run.changed(target.id, [{ path: 'name', old: replaces ?? null, new: name }]);
    context.plan.done.push({ kind, id: target.id, name, did: 'CREATE' });
    return;
  }
  const { id } = target;
  const labels = context.current[listKey].find((existing) => existing.id === id)?.labels ?? {};
  if (isDeepStrictEqual(labels, spec.Labels)) return context.run.skip('send', id, 'nothing differs');
  await sendDeployCommand(context, target, { kind: `Update${typeName}` as const, id, value, spec });
  context.plan.done.push({ kind, id, name, did: 'UPDATE' });
};

type TaskProgressListener = (id: string, done: number, total: number) => void;

export const awaitTasks = async (
  { deps, run, plan }: Pick<DeployContext, 'deps' | 'run' | 'plan'>,
  target: Target,
  { previousTaskIds, unchanged }: { previousTaskIds: ReadonlySet<string>; unchanged: boolean },
  onProgress: TaskProgressListener,
): Promise<void> => {
  const serviceId = target.id ?? '';
  if (plan.detach) return run.skip('converge', serviceId, 'the caller does not wait for tasks');
  const deadline = computeDeadline(run.clock, run.operation.startedAt, plan.deadlineSeconds);
  const expected = {
    clusterId: plan.clusterId,
    serviceId,
    deadline,
    previousTaskIds,
    unchanged,
  };
  await run.step('converge', serviceId, (report) =>
    converge(deps.services, run, target, expected, report, (done, total) =>
      onProgress(serviceId, done, total),
    ),
  );
};

/** `found` is the existing service, if any. `changes` are the differences from the plan. */
type ServiceDeployment = {
  service: DesiredObject;
  found: DeployedService | null;
  changes: StackStep['changes'];
  findings: readonly Finding[];
};

const deployService = async (
  context: DeployContext,
  target: Target,
  { service, found, changes, findings }: ServiceDeployment,
  onProgress: TaskProgressListener,
): Promise<void> => {
  const { deps, run, plan } = context;
  const { clusterId } = plan;
  const desiredSpec = withDeployedImage(service.spec, found);
  const needs = requiredAllowances(findings);
  const registryAuth = getRegistryAuth(deps.registries, clusterId, desiredSpec, found, context.credentials);
  const body = {
    ...splitEnv(desiredSpec),
    ...(registryAuth !== null && { registryAuth }),
    ...pickHostAccessGrants(plan),
  };
  if (!found) {
    const { id, warnings } = await sendService(
      context,
      target,
      { kind: 'CreateService', ...body, spec: toCreateSpec(body.spec) },
      needs,
    );
    target.id = id;
    context.written.set(id, true);
    for (const message of warnings) run.warn({ code: 'ENGINE_WARNING', message, target: id });
    run.changed(id, [{ path: 'name', old: null, new: service.name }]);
    plan.done.push({ kind: 'SERVICE', id, name: service.name, did: 'CREATE' });
    return awaitTasks(context, target, { previousTaskIds: new Set(), unchanged: false }, onProgress);
  }
  target.id = found.id;
  const before = plan.detach ? null : await deps.services.one(clusterId, found.id);
  // Credentials cannot be compared and may have been renewed, so the service is sent again. Sending also
  // resumes a paused update.
  const isResent = changes.length === 0 && (registryAuth !== null || found.isPaused);
  // The plan does not check unchanged services, so one that the caller may not write must not fail the deployment.
  const denied = isResent ? checkServiceAccess(deps, clusterId, findings, true, plan) : null;
  if (denied) {
    const message = `${service.name} is unchanged and was not sent again, so it keeps its registry credentials and update state: ${denied.message}`;
    run.warn({ code: 'SERVICES_KEEP_CREDENTIALS', message, target: found.id });
  }
  if (changes.length === 0 && (!isResent || denied)) {
    run.skip('send', found.id, 'nothing differs');
  } else {
    const sent = await sendService(
      context,
      target,
      { kind: 'ReplaceService', service: found.id, ...body },
      needs,
    ).catch((error: unknown) => {
      throw error instanceof Failure && error.code === 'SERVICE_NOT_FOUND'
        ? removedDuringDeployment(service.name)
        : error;
    });
    context.written.set(found.id, sent.version === found.version);
    if (changes.length > 0) run.changed(found.id, changes);
  }
  if (changes.length > 0)
    plan.done.push({ kind: 'SERVICE', id: found.id, name: service.name, did: 'UPDATE' });
  const tasks = before?.tasks ?? [];
  await awaitTasks(
    context,
    target,
    {
      previousTaskIds: new Set(tasks.map(({ id }) => id)),
      unchanged: changes.length === 0 && !found.isPaused,
    },
    onProgress,
  );
};

export const createTaskProgress = (run: Run): TaskProgressListener =>
  createProgressAggregator((done, total) => run.progress({ done, total, unit: 'tasks' }));

/**
 * Removes the secret and config versions that no service needs, even for a rollback. A failed removal is only
 * a warning.
 */
const removeOldVersions = async (
  { deps, run, plan, current }: DeployContext,
  input: DeployInput,
): Promise<void> => {
  const versionedStack = input.validated?.stack ?? input.stack;
  if (findUnusedVersions(input.stack, versionedStack, current, []).length === 0) return;
  const services = await deps.services.all(plan.clusterId).catch(ignoreFailure);
  const unused = services ? findUnusedVersions(input.stack, versionedStack, current, services) : [];
  for (const version of unused.filter(({ kind }) => input.mayWrite[kind]))
    await removeStackObject(deps, run, plan.clusterId, version).catch((error: unknown) => {
      if (!(error instanceof Failure)) throw error;
      run.warn({
        code: 'STILL_USED',
        message: `${version.name} stays: ${error.message}`,
        target: version.id,
      });
    });
};

export const hasFailedTarget = ({ targets }: Operation): boolean =>
  targets.some(({ state }) => state === 'FAILED' || state === 'UNKNOWN');

const deploy = async (context: DeployContext, stack: Stack): Promise<void> => {
  const { run, current } = context;
  const currentByKind = {
    NETWORK: indexByName(current.networks),
    SECRET: indexByName(current.secrets),
    CONFIG: indexByName(current.configs),
  };
  const desiredByKind = {
    NETWORK: indexByName(stack.networks),
    SECRET: indexByName(stack.secrets),
    CONFIG: indexByName(stack.configs),
  };
  const { targets } = run.operation;
  for (const target of targets) {
    const kind = target.kind as keyof typeof desiredByKind;
    const object = desiredByKind[kind]?.get(target.name);
    if (!object) continue;
    target.id = currentByKind[kind].get(target.name)?.id ?? null;
    await run.runTarget(target, (currentServices) =>
      withSourceLocation(object, () =>
        kind === 'NETWORK'
          ? ensureNetwork(context, currentServices, object)
          : ensureSecretOrConfig(context, currentServices, object as DesiredSecretOrConfig),
      ),
    );
  }
  if (hasFailedTarget(run.operation)) return skipPendingTargets(run);
  const services = targets.filter(({ kind }) => kind === 'SERVICE');
  const [desired, currentServices] = [indexByName(stack.services), indexByName(current.services)];
  const steps = indexByName(context.steps.filter(({ kind }) => kind === 'SERVICE'));
  const isDesired = ({ name }: Target): boolean => desired.has(name);
  // Remove services first, as Docker does, because another service may take over their ports.
  await startInSlices(
    services.filter((target) => !isDesired(target)),
    (target) =>
      run.runTarget(target, async (currentServices) => {
        const { id, name } = currentServices;
        await sendDeployCommand(context, currentServices, { kind: 'RemoveService', service: id ?? '' });
        context.plan.done.push({ kind: 'SERVICE', id: id ?? '', name, did: 'REMOVE' });
      }),
  );
  const onProgress = createTaskProgress(run);
  const classify = createClassifier(stack, current);
  await startInSlices(services.filter(isDesired), (target) =>
    run.runTarget(target, async (runningTarget) => {
      const service = desired.get(runningTarget.name);
      if (!service) return;
      const deployment = {
        service,
        found: currentServices.get(runningTarget.name) ?? null,
        changes: steps.get(runningTarget.name)?.changes ?? [],
        findings: classify(service),
      };
      await withSourceLocation(service, () => deployService(context, runningTarget, deployment, onProgress));
    }),
  );
};

export const executeDeployment = async (
  deps: StacksDeps,
  run: Run,
  plan: DeployPlan,
  input: DeployInput,
): Promise<void> => {
  const { credentials, validated } = input;
  if (!validated) throw new Error('a deployment is carried out that was not judged');
  const context = {
    deps,
    run,
    plan,
    ...validated,
    credentials,
    recreatedNetworks: new Map(),
    written: new Map(),
  };
  await deploy(context, validated.stack);
  await detectConcurrentChanges(context);
  if (!hasFailedTarget(run.operation)) await removeOldVersions(context, input);
  else if (plan.rollbackOnFailure) await rollBackDeployment(deps, run, plan, validated.current.services);
  run.observed(deps.clock.now());
};
