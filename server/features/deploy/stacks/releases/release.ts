// The definition of a release: a change to a stack's services other than replica counts, forced restarts, pins and
// Skep's temporary changes. The specs of versions never contain the last two.
import type { ServiceSpec } from '../../../../../shared/service-spec.ts';
import { mapInSlices } from '../../../../platform/time-slices.ts';
import { getSpecKind, hasSchedulerLabel } from '../../../../swarm/services/kinds/service-kind.ts';
import { parseSettableFields } from '../../../../swarm/services/swarm-service.ts';
import type { VersionContent } from '../../../../swarm/versions/version.ts';
import { indexByName } from '../by-name.ts';
import { isSameServiceSpec } from '../plan/compare.ts';

export const withoutReplicas = (spec: ServiceSpec): ServiceSpec =>
  spec.Mode?.Replicated ? { ...spec, Mode: { Replicated: { Replicas: 0 } } } : spec;

export const hasNoReplicas = (spec: ServiceSpec | undefined): boolean =>
  spec?.Mode?.Replicated?.Replicas === 0;

/** Whether an outside scheduler starts the service from 0 replicas. The count that it sets stays after the run. */
export const isScheduledSpec = (spec: ServiceSpec | undefined): boolean =>
  spec?.Mode?.Replicated != null &&
  (hasNoReplicas(spec) || hasSchedulerLabel(parseSettableFields(spec))) &&
  getSpecKind(spec).kind === 'once';

/** An undefined spec stands for a service that does not exist. */
export const isSameRelease = (
  a: ServiceSpec | undefined,
  b: ServiceSpec | undefined,
  networkName?: (target: string) => string,
): boolean => isSameServiceSpec(a && withoutReplicas(a), b && withoutReplicas(b), networkName);

/** Returns the names of the services that make `after` another release than `before`. */
export const listReleasedServices = async (
  before: VersionContent,
  after: VersionContent,
): Promise<string[]> => {
  const [old, next] = [indexByName(before.services), indexByName(after.services)];
  const names = await mapInSlices([...new Set([...old.keys(), ...next.keys()])], (name) =>
    isSameRelease(old.get(name)?.spec, next.get(name)?.spec) ? [] : [name],
  );
  return names.flat();
};
