// Restricts objects to the stacks that a caller may see, based on Docker's stack label.
import { namespaceLabel } from '../../../../stack-file/conversion.ts';
import type { Actor } from '../../../audit/actor.ts';

type Labelled = { labels: readonly { key: string; value: string }[] };

export const getStackName = ({ labels }: Labelled): string | null =>
  labels.find(({ key }) => key === namespaceLabel)?.value ?? null;

/** @param stacks the stacks that the caller is limited to, or null for no limit. */
export const isInStacks = (stacks: readonly string[] | null, service: Labelled): boolean => {
  const name = getStackName(service);
  return stacks === null || (name !== null && stacks.includes(name));
};

/** The caller and the cached services. Every resolver's context has these. */
type VisibilityContext = {
  principals: { getStackScope(actor: Actor): readonly string[] | null };
  requester: { actor: Actor };
  state: { service(clusterId: string, id: string): Labelled | null | undefined };
};
type ServiceDependency = { clusterId: string; services: readonly { id: string }[] };

/**
 * Filters networks, secrets or configs for the caller. A key that is limited to stacks sees only their
 * objects, and only their services as users of each object.
 */
export const filterByStackScope = <Item extends ServiceDependency>(
  { principals, requester, state }: VisibilityContext,
  items: readonly Item[],
  getLabels: (item: Item) => Readonly<Record<string, string>>,
): Item[] => {
  const stacks = principals.getStackScope(requester.actor);
  if (stacks === null) return [...items];
  return items
    .filter((item) => stacks.includes(getLabels(item)[namespaceLabel] ?? ''))
    .map((item) => ({
      ...item,
      services: item.services.filter(({ id }) => {
        const service = state.service(item.clusterId, id);
        return service != null && isInStacks(stacks, service);
      }),
    }));
};
