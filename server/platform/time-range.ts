// Validates the time range of a filter.
import { Failure } from './failure.ts';

export type TimeRange = { since?: Date | null | undefined; until?: Date | null | undefined };

/**
 * An empty result would suggest that nothing happened in that time.
 * @throws Failure BAD_USER_INPUT
 */
export const assertTimeRange = ({ since, until }: TimeRange): void => {
  if (since && until && since > until)
    throw new Failure(
      'BAD_USER_INPUT',
      `the time range starts at ${since.toISOString()}, after its end at ${until.toISOString()}`,
      'swap the two times',
    );
};
