// Formats a list of names for a message.

const maxSortedNames = 8;

/**
 * Returns a text such as `a, b and 3 more`.
 * @param count how many there are, if `names` has only the first ones.
 */
export const formatNames = (names: readonly string[], max = 10, count = names.length): string => {
  const named = names.slice(0, max);
  return `${named.join(', ')}${count > named.length ? ` and ${count - named.length} more` : ''}`;
};

/** Returns `a, b and 3 more`. The names are sorted, so that the text is stable. */
export const formatSortedNames = (names: Iterable<string>): string =>
  formatNames([...new Set(names)].sort(), maxSortedNames);

/** Returns the first `max` items, followed by an item such as `and 3 more` if there are others. */
export const abbreviateList = (items: readonly string[], max: number): string[] => [
  ...items.slice(0, max),
  ...(items.length > max ? [`and ${items.length - max} more`] : []),
];

/** Returns `a, b, c`: the names of all objects, however many there are. */
export const joinNames = (items: readonly { name: string }[]): string =>
  items.map(({ name }) => name).join(', ');
