// Compares the services of a followed stack with what its last sync deployed.
import type { ServiceSpec } from '../../../../../shared/service-spec.ts';
import { imageLabel } from '../../../../../stack-file/conversion.ts';
import { mapInSlices } from '../../../../platform/time-slices.ts';
import { indexByName } from '../../stacks/by-name.ts';
import { withDeployedImage } from '../../stacks/plan/compare.ts';
import { hasNoReplicas, isSameRelease, isScheduledSpec } from '../../stacks/releases/release.ts';
import {
  createNetworkNameResolver,
  type DeployedService,
  type StackState,
} from '../../stacks/stack-state.ts';
import type { ServiceDifference } from './source.ts';

/** Git says nothing about the digest of a tag, unless the file names one. */
const withoutResolvedImage = (spec: ServiceSpec): ServiceSpec => {
  const Image = spec.Labels?.[imageLabel];
  if (Image === undefined || Image.includes('@')) return spec;
  const { Platforms: _, ...Placement } = spec.TaskTemplate?.Placement ?? {};
  const ContainerSpec = { ...spec.TaskTemplate?.ContainerSpec, Image };
  return { ...spec, TaskTemplate: { ...spec.TaskTemplate, ContainerSpec, Placement } };
};

/** A file without a replica count leaves it to users and autoscalers, but still says that the service runs. */
const isScaled = (expected: ServiceSpec, { spec }: DeployedService): boolean => {
  if (isScheduledSpec(expected)) return false;
  const replicas = expected.Mode?.Replicated?.Replicas;
  return replicas == null ? hasNoReplicas(spec) : replicas !== spec.Mode?.Replicated?.Replicas;
};

/**
 * Pins, temporary changes and forced restarts are no differences.
 * @param declared the names of the services in the files.
 * @param specs what they were deployed with. A service without a spec only has to exist.
 * @returns the differences, sorted by service.
 */
export const compareServices = async (
  declared: readonly string[],
  specs: ReadonlyMap<string, ServiceSpec>,
  current: Pick<StackState, 'services' | 'networks'>,
): Promise<ServiceDifference[]> => {
  const [declaredNames, live] = [new Set(declared), indexByName(current.services)];
  const networkName = createNetworkNameResolver(current);
  const compare = (name: string): ServiceDifference['kind'] | null => {
    const [expected, service] = [specs.get(name), live.get(name)];
    if (!service) return 'MISSING';
    if (!declaredNames.has(name)) return 'EXTRA';
    if (!expected) return null;
    const accepted = [expected, withDeployedImage(withoutResolvedImage(expected), service)];
    if (!accepted.some((spec) => isSameRelease(service.spec, spec, networkName))) return 'CHANGED';
    return isScaled(expected, service) ? 'SCALED' : null;
  };
  const differences = await mapInSlices([...new Set([...declared, ...live.keys()])].sort(), (service) => {
    const kind = compare(service);
    return kind ? [{ service, kind }] : [];
  });
  return differences.flat();
};
