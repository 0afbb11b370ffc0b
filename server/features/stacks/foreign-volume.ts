// Volumes have no stack that could be looked up. For a caller who is limited to stacks, names and users tell whose they are.
import { hasArbitraryTemplate, hasTemplate } from '../../../shared/spec-policy/templates.ts';
import type { Made } from '../../../stack-file/stack.ts';
import { getStackName, isInStacks } from '../../swarm/clusters/object-rules/stack-scope.ts';
import { seenOf } from '../../swarm/services/options.ts';
import type { Service } from '../../swarm/services/swarm-service.ts';
import { createForeignPrefixTest } from './stack-scope.ts';

const sourcesOf = (services: readonly Pick<Service, 'mounts'>[]): string[] =>
  services.flatMap(({ mounts }) =>
    mounts.flatMap(({ type, source }) => (source && !/^(?:bind|tmpfs)$/i.test(type) ? [source] : [])),
  );

/** Returns a function that finds a named volume of a service that is neither new in this stack nor used by it already. */
export const createVolumeCheck = (
  stack: string,
  within: readonly string[],
  known: readonly Service[],
): ((service: Made) => string | undefined) => {
  const own = new Set(sourcesOf(known.filter((service) => isInStacks([stack], service))));
  const otherServices = known.filter((service) => !isInStacks(within, service));
  const otherVolumes = [...new Set(sourcesOf(otherServices))];
  const otherPrefixes = [...new Set(otherServices.flatMap((service) => getStackName(service) ?? []))].map(
    (name) => `${name}_`,
  );
  const hasForeignPrefix = createForeignPrefixTest(within, known);

  const isForeign = (source: string, serviceName: string): boolean => {
    if (hasArbitraryTemplate(source)) return true;
    // Docker replaces templates when a task starts, so only the text before the first unknown one is certain.
    const name = source.replace(/\{\{ *\.Service\.Name *\}\}/g, serviceName);
    const [start = ''] = name.split('{{');
    if (!start.startsWith(`${stack}_`) || hasForeignPrefix(start)) return true;
    return hasTemplate(name)
      ? [...otherVolumes, ...otherPrefixes].some((other) => other.startsWith(start))
      : otherVolumes.includes(name);
  };
  return ({ name, spec }) =>
    sourcesOf([seenOf(spec, 'mounts')]).find((source) => !own.has(source) && isForeign(source, name));
};
