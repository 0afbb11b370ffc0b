// Random choices from lists that may be empty.
import type { Random } from '../../support/random.ts';

export const pick = <T>(random: Random, items: readonly T[]): T | undefined =>
  items.length === 0 ? undefined : random.pick(items);

/** Picks one of the preferred items at least half of the time, if there are any. */
export const pickPreferring = <T>(
  random: Random,
  items: readonly T[],
  isPreferred: (item: T) => boolean,
): T | undefined =>
  pick(random, random.next() < 0.5 && items.some(isPreferred) ? items.filter(isPreferred) : items);

export const pickLabels = (random: Random): Record<string, string> => ({
  [random.pick(['zone', 'disk'])]: random.pick(['a', 'b']),
});
