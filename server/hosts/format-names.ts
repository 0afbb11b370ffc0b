// Formats lists of hosts or services, and the directions between hosts, for messages.
import { formatNames } from '../platform/format-names.ts';
import { groupBy } from '../platform/group-by.ts';

const maxNames = 8;
const maxGroups = 4;

/** Returns `a, b and 3 more`. The names are sorted, so that the text is stable. */
export const formatSortedNames = (names: Iterable<string>): string =>
  formatNames([...new Set(names)].sort(), maxNames);

/** Returns `from a, b to c, and from c to a, b`. */
export const formatDirections = (directions: readonly { from: string; to: string }[]): string => {
  const targets = [...groupBy(directions, ({ to }) => to)].map(([to, incoming]) => ({
    to,
    sources: incoming.map(({ from }) => from).sort(),
  }));
  const groups = [...groupBy(targets, ({ sources }) => JSON.stringify(sources)).values()]
    .map(
      (group) =>
        `from ${formatSortedNames(group[0]?.sources ?? [])} to ${formatSortedNames(group.map(({ to }) => to))}`,
    )
    .sort();
  return `${groups.slice(0, maxGroups).join(', and ')}${groups.length > maxGroups ? ', and in other directions' : ''}`;
};
