// Finds releases that were stopped before Skep saw them run. A service without replicas has no task that could fail.
import type { ServiceSpec } from '../../../../../shared/service-spec.ts';
import type { RecordedKinds, Version } from '../../../../swarm/versions/version.ts';
import { findLastGood, findLastWritten, type StackHistory } from '../history.ts';
import type { DeployedService } from '../stack-state.ts';
import { hasNoReplicas, isSameRelease, isScheduledSpec } from './release.ts';

/**
 * Whether a service is meant to run, but has 0 replicas of a release that the last good version does not have. A
 * service that its stack file keeps at 0 does not count, because its stack would never have another good version.
 */
export const hasUnprovenRelease = async (
  history: StackHistory,
  services: readonly Pick<DeployedService, 'name' | 'spec' | 'previous'>[],
  kinds: RecordedKinds,
  networkName: (target: string) => string,
): Promise<boolean> => {
  // Nothing is known about the past of a stack that Skep sees for the first time.
  if (history.versions.length === 0) return false;
  const lastGood = findLastGood(history);
  const later = history.versions.filter(({ number }) => number > (lastGood?.number ?? 0));
  for (const { name, spec, previous } of services) {
    if (!hasNoReplicas(spec) || isScheduledSpec(spec) || kinds[name] === 'once') continue;
    const readSpec = async (version: Version | null): Promise<ServiceSpec | undefined> =>
      (await history.read(version))?.services.find((service) => service.name === name)?.spec;
    const wasStarted = (other: ServiceSpec | null | undefined): boolean =>
      other != null && !hasNoReplicas(other) && isSameRelease(other, spec, networkName);
    if (isSameRelease(await readSpec(lastGood), spec, networkName)) continue;
    const declared = await readSpec(findLastWritten(history));
    if ((declared && !hasNoReplicas(declared)) || wasStarted(previous)) return true;
    for (const version of later) if (wasStarted(await readSpec(version))) return true;
  }
  return false;
};
