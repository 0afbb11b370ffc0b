// Looking up by name in a list would make a plan quadratic in the size of its stack.

/** Of two with the same name, the first counts. */
export const byName = <Item extends { name: string }>(items: readonly Item[]): ReadonlyMap<string, Item> =>
  new Map(items.toReversed().map((item) => [item.name, item]));
