// Detects changes that others made to a stack's services during a deployment, so that the deployment neither
// hides nor claims them.
import { isDeepStrictEqual } from 'node:util';
import { isObject } from '../../../shared/json.ts';
import { hiddenValue } from '../../../shared/redact.ts';
import type { DesiredObject } from '../../../stack-file/stack.ts';
import type { Target } from '../../operations/operation.ts';
import { Failure, ignoreFailure, toFailureInfo } from '../../platform/failure.ts';
import { mapInSlices } from '../../platform/time-slices.ts';
import { formatChangedValue } from '../../swarm/services/differences.ts';
import { indexByName } from './by-name.ts';
import { diffServiceSpec, withDeployedImage } from './compare.ts';
import type { DeployContext } from './deployment.ts';
import { createNetworkNameResolver, withLocation } from './plan.ts';
import { type DeployedService, readStackServices } from './stack-state.ts';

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

/**
 * Needs one read. The read is skipped if nothing was written, or if a detached deployment only overwrote the
 * versions that it had compared.
 */
export const detectConcurrentChanges = async ({
  deps,
  run,
  plan,
  current,
  stack,
  written,
}: DeployContext): Promise<void> => {
  if (written.size === 0 || (plan.detach && [...written.values()].every(Boolean))) return;
  const services = await readStackServices(deps, plan.clusterId, plan.stack).catch(ignoreFailure);
  if (services === null) return;
  const { targets } = run.operation;
  const targetNames = new Map(targets.map(({ id, name }) => [id, name]));
  const networkName = createNetworkNameResolver({ ...current, services: [...current.services, ...services] });
  const describeChanges = (from: unknown, to: unknown): string[] =>
    isObject(from) && isObject(to)
      ? diffServiceSpec({ spec: from }, to, (id) => targetNames.get(id) ?? networkName(id)).changes.map(
          ({ path, old, new: next }) =>
            old === hiddenValue || next === hiddenValue
              ? path
              : `${path} ${formatChangedValue(old)} → ${formatChangedValue(next)}`,
        )
      : [];
  const byId = (all: readonly DeployedService[]) => new Map(all.map((service) => [service.id, service]));
  const [initial, latest, desired] = [byId(current.services), byId(services), indexByName(stack.services)];
  const checkTarget = (target: Target, { spec, place }: DesiredObject): void => {
    const deployed = latest.get(target.id ?? '');
    if (!deployed) {
      const { code, message, hint } = removedDuringDeployment(target.name);
      target.state = 'FAILED';
      target.failure = toFailureInfo(new Failure(code, withLocation(place, message), hint));
      return;
    }
    const before = initial.get(deployed.id) ?? null;
    if (isOnlyWriter(before, deployed, written.has(deployed.id))) return;
    const desiredSpec = withDeployedImage(spec, before);
    const laterChanges = describeChanges(desiredSpec, deployed.spec);
    const overwrittenChanges =
      describeChanges(desiredSpec, deployed.previous).length > 0
        ? describeChanges(before?.spec, deployed.previous)
        : [];
    const warn = (message: string): void =>
      run.warn({ code: 'CHANGED_BY_OTHERS', message: `${target.name} ${message}`, target: target.id });
    if (laterChanges.length > 0) {
      warn(`was changed during this deployment, and differs from the files now: ${laterChanges.join('; ')}`);
      for (const done of plan.done) if (done.id === target.id) done.isChanged = true;
    } else if (overwrittenChanges.length > 0)
      warn(
        `was changed during this deployment, which replaced that change: ${overwrittenChanges.join('; ')}`,
      );
  };
  await mapInSlices(targets, (target) => {
    const service = target.kind === 'SERVICE' ? desired.get(target.name) : undefined;
    if (service && target.state === 'SUCCEEDED') checkTarget(target, service);
  });
};
