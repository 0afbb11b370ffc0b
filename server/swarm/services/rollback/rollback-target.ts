// Chooses the spec to which the rollback of a service returns, and how it is written.

import { isInStackScope } from '../../../../shared/grants.ts';
import type { Json } from '../../../../shared/json.ts';
import { hasMultiHostPin, hasPin } from '../../../../shared/service-pins.ts';
import type { ServiceSpec } from '../../../../shared/service-spec.ts';
import { sh } from '../../../../shared/shell-quote.ts';
import { hasPlacement } from '../../../../shared/spec-policy/placement.ts';
import { carryOverAdditions } from '../../../../shared/user-spec.ts';
import type { Actor } from '../../../audit/actor.ts';
import { Failure } from '../../../platform/failure.ts';
import { isSameSpec } from '../../versions/content.ts';
import {
  followsHousekeeping,
  isSameUserSpec,
  matchesService,
  toServiceSubject,
  withoutForceUpdate,
} from '../../versions/service-state.ts';
import type { VersionContent } from '../../versions/version.ts';
import { carryOverPinToWrite, withStoredPin } from '../data/pins/keep-pin.ts';
import type { ServicesDeps } from '../deps.ts';
import { needsForcedUpdate } from '../moved-tasks.ts';
import type { StoredSpec } from '../privileged.ts';
import type { ServiceRead } from '../read.ts';
import { keepsWaitingTasks } from '../requeue-waiting-tasks.ts';
import { toEngineSpecs } from '../save-before-write.ts';

/** A stored version. With `isPrevious`, the target is the previous spec that was saved with it. */
export type RollbackSource = { number: number; isPrevious: boolean };
/**
 * NATIVE is Docker's own rollback, which also restores the registry credentials and uses the RollbackConfig. NONE
 * means that the service has the spec already.
 */
export type RollbackMethod = 'NATIVE' | 'REPLACE' | 'CREATE' | 'NONE';

type Subject = { clusterId: string; name: string };

export const cannotRollBack = (name: string, problem: string, hint?: string): Failure =>
  new Failure(
    'NO_PREVIOUS_SPEC',
    `${name} ${problem}`,
    hint ??
      sh`choose a version (skep service history ${name}) and pass it with --to, or update it instead: skep service update ${name}`,
  );

/** @throws Failure NOT_FOUND, FORBIDDEN, NO_PREVIOUS_SPEC */
export const findRequestedSource = async (
  { versions, principals }: ServicesDeps,
  { clusterId, name }: Subject,
  number: number,
  actor: Actor,
): Promise<RollbackSource> => {
  const stacks = principals.getStackScope(actor, 'service:write', clusterId);
  const visible = (await versions.list(toServiceSubject(clusterId, name))).filter(({ stack }) =>
    isInStackScope(stacks, stack),
  );
  const version = visible.find((item) => item.number === number);
  if (!version)
    throw new Failure('NOT_FOUND', `${name} has no version ${number}`, sh`see: skep service history ${name}`);
  if (version.cause === 'REMOVE')
    throw cannotRollBack(name, `was removed in version ${number}, which has no spec`);
  // Any other version could have mounts or secrets that an admin has taken away since.
  if (stacks !== null && visible.some((item) => item.number > number && item.actor.id !== actor.id))
    throw new Failure(
      'FORBIDDEN',
      `a key for stacks can only take back its own changes of ${name}`,
      'change the stack file and deploy it',
    );
  return { number, isPrevious: false };
};

/**
 * @returns null if Docker's PreviousSpec is the user's previous spec.
 * @throws Failure NO_PREVIOUS_SPEC
 */
export const findPreviousSource = async (
  { versions }: ServicesDeps,
  clusterId: string,
  read: ServiceRead,
): Promise<RollbackSource | null> => {
  const service = toEngineSpecs(read);
  if (service.previous === null) throw cannotRollBack(service.name, 'has no previous spec');
  if (!followsHousekeeping(service)) return null;
  const [newest] = await versions.list(toServiceSubject(clusterId, service.name));
  const content = newest && (await versions.readContent(newest));
  if (newest && content?.previousSpec && matchesService(content, service))
    return { number: newest.number, isPrevious: true };
  throw cannotRollBack(
    service.name,
    'has the same spec as before its last update, so a rollback would change nothing',
  );
};

const listHostNetworkIds = ({ networks }: VersionContent): string[] =>
  networks.flatMap(({ name, id }) => (name === 'host' && id !== null ? [id] : []));

/**
 * Returns the spec to write, with the pin and the temporary changes that the service has now.
 * @throws Failure NOT_FOUND if the version is no longer stored.
 */
export const readRollbackTarget = async (
  deps: ServicesDeps,
  { clusterId, name }: Subject,
  source: RollbackSource | null,
  current: ServiceRead | null,
): Promise<StoredSpec> => {
  const content =
    source &&
    (await deps.versions.readContent({ ...toServiceSubject(clusterId, name), number: source.number }));
  const stored = source?.isPrevious ? content?.previousSpec : content?.services[0]?.spec;
  const spec = stored ?? current?.stored.previous ?? current?.stored.spec ?? {};
  const keepPin = (from: ServiceSpec, next: ServiceSpec): ServiceSpec => {
    const pinned = carryOverPinToWrite(deps, clusterId, from, next);
    // Docker's own rollback must stay possible after the write that has added or removed the limit of replicas.
    return hasPin(pinned) && !stored && hasPin(next) && !hasMultiHostPin(pinned) && !hasMultiHostPin(next)
      ? next
      : pinned;
  };
  return {
    spec: current
      ? carryOverAdditions(current.stored.spec, spec, keepPin)
      : withStoredPin(deps, clusterId, spec),
    hostNetworks: [...(content ? listHostNetworkIds(content) : []), ...(current?.stored.hostNetworks ?? [])],
  };
};

/**
 * @param hasCredentials whether the caller sent registry credentials, which Docker's rollback would drop.
 * @throws Failure NO_PREVIOUS_SPEC if the rollback would change the service's mode.
 */
export const chooseRollbackMethod = (
  current: ServiceRead | null,
  target: Json,
  hasCredentials: boolean,
): RollbackMethod => {
  if (current === null) return 'CREATE';
  const { name } = current.service;
  const { spec, previous, isFromOlderAgent } = current.stored;
  // Older agents would use Docker's rollback even towards a spec without a Placement.
  const isNative =
    previous !== null &&
    isSameSpec(previous, target) &&
    !hasCredentials &&
    !needsForcedUpdate(current, previous) &&
    !keepsWaitingTasks(current, previous) &&
    (hasPlacement(previous) || !isFromOlderAgent);
  // Only Docker's rollback restores the counter of forced updates, which restarts the tasks.
  const isUnchanged = isNative
    ? isSameUserSpec(spec, target)
    : isSameUserSpec(withoutForceUpdate(spec), withoutForceUpdate(target));
  if (isUnchanged) return 'NONE';
  if (Object.keys(Object(spec.Mode))[0] !== Object.keys(Object(target.Mode))[0])
    throw cannotRollBack(
      name,
      'had another mode in that version, and Docker cannot change the mode of a service',
    );
  return isNative ? 'NATIVE' : 'REPLACE';
};
