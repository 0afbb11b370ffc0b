// Restricts objects to the stacks that a caller may see, based on Docker's stack label.
import { type ClusterPlace, isInStackScope, type StackScope } from '../../../../shared/grants.ts';
import { namespaceLabel } from '../../../../stack-file/conversion.ts';
import type { Actor } from '../../../audit/actor.ts';

type Labelled = { labels: readonly { key: string; value: string }[] };

export const getStackName = ({ labels }: Labelled): string | null =>
  labels.find(({ key }) => key === namespaceLabel)?.value ?? null;

export const getServicePlace = (cluster: string, service: Labelled): ClusterPlace => ({
  cluster,
  stack: getStackName(service),
});

export const isInStacks = (stacks: StackScope, service: Labelled): boolean =>
  stacks === null || isInStackScope(stacks, getStackName(service));

export type StackScopeReader = {
  getStackScope(actor: Actor, permission: string, clusterId: string | null): StackScope;
};

/** The caller and the cached services. Every resolver's context has these. */
type VisibilityContext = {
  principals: StackScopeReader;
  requester: { actor: Actor };
  state: { service(clusterId: string, id: string): Labelled | null | undefined };
};
type ServiceDependency = { clusterId: string; services: readonly { id: string }[] };

/**
 * Filters networks, secrets or configs for the caller. A caller that is limited to stacks sees only their
 * objects, and only their services as users of each object.
 */
export const filterByStackScope = <Item extends ServiceDependency>(
  { principals, requester: { actor }, state }: VisibilityContext,
  items: readonly Item[],
  getLabels: (item: Item) => Readonly<Record<string, string>>,
): Item[] =>
  items.flatMap((item) => {
    const stacks = principals.getStackScope(actor, 'cluster:read', item.clusterId);
    if (stacks === null) return item;
    if (!isInStackScope(stacks, getLabels(item)[namespaceLabel])) return [];
    const services = item.services.filter(({ id }) => {
      const service = state.service(item.clusterId, id);
      return service != null && isInStacks(stacks, service);
    });
    return { ...item, services };
  });
