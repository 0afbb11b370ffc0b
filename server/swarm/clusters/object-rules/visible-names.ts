// Keeps the names of other stacks' services out of the messages that a key limited to stacks receives.
import type { Actor } from '../../../audit/actor.ts';
import { isInStacks, type StackScopeReader } from './stack-scope.ts';

type NamedService = { name: string; labels: readonly { key: string; value: string }[] };

export type VisibilityDeps = {
  principals: StackScopeReader;
  state: { services(clusterId: string): readonly NamedService[] };
};

/** Replaces the name of a service that the caller may not see. */
export const hiddenServiceName = 'another service';

/**
 * @param stacks the stacks that the caller is limited to, or null for no limit.
 * @returns a function that maps a service's name to the name that the caller may see.
 */
export const createNameFilter = (
  stacks: readonly string[] | null,
  services: readonly NamedService[],
): ((name: string) => string) => {
  if (stacks === null) return (name) => name;
  const visible = new Set(services.filter((service) => isInStacks(stacks, service)).map(({ name }) => name));
  return (name) => (visible.has(name) ? name : hiddenServiceName);
};

/** Lists services for a message of this operation, such as `shop_web, another service`. */
export const listServiceNames = (
  { principals, state }: VisibilityDeps,
  { actor, clusterId }: { actor: Actor; clusterId: string | null },
  services: readonly { name: string }[],
): string => {
  const visibleName = createNameFilter(
    principals.getStackScope(actor, 'cluster:read', clusterId),
    state.services(clusterId ?? ''),
  );
  return [...new Set(services.map(({ name }) => visibleName(name)))].join(', ');
};
