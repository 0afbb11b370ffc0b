// Sorts in-memory lists by a key and breaks ties by id.

/** What a list is sorted by. */
export type Order<T> = { getKey: (item: T) => string | number; descending: boolean };

export const byName: Order<{ name: string }> = { getKey: ({ name }) => name, descending: false };

const compareKeys = (a: unknown, b: unknown): number => {
  if (typeof a === 'number' && typeof b === 'number') return a - b;
  const left = String(a);
  const right = String(b);
  return left < right ? -1 : left > right ? 1 : 0;
};

/** Compares two pairs of key and id. Ids ascend regardless of the direction. */
export const createComparator =
  (descending: boolean) =>
  (aKey: unknown, aId: unknown, bKey: unknown, bId: unknown): number =>
    aKey === bKey ? compareKeys(aId, bId) : (descending ? -1 : 1) * compareKeys(aKey, bKey);

/** Returns a sorted copy. This is fast if the items are mostly sorted already. */
export const sortedBy = <T extends { id: string }>(
  items: readonly T[],
  { getKey, descending }: Order<T>,
): readonly T[] => {
  const compare = createComparator(descending);
  return [...items].sort((a, b) => compare(getKey(a), a.id, getKey(b), b.id));
};
