// Volumes have no stack that could be looked up. For a caller who is limited to stacks, ownership is inferred
// from a volume's name and the services that use it.
import { hasArbitraryTemplate, hasTemplate } from '../../../../shared/spec-policy/templates.ts';
import { getStackName, isInStacks } from '../../../swarm/clusters/object-rules/stack-scope.ts';
import type { Service } from '../../../swarm/services/swarm-service.ts';
import { createForeignPrefixTest } from './stack-scope.ts';

export const listVolumeNames = (services: readonly Pick<Service, 'mounts'>[]): string[] =>
  services.flatMap(({ mounts }) =>
    mounts.flatMap(({ type, source }) => (source && !/^(?:bind|tmpfs)$/i.test(type) ? [source] : [])),
  );

/** Returns a test for volumes that are, or could become, those of someone outside these stacks. */
export const createOutsideVolumeTest = (
  stack: string,
  stackScope: readonly string[],
  allServices: readonly Service[],
): ((source: string, serviceName: string) => boolean) => {
  const otherServices = allServices.filter((service) => !isInStacks(stackScope, service));
  const otherVolumes = [...new Set(listVolumeNames(otherServices))];
  const otherPrefixes = [...new Set(otherServices.flatMap((service) => getStackName(service) ?? []))].map(
    (name) => `${name}_`,
  );
  const hasForeignPrefix = createForeignPrefixTest(stackScope, allServices.map(getStackName));

  return (source, serviceName) => {
    if (hasArbitraryTemplate(source)) return true;
    // Docker replaces templates when a task starts, so only the text before the first unknown one is certain.
    const name = source.replace(/\{\{ *\.Service\.Name *\}\}/g, serviceName);
    const [start = ''] = name.split('{{');
    if (!start.startsWith(`${stack}_`) || hasForeignPrefix(start)) return true;
    return hasTemplate(name)
      ? [...otherVolumes, ...otherPrefixes].some((other) => other.startsWith(start))
      : otherVolumes.includes(name);
  };
};
