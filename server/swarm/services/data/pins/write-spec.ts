// Adds the constraint of a pin to a service, or removes it. Neither needs host access, and neither makes a version.

import { isDeepStrictEqual } from 'node:util';
import { capabilities } from '../../../../../protocol/capabilities.ts';
import type { Json } from '../../../../../shared/json.ts';
import {
  addOneHostPin,
  addPin,
  hasMultiHostPin,
  hasPin,
  removePin,
} from '../../../../../shared/service-pins.ts';
import type { ServiceSpec } from '../../../../../shared/service-spec.ts';
import type { Actor } from '../../../../audit/actor.ts';
import type { Run } from '../../../../operations/action.ts';
import { authorizeChange } from '../../../clusters/object-rules/access-refusal.ts';
import { getServicePlace } from '../../../clusters/object-rules/stack-scope.ts';
import type { ServicesDeps } from '../../deps.ts';
import type { ServiceRead } from '../../read.ts';
import { toAccessRequest, writeSpec } from '../../write-housekeeping.ts';
import { fitsReplicaLimit } from './replica-limit.ts';

/**
 * A pin on one host that the spec has already stays as it is, because its limit of replicas alone is worth no write.
 * @param hostCount the number of pinned hosts, or 0 for no pin.
 */
export const withPin = (spec: ServiceSpec, hostCount: number): ServiceSpec => {
  if (hostCount !== 1) return hostCount === 0 ? removePin(spec) : addPin(spec, true);
  return hasPin(spec) && !hasMultiHostPin(spec) ? spec : addOneHostPin(spec, fitsReplicaLimit(spec));
};

/** Returns the parts of a spec that a pin can affect. */
export const pickPinParts = ({ Labels, TaskTemplate }: ServiceSpec): Json => {
  const { Constraints, MaxReplicas } = TaskTemplate?.Placement ?? {};
  return {
    Labels: Labels ?? {},
    TaskTemplate: { Placement: { Constraints: Constraints ?? [], ...(MaxReplicas ? { MaxReplicas } : {}) } },
  };
};

/** Returns the fields of an `UpdateService` command that give the spec this pin, or null if it has it. */
export const getPinSpecChange = (
  spec: ServiceSpec,
  hostCount: number,
): { before: Json; change: Json } | null => {
  const [before, change] = [pickPinParts(spec), pickPinParts(withPin(spec, hostCount))];
  return isDeepStrictEqual(before, change) ? null : { before, change };
};

export const toPinAccessRequest = (read: ServiceRead): ReturnType<typeof toAccessRequest> => ({
  ...toAccessRequest(read),
  exemption: capabilities.servicePins,
});

/** @throws Failure FORBIDDEN, or NOT_ALLOWED if the agents are too old or do not allow it. */
export const authorizePinWrite = (
  deps: ServicesDeps,
  actor: Actor,
  clusterId: string,
  read: ServiceRead,
): void =>
  void authorizeChange(deps, actor, getServicePlace(clusterId, read.service), toPinAccessRequest(read));

/**
 * Writes the pin into the spec. It does not wait for tasks. A running task on a pinned node stays.
 * @returns false if the spec had it already.
 */
export const writePinSpec = async (
  deps: ServicesDeps,
  run: Run,
  clusterId: string,
  read: ServiceRead,
  hostCount: number,
): Promise<boolean> => {
  const edit = getPinSpecChange(read.stored.spec, hostCount);
  if (edit)
    await writeSpec(deps, run, clusterId, read, edit.before, edit.change, false, toPinAccessRequest(read));
  return edit !== null;
};

/**
 * Writes the spec once more if Docker's PreviousSpec has another pin, which `docker service rollback` would restore.
 */
export const overwritePreviousPin = async (
  deps: ServicesDeps,
  run: Run,
  clusterId: string,
  read: ServiceRead,
  hostCount: number,
): Promise<void> => {
  const { previous } = read.stored;
  if (previous !== null && getPinSpecChange(previous, hostCount) !== null)
    await writeSpec(deps, run, clusterId, read, {}, {}, false, toPinAccessRequest(read));
};
