// Ends a run at the first thing that must not happen.
import { isDeepStrictEqual } from 'node:util';

/** @throws Error if there is a violation. */
export const requireNone = (violations: readonly string[]): void => {
  if (violations.length > 0) throw new Error(violations.join('\n'));
};

/** Returns a violation for each expected property that has another value. */
export const compare = (name: string, actual: object | undefined, expected: object): string[] =>
  Object.entries(expected).flatMap(([key, value]) => {
    const found: unknown = Object(actual)[key];
    return isDeepStrictEqual(found, value)
      ? []
      : `${key} of ${name} is ${JSON.stringify(found)} instead of ${JSON.stringify(value)}`;
  });
