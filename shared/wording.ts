// Formats counts, lists and enum values for sentences.

export const plural = (count: number, singular: string, pluralForm = `${singular}s`): string =>
  `${count} ${count === 1 ? singular : pluralForm}`;

/** Only for text that begins with a fixed word, because a name must keep its case. */
export const capitalize = (text: string): string => text.charAt(0).toUpperCase() + text.slice(1);

/** Capitalizes a sentence unless its first word is one of `names`, or has a character that only a name would have. */
export const capitalizeUnlessName = (text: string, names: readonly string[]): string => {
  const firstWord = /^[\w./-]*/.exec(text)?.[0] ?? '';
  return names.includes(firstWord) || /[^a-z]/.test(firstWord) ? text : capitalize(text);
};

/** Formats `RUNNING` as `running` and `NO_LEADER` as `no leader`. */
export const formatEnum = (value: string): string => value.toLowerCase().replaceAll('_', ' ');

/** Returns text such as `w-1, w-2 and w-3`. */
export const formatList = (items: readonly string[]): string => new Intl.ListFormat('en-GB').format(items);

/** Returns `w-1, w-2 and w-3`, or a count such as `12 nodes` if there are more than `max`. */
export const formatNamesOrCount = (items: readonly string[], noun: string, max = 3): string =>
  items.length > max ? plural(items.length, noun) : formatList(items);
