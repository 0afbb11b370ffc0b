// Formats a list of names for a message.

/**
 * Returns a text such as `a, b and 3 more`.
 * @param count how many there are, if `names` has only the first ones.
 */
export const formatNames = (names: readonly string[], max = 10, count = names.length): string => {
  const named = names.slice(0, max);
  return `${named.join(', ')}${count > named.length ? ` and ${count - named.length} more` : ''}`;
};
