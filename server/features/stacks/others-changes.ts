// What others did to the services of a stack while it was deployed: a deployment neither hides it nor claims it as its own.
import { isDeepStrictEqual } from 'node:util';
import { isObject } from '../../../shared/json.ts';
import { hiddenValue } from '../../../shared/redact.ts';
import type { Made } from '../../../stack-file/stack.ts';
import type { Target } from '../../operations/operation.ts';
import { Failure, ignoreFailure, toFailureInfo } from '../../platform/failure.ts';
import { mapInSlices } from '../../platform/time-slices.ts';
import { shown } from '../../swarm/services/differences.ts';
import { byName } from './by-name.ts';
import { differenceOf, withImageOf } from './compare.ts';
import type { Context } from './deployment.ts';
import { atPlace, namesOf } from './plan.ts';
import { type PresentService, readServicesOf } from './present.ts';

/** Docker keeps the version that was written over, so only one writer means: that is the one that was compared. */
const isAlone = (before: PresentService | null, now: PresentService, isWritten: boolean): boolean =>
  isWritten
    ? isDeepStrictEqual(now.previous, before?.spec ?? null)
    : isDeepStrictEqual(now.spec, before?.spec);

export const goneMeanwhile = (name: string): Failure =>
  new Failure(
    'SERVICE_NOT_FOUND',
    `${name} was removed during this deployment`,
    'to create it, deploy the stack again',
  );

/** One read, and none where nothing was written, or a detached deployment wrote over what it had compared. */
export const findOthersChanges = async ({
  parts,
  run,
  plan,
  present,
  stack,
  written,
}: Context): Promise<void> => {
  if (written.size === 0 || (plan.detach && [...written.values()].every(Boolean))) return;
  const services = await readServicesOf(parts, plan.clusterId, plan.stack).catch(ignoreFailure);
  if (services === null) return;
  const { targets } = run.operation;
  const made = new Map(targets.map(({ id, name }) => [id, name]));
  const networkName = namesOf({ ...present, services: [...present.services, ...services] });
  const changed = (from: unknown, to: unknown): string[] =>
    isObject(from) && isObject(to)
      ? differenceOf({ spec: from }, to, (id) => made.get(id) ?? networkName(id)).changes.map(
          ({ path, old, new: next }) =>
            old === hiddenValue || next === hiddenValue ? path : `${path} ${shown(old)} → ${shown(next)}`,
        )
      : [];
  const byId = (all: readonly PresentService[]) => new Map(all.map((service) => [service.id, service]));
  const [earlier, current, desired] = [byId(present.services), byId(services), byName(stack.services)];
  const look = (target: Target, { spec, place }: Made): void => {
    const now = current.get(target.id ?? '');
    if (!now) {
      const { code, message, hint } = goneMeanwhile(target.name);
      target.state = 'FAILED';
      target.failure = toFailureInfo(new Failure(code, atPlace(place, message), hint));
      return;
    }
    const before = earlier.get(now.id) ?? null;
    if (isAlone(before, now, written.has(now.id))) return;
    const wanted = withImageOf(spec, before);
    const later = changed(wanted, now.spec);
    const lost = changed(wanted, now.previous).length > 0 ? changed(before?.spec, now.previous) : [];
    const warn = (message: string): void =>
      run.warn({ code: 'CHANGED_BY_OTHERS', message: `${target.name} ${message}`, target: target.id });
    if (later.length > 0) {
      warn(`was changed during this deployment, and differs from the files now: ${later.join('; ')}`);
      for (const done of plan.done) if (done.id === target.id) done.isChanged = true;
    } else if (lost.length > 0)
      warn(`was changed during this deployment, which replaced that change: ${lost.join('; ')}`);
  };
  await mapInSlices(targets, (target) => {
    const service = target.kind === 'SERVICE' ? desired.get(target.name) : undefined;
    if (service && target.state === 'SUCCEEDED') look(target, service);
  });
};
