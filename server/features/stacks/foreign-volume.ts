// Volumes have no stack that could be looked up. For a caller who is limited to stacks, names and users tell whose they are.
import type { Made } from '../../../stack-file/stack.ts';
import { isInStacks, stackNamed } from '../../swarm/clusters/stack-of.ts';
import { seenOf } from '../../swarm/services/options.ts';
import type { Service } from '../../swarm/services/swarm-service.ts';

const sourcesOf = (services: readonly Pick<Service, 'mounts'>[]): string[] =>
  services.flatMap(({ mounts }) =>
    mounts.flatMap(({ type, source }) => (source && !/^(?:bind|tmpfs)$/i.test(type) ? [source] : [])),
  );

/** A named volume that is neither new in this stack nor used by it already; undefined: there is none. */
export const foreignVolume = (
  { spec }: Made,
  stack: string,
  within: readonly string[],
  known: readonly Service[],
): string | undefined => {
  const own = sourcesOf(known.filter((service) => isInStacks([stack], service)));
  const others = sourcesOf(known.filter((service) => !isInStacks(within, service)));
  // The volumes of a stack `shop_eu` also start with `shop_`.
  const longerPrefixes = [...new Set(known.map(stackNamed))].flatMap((other) =>
    other?.startsWith(`${stack}_`) && !within.includes(other) ? [`${other}_`] : [],
  );
  return sourcesOf([seenOf(spec, 'mounts')]).find(
    (source) =>
      !own.includes(source) &&
      // Docker replaces templates when a task starts.
      (!source.startsWith(`${stack}_`) ||
        source.includes('{{') ||
        others.includes(source) ||
        longerPrefixes.some((prefix) => source.startsWith(prefix))),
  );
};
