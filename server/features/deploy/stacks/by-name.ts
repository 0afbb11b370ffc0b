// Indexes items by name. Searching a list instead would make planning quadratic in the size of the stack.

/** If two items have the same name, the first one wins. */
export const indexByName = <Item extends { name: string }>(
  items: readonly Item[],
): ReadonlyMap<string, Item> => new Map(items.toReversed().map((item) => [item.name, item]));

export const indexObjectsByKind = <
  Objects extends Record<'networks' | 'secrets' | 'configs', readonly { name: string }[]>,
>(
  objects: Objects,
) => ({
  NETWORK: indexByName<Objects['networks'][number]>(objects.networks),
  SECRET: indexByName<Objects['secrets'][number]>(objects.secrets),
  CONFIG: indexByName<Objects['configs'][number]>(objects.configs),
});
