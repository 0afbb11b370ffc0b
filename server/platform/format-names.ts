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
