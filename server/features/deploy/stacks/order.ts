// Orders stacks so that each comes after those that create the networks, secrets and configs that it declares as
// external.
import type { ExternalObject, Stack } from '../../../../stack-file/stack.ts';

export type ObjectName = Pick<ExternalObject, 'kind' | 'name'>;
export type StackDependencies = { creates: ObjectName[]; needs: ObjectName[] };

export const toObjectKey = ({ kind, name }: ObjectName): string => `${kind} ${name}`;

export const listDependencies = ({ networks, secrets, configs, external }: Stack): StackDependencies => ({
  creates: [
    ...networks.map(({ name }): ObjectName => ({ kind: 'NETWORK', name })),
    ...secrets.map(({ name }): ObjectName => ({ kind: 'SECRET', name })),
    ...configs.map(({ name }): ObjectName => ({ kind: 'CONFIG', name })),
  ],
  needs: external.map(({ kind, name }) => ({ kind, name })),
});

/**
 * Keeps the given order wherever nothing else requires one. In a circle, the stack that is listed first comes last,
 * and the stack that comes first must find its objects in the cluster.
 * @returns the stacks with `after`: the names of the earlier stacks whose objects each needs.
 */
export const orderStacks = <Item extends StackDependencies & { name: string }>(
  stacks: readonly Item[],
): (Item & { after: string[] })[] => {
  const creators = new Map(
    stacks
      .toReversed()
      .flatMap((stack) => stack.creates.map((object) => [toObjectKey(object), stack] as const)),
  );
  const visited = new Set<Item>();
  const ordered = new Map<Item, string[]>();
  const visit = (stack: Item): void => {
    if (visited.has(stack)) return;
    visited.add(stack);
    const owners = [...new Set(stack.needs.flatMap((object) => creators.get(toObjectKey(object)) ?? []))];
    for (const owner of owners) visit(owner);
    ordered.set(
      stack,
      owners.filter((owner) => ordered.has(owner)).map(({ name }) => name),
    );
  };
  for (const stack of stacks) visit(stack);
  return [...ordered].map(([stack, after]) => ({ ...stack, after }));
};
