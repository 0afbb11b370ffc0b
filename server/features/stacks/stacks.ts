// The stacks of a cluster, by docker's label of their services.
import { getStackName } from '../../swarm/clusters/object-rules/stack-scope.ts';
import type { Service } from '../../swarm/services/swarm-service.ts';

/** As docker sorts them: a2 before a10. */
const order = new Intl.Collator('en', { numeric: true });
export const byNaturalName = (a: { name: string }, b: { name: string }): number =>
  order.compare(a.name, b.name);

export const stacksOf = <Of extends Pick<Service, 'name' | 'labels'>>(
  services: readonly Of[],
): { name: string; services: Of[] }[] => {
  const found = new Map<string, Of[]>();
  for (const service of services.toSorted(byNaturalName)) {
    const name = getStackName(service);
    if (name !== null) found.set(name, [...(found.get(name) ?? []), service]);
  }
  return [...found].map(([name, own]) => ({ name, services: own })).sort(byNaturalName);
};
