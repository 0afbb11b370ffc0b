// Groups a cluster's services into stacks by Docker's namespace label.
import { getStackName } from '../../../swarm/clusters/object-rules/stack-scope.ts';
import type { Service } from '../../../swarm/services/swarm-service.ts';

/** Sorts names as Docker does: a2 before a10. */
const collator = new Intl.Collator('en', { numeric: true });
const byNaturalName = (a: { name: string }, b: { name: string }): number => collator.compare(a.name, b.name);

export const groupByStack = <Item extends Pick<Service, 'name' | 'labels'>>(
  services: readonly Item[],
): { name: string; services: Item[] }[] => {
  const servicesByStack = new Map<string, Item[]>();
  for (const service of services.toSorted(byNaturalName)) {
    const name = getStackName(service);
    if (name !== null) servicesByStack.set(name, [...(servicesByStack.get(name) ?? []), service]);
  }
  return [...servicesByStack]
    .map(([name, stackServices]) => ({ name, services: stackServices }))
    .sort(byNaturalName);
};
