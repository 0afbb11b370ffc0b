// Detects changes that others made to a stack's services during a deployment, so that the deployment neither
// hides nor claims them.

import { isDeepStrictEqual } from 'node:util';
import { isObject, type Json } from '../../../../../shared/json.ts';
import { hiddenValue } from '../../../../../shared/redact.ts';
import { quoteForShell } from '../../../../../shared/shell-quote.ts';
import type { Target } from '../../../../operations/operation.ts';
import { Failure, ignoreFailure, toFailureInfo } from '../../../../platform/failure.ts';
import { nextStep, stepView } from '../../../../platform/next-step.ts';
import { skep } from '../../../../platform/steps/skep.ts';
import { mapInSlices } from '../../../../platform/time-slices.ts';
import { formatChangedValue } from '../../../../swarm/services/plan/differences.ts';
import { hasCrashed } from '../../../../swarm/services/rollout/rollout-status.ts';
import { indexByName } from '../by-name.ts';
import type { ExecutionContext } from '../deployment.ts';
import { diffServiceSpec, isSameServiceSpec } from '../plan/compare.ts';
import { isServiceStep, type StackStep, withLocation } from '../plan/step.ts';
import { isScheduledSpec } from '../releases/release.ts';
import { createNetworkNameResolver, type DeployedService, readStackServices } from '../stack-state.ts';
import { withNetworkNames } from '../version-content.ts';
import { failAsReplaced, failIfReplaced, isReplacedTarget } from './replaced-services.ts';

/** Docker keeps the overwritten spec. If there was no other writer, it equals the spec that was compared. */
const isOnlyWriter = (
  before: DeployedService | null,
  current: DeployedService,
  isWritten: boolean,
): boolean =>
  isWritten
    ? isDeepStrictEqual(current.previous, before?.spec ?? null)
    : isDeepStrictEqual(current.spec, before?.spec);

export const removedDuringDeployment = (name: string): Failure =>
  new Failure(
    'SERVICE_NOT_FOUND',
    `${name} was removed during this deployment`,
    'to create it, deploy the stack again',
  );

/** A run that a scheduler started during the deployment does not decide its result. */
const warnOfFailedRun = async (
  { deps, run, plan }: Pick<ExecutionContext, 'deps' | 'run' | 'plan'>,
  serviceId: string,
): Promise<void> => {
  const read = await deps.services.one(plan.clusterId, serviceId).catch(ignoreFailure);
  if (!read?.tasks.some((task) => read.upToDate.has(task.id) && hasCrashed(task))) return;
  const { name } = read.service;
  const title = `a scheduler started ${name} during this deployment, and that run failed`;
  const message = `${title}; see: skep service ps ${quoteForShell(name)}`;
  const nextSteps = [nextStep('See its tasks', skep.listTasks(name), stepView('SERVICE', name))];
  run.warn({ code: 'LAST_RUN_FAILED', message, title, nextSteps, target: serviceId });
};

/**
 * Needs one read. The read is skipped if nothing was written, or if a detached deployment only overwrote the
 * versions that it had compared.
 * @returns by service name, the specs that the engine stored differently from how they were sent.
 */
export const detectConcurrentChanges = async ({
  deps,
  run,
  plan,
  current,
  steps,
  done,
  deadline,
  written,
}: ExecutionContext): Promise<ReadonlyMap<string, Json>> => {
  const engineSpecs = new Map<string, Json>();
  if (written.size === 0 || (deadline === null && [...written.values()].every(Boolean))) return engineSpecs;
  const services = await readStackServices(deps, plan.clusterId, plan.stack).catch(ignoreFailure);
  if (services === null) return engineSpecs;
  const { targets } = run.operation;
  const targetNames = new Map(targets.map(({ id, name }) => [id, name]));
  const findExistingName = createNetworkNameResolver({
    ...current,
    services: [...current.services, ...services],
  });
  const networkName = (id: string): string => targetNames.get(id) ?? findExistingName(id);
  const describeChanges = (from: unknown, to: unknown): string[] =>
    isObject(from) && isObject(to)
      ? diffServiceSpec({ spec: from }, to, networkName).changes.map(({ path, old, new: next }) =>
          old === hiddenValue || next === hiddenValue
            ? path
            : `${path} ${formatChangedValue(old)} → ${formatChangedValue(next)}`,
        )
      : [];
  const byId = (all: readonly DeployedService[]) => new Map(all.map((service) => [service.id, service]));
  const [initial, latest, desired] = [
    byId(current.services),
    byId(services),
    indexByName(steps.filter(isServiceStep)),
  ];
  const scheduledIds: string[] = [];
  const checkTarget = (target: Target, { desired: desiredSpec, place, changes }: StackStep): void => {
    const deployed = latest.get(target.id ?? '');
    if (!deployed) {
      if (target.state !== 'SUCCEEDED') return;
      const { code, message, hint } = removedDuringDeployment(target.name);
      target.state = 'FAILED';
      target.failure = toFailureInfo(new Failure(code, withLocation(place, message), hint));
      return;
    }
    const before = initial.get(deployed.id) ?? null;
    if (isOnlyWriter(before, deployed, written.has(deployed.id))) {
      if (written.has(deployed.id) && !isSameServiceSpec(deployed.spec, desiredSpec ?? {}, networkName))
        engineSpecs.set(target.name, withNetworkNames(deployed.spec, networkName));
      return;
    }
    failIfReplaced(target, desiredSpec ?? {}, deployed, networkName);
    // Labels replace no tasks, so only those count that this deployment has changed.
    const lostLabels = diffServiceSpec(deployed, desiredSpec ?? {}, networkName)
      .changes.map(({ path }) => path)
      .filter((path) => path.startsWith('Labels') && changes.some((change) => change.path === path));
    if (target.state === 'SUCCEEDED' && lostLabels.length > 0) failAsReplaced(target, lostLabels);
    if (target.state !== 'SUCCEEDED' && !isReplacedTarget(target)) return;
    if (target.state === 'SUCCEEDED' && isScheduledSpec(desiredSpec ?? undefined))
      scheduledIds.push(deployed.id);
    const laterChanges = describeChanges(desiredSpec, deployed.spec);
    const overwrittenChanges =
      describeChanges(desiredSpec, deployed.previous).length > 0
        ? describeChanges(before?.spec, deployed.previous)
        : [];
    const warn = (message: string): void =>
      run.warn({ code: 'CHANGED_BY_OTHERS', message: `${target.name} ${message}`, target: target.id });
    if (laterChanges.length > 0) {
      warn(`was changed during this deployment, and differs from the files now: ${laterChanges.join('; ')}`);
      for (const change of done) if (change.id === target.id) change.isChanged = true;
    } else if (overwrittenChanges.length > 0)
      warn(
        `was changed during this deployment, which replaced that change: ${overwrittenChanges.join('; ')}`,
      );
  };
  await mapInSlices(targets, (target) => {
    const service = target.kind === 'SERVICE' ? desired.get(target.name) : undefined;
    if (service?.desired && (!service.write || written.has(target.id ?? ''))) checkTarget(target, service);
  });
  await Promise.all(scheduledIds.map((id) => warnOfFailedRun({ deps, run, plan }, id)));
  return engineSpecs;
};
