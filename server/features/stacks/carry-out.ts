// The steps of a deployment, each a target of its operation: what is sent to the managers, and the wait for the tasks.

import { isDeepStrictEqual } from 'node:util';
import type { NamedCommand } from '../../../protocol/commands.ts';
import type { ResultOf } from '../../../protocol/results.ts';
import type { Json } from '../../../shared/json.ts';
import type { Finding } from '../../../shared/spec-policy/finding.ts';
import type { Made, MadeFile, Stack } from '../../../stack-file/stack.ts';
import type { Run } from '../../operations/action.ts';
import type { Operation, Target } from '../../operations/operation.ts';
import { skipPendingTargets } from '../../operations/skip-rest.ts';
import { computeDeadline } from '../../operations/wait.ts';
import { Failure, ignoreFailure } from '../../platform/failure.ts';
import { startInSlices } from '../../platform/time-slices.ts';
import { requiredAllowances } from '../../swarm/clusters/object-rules/host-access.ts';
import { converge } from '../../swarm/services/converge.ts';
import { rightsIn } from '../../swarm/services/privileged.ts';
import { standingOf } from '../../swarm/services/standing.ts';
import { createSum } from '../../swarm/services/sum.ts';
import { byName } from './by-name.ts';
import { createClassifier, type StacksDeps, whyDenied } from './checks.ts';
import { withImageOf } from './compare.ts';
import type { Context, DeployPlan, Given } from './deployment.ts';
import { loginFor } from './images.ts';
import { asNewService } from './new-service.ts';
import { findOthersChanges, goneMeanwhile } from './others-changes.ts';
import { atPlace, type Step } from './plan.ts';
import type { PresentService } from './present.ts';
import { type ReferenceKind, withReferenceIds } from './references.ts';
import { removeOne } from './remove-one.ts';
import { createNetwork, renewNetworkOf } from './renew-network.ts';
import { restoreAll } from './restore-all.ts';
import { send } from './send.ts';
import { fileKinds, unusedVersions } from './versions.ts';
import { withoutEnv } from './without-env.ts';

/** The failure with the line of the file that it is about. */
const withPlace = async (part: Made, work: () => Promise<void>): Promise<void> => {
  try {
    await work();
  } catch (error) {
    if (!(error instanceof Failure)) throw error;
    throw new Failure(error.code, atPlace(part.place, error.message), error.hint);
  }
};

/** The id of an object that this deployment created, or that its plan found. */
const findPlannedId = ({ run, present }: Context, kind: ReferenceKind, name: string): string => {
  const existing = { NETWORK: present.networks, SECRET: present.secrets, CONFIG: present.configs }[kind];
  const id =
    run.operation.targets.find((target) => target.kind === kind && target.name === name)?.id ??
    existing.find((object) => object.name === name)?.id;
  if (id === undefined)
    throw new Failure('INVALID_ARGUMENT', `the cluster has no ${kind.toLowerCase()} ${name}`);
  return id;
};

/** Sends the service a second time if one of its networks had to be created again, which changes the network's id. */
const sendService = async <Name extends 'CreateService' | 'ReplaceService'>(
  context: Context,
  target: Target,
  body: NamedCommand<Name> & { readonly spec: Json },
  needs: readonly string[],
): Promise<ResultOf<Name>> => {
  const attempt = (suffix: string): Promise<ResultOf<Name>> => {
    const spec = withReferenceIds(body.spec, (kind, name) => findPlannedId(context, kind, name));
    return send<Name>(context, target, { ...body, spec }, needs, suffix);
  };
  try {
    return await attempt('');
  } catch (error) {
    if (!(await renewNetworkOf(context, error))) throw error;
    return attempt(':again');
  }
};

const makeNetwork = async (context: Context, target: Target, { name, spec }: Made): Promise<void> => {
  if (target.id !== null) return context.run.skip('send', target.id, 'it exists');
  target.id = await createNetwork(context, target, { name, spec });
  context.run.changed(target.id, [{ path: 'name', old: null, new: name }]);
  context.plan.done.push({ kind: 'NETWORK', id: target.id, name, did: 'CREATE' });
};

