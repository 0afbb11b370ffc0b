// Drift is the set of differences from a declaration. This file compares two observations of it.
import { isDeepStrictEqual } from 'node:util';
import type { Change } from '../../../platform/events/event.ts';
import type { Difference } from './fleet-plan.ts';

export type Drift = {
  differences: readonly Difference[] /** Null if there are no differences. */;
  since: Date | null;
};

/** Identifies the value that a difference is about. The key is stable across observations. */
const getSubject = ({ kind, name, path }: Difference): string =>
  [kind, name, path].filter((part) => part !== '').join(' ');

const indexBySubject = (differences: readonly Difference[]): Map<string, Difference> =>
  new Map(differences.map((difference) => [getSubject(difference), difference]));

/**
 * A machine that stops answering starts no drift, because an apply could not end it. It ends none either, so that a
 * reconnect does not raise a second alarm.
 */
export const selectDrift = (
  differences: readonly Difference[],
  before: readonly Difference[],
): Difference[] => {
  const beforeBySubject = indexBySubject(before);
  return differences.filter(
    (difference) => !difference.isSkipped || beforeBySubject.has(getSubject(difference)),
  );
};

/** Returns the differences that are missing from `baseline` or have other values there. */
export const findNewDifferences = (
  differences: readonly Difference[],
  baseline: readonly Difference[],
): Difference[] => {
  const baselineBySubject = indexBySubject(baseline);
  return differences.filter((difference) => {
    const other = baselineBySubject.get(getSubject(difference));
    return (
      !other ||
      !isDeepStrictEqual(other.actual, difference.actual) ||
      !isDeepStrictEqual(other.declared, difference.declared)
    );
  });
};

/**
 * Lists the changes between two observations. A new difference changes from the declared value, and a
 * resolved one changes back to it.
 */
export const diffDrift = (before: readonly Difference[], after: readonly Difference[]): Change[] => {
  const [beforeBySubject, afterBySubject] = [indexBySubject(before), indexBySubject(after)];
  const resolved = before.filter((difference) => !afterBySubject.has(getSubject(difference)));
  return [
    ...findNewDifferences(after, before).map((difference) => ({
      path: getSubject(difference),
      old: (beforeBySubject.get(getSubject(difference)) ?? { actual: difference.declared }).actual,
      new: difference.actual,
    })),
    ...resolved.map((difference) => ({
      path: getSubject(difference),
      old: difference.actual,
      new: difference.declared,
    })),
  ];
};
