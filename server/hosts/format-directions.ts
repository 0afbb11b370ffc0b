// Formats the directions between hosts for messages.

import { formatSortedNames } from '../../shared/format-names.ts';
import { groupBy } from '../../shared/group-by.ts';

const maxGroups = 4;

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