const makeFile = async (
  context: Context,
  target: Target,
  { name, spec, data, replaces }: MadeFile,
): Promise<void> => {
  const kind = target.kind as 'SECRET' | 'CONFIG';
  const { all, one } = fileKinds[kind];
  const value = Buffer.from(data ?? []).toString('base64');
  if (target.id === null) {
    const body = { kind: `Create${one}` as const, name, value, labels: [], spec };
    target.id = (await send(context, target, body)).id;
    context.run.changed(target.id, [{ path: 'name', old: replaces ?? null, new: name }]);
    context.plan.done.push({ kind, id: target.id, name, did: 'CREATE' });
    return;
  }
  const { id } = target;
  const labels = context.present[all].find((kept) => kept.id === id)?.labels ?? {};
  if (isDeepStrictEqual(labels, spec.Labels)) return context.run.skip('send', id, 'nothing differs');
  await send(context, target, { kind: `Update${one}` as const, id, value, spec });
  context.plan.done.push({ kind, id, name, did: 'UPDATE' });
};

type Told = (id: string, done: number, total: number) => void;

export const awaitTasks = async (
  { parts, run, plan }: Pick<Context, 'parts' | 'run' | 'plan'>,
  target: Target,
  {
    known,
    earlier,
    unchanged,
  }: { known: ReadonlySet<string>; earlier: ReadonlySet<string>; unchanged: boolean },
  told: Told,
): Promise<void> => {
  const serviceId = target.id ?? '';
  if (plan.detach) return run.skip('converge', serviceId, 'the caller does not wait for tasks');
  const deadline = computeDeadline(run.clock, run.operation.startedAt, plan.deadlineSeconds);
  const expected = { clusterId: plan.clusterId, serviceId, deadline, known, earlier, unchanged };
  await run.step('converge', serviceId, (tell) =>
    converge(parts.services, run, target, expected, tell, (done, total) => told(serviceId, done, total)),
  );
};

/** `found`: the service as the cluster has it. `changes`: what the plan says differs. */
type ServiceWork = {
  service: Made;
  found: PresentService | null;
  changes: Step['changes'];
  findings: readonly Finding[];
};

const deployService = async (
  context: Context,
  target: Target,
  { service, found, changes, findings }: ServiceWork,
  told: Told,
): Promise<void> => {
  const { parts, run, plan } = context;
  const { clusterId } = plan;
  const wanted = withImageOf(service.spec, found);
  const needs = requiredAllowances(findings);
  const registryAuth = loginFor(parts.registries, clusterId, wanted, found, context.credentials);
  const body = { ...withoutEnv(wanted), ...(registryAuth !== null && { registryAuth }), ...rightsIn(plan) };
  if (!found) {
    const { id, warnings } = await sendService(
      context,
      target,
      { kind: 'CreateService', ...body, spec: asNewService(body.spec) },
      needs,
    );
    target.id = id;
    context.written.set(id, true);
    for (const message of warnings) run.warn({ code: 'ENGINE_WARNING', message, target: id });
    run.changed(id, [{ path: 'name', old: null, new: service.name }]);
    plan.done.push({ kind: 'SERVICE', id, name: service.name, did: 'CREATE' });
    return awaitTasks(context, target, { known: new Set(), earlier: new Set(), unchanged: false }, told);
  }
  target.id = found.id;
  const before = plan.detach ? null : await parts.services.one(clusterId, found.id);
  // Credentials are not shown: they may have been renewed. An update that is paused goes on when it is sent again.
  const isResent = changes.length === 0 && (registryAuth !== null || found.isPaused);
  // The plan does not check unchanged services, so one that the caller may not write must not fail the deployment.
  const denied = isResent ? whyDenied(parts, clusterId, findings, true, plan) : null;
  if (denied) {
    const message = `${service.name} is unchanged and was not sent again, so it keeps its registry credentials and update state: ${denied.message}`;
    run.warn({ code: 'SERVICES_KEEP_CREDENTIALS', message, target: found.id });
  }
  if (changes.length === 0 && (!isResent || denied)) {
    run.skip('send', found.id, 'nothing differs');
    if (before && standingOf(before).isReached) return run.skip('converge', found.id, 'its tasks run');
  } else {
    const sent = await sendService(
      context,
      target,
      { kind: 'ReplaceService', service: found.id, ...body },
      needs,
    ).catch((error: unknown) => {
      throw error instanceof Failure && error.code === 'SERVICE_NOT_FOUND'
        ? goneMeanwhile(service.name)
        : error;
    });
    context.written.set(found.id, sent.version === found.version);
    if (changes.length > 0) run.changed(found.id, changes);
  }
  if (changes.length > 0)
    plan.done.push({ kind: 'SERVICE', id: found.id, name: service.name, did: 'UPDATE' });
  const tasks = before?.tasks ?? [];
  const running = tasks.filter(
    ({ state, desiredState }) => state === 'RUNNING' && desiredState === 'RUNNING',
  );
  await awaitTasks(
    context,
    target,
    {
      known: new Set(running.map(({ id }) => id)),
      earlier: new Set(tasks.map(({ id }) => id)),
      unchanged: changes.length === 0 && !found.isPaused,
    },
    told,
  );
};

export const tasksTold = (run: Run): Told =>
  createSum((done, total) => run.progress({ done, total, unit: 'tasks' }));

/** What no service needs any more, also to roll back. It is no failure if one stays. */
const removeOldVersions = async ({ parts, run, plan, present }: Context, given: Given): Promise<void> => {
  const settled = given.judged?.stack ?? given.stack;
  if (unusedVersions(given.stack, settled, present, []).length === 0) return;
  const services = await parts.services.all(plan.clusterId).catch(ignoreFailure);
  const old = services ? unusedVersions(given.stack, settled, present, services) : [];
  for (const each of old.filter(({ kind }) => given.mayWrite[kind]))
    await removeOne(parts, run, plan.clusterId, each).catch((error: unknown) => {
      if (!(error instanceof Failure)) throw error;
      run.warn({ code: 'STILL_USED', message: `${each.name} stays: ${error.message}`, target: each.id });
    });
};

export const hasFailed = ({ targets }: Operation): boolean =>
  targets.some(({ state }) => state === 'FAILED' || state === 'UNKNOWN');

const deploy = async (context: Context, stack: Stack): Promise<void> => {
  const { run, present } = context;
  const there = {
    NETWORK: byName(present.networks),
    SECRET: byName(present.secrets),
    CONFIG: byName(present.configs),
  };
  const wanted = {
    NETWORK: byName(stack.networks),
    SECRET: byName(stack.secrets),
    CONFIG: byName(stack.configs),
  };
  const { targets } = run.operation;
  for (const target of targets) {
    const kind = target.kind as keyof typeof wanted;
    const part = wanted[kind]?.get(target.name);
    if (!part) continue;
    target.id = there[kind].get(target.name)?.id ?? null;
    await run.runTarget(target, (one) =>
      withPlace(part, () =>
        kind === 'NETWORK' ? makeNetwork(context, one, part) : makeFile(context, one, part as MadeFile),
      ),
    );
  }
  if (hasFailed(run.operation)) return skipPendingTargets(run);
  const services = targets.filter(({ kind }) => kind === 'SERVICE');
  const [desired, current] = [byName(stack.services), byName(present.services)];
  const steps = byName(context.steps.filter(({ kind }) => kind === 'SERVICE'));
  const wantedNow = ({ name }: Target): boolean => desired.has(name);
  // First, as with docker: another service may get their ports.
  await startInSlices(
    services.filter((target) => !wantedNow(target)),
    (target) =>
      run.runTarget(target, async (one) => {
        const { id, name } = one;
        await send(context, one, { kind: 'RemoveService', service: id ?? '' });
        context.plan.done.push({ kind: 'SERVICE', id: id ?? '', name, did: 'REMOVE' });
      }),
  );
  const told = tasksTold(run);
  const classify = createClassifier(stack, present);
  await startInSlices(services.filter(wantedNow), (target) =>
    run.runTarget(target, async (one) => {
      const service = desired.get(one.name);
      if (!service) return;
      const work = {
        service,
        found: current.get(one.name) ?? null,
        changes: steps.get(one.name)?.changes ?? [],
        findings: classify(service),
      };
      await withPlace(service, () => deployService(context, one, work, told));
    }),
  );
};

export const carryOutPlan = async (
  parts: StacksDeps,
  run: Run,
  plan: DeployPlan,
  given: Given,
): Promise<void> => {
  const { credentials, judged } = given;
  if (!judged) throw new Error('a deployment is carried out that was not judged');
  const context = {
    parts,
    run,
    plan,
    ...judged,
    credentials,
    renewed: new Map(),
    written: new Map(),
  };
  await deploy(context, judged.stack);
  await findOthersChanges(context);
  if (!hasFailed(run.operation)) await removeOldVersions(context, given);
  else if (plan.rollbackOnFailure) await restoreAll(parts, run, plan, judged.present.services);
  run.observed(parts.clock.now());
};
