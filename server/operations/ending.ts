// How an operation ends.
import { Failure, toFailureInfo } from '../platform/failure.ts';
import type { Operation } from './operation.ts';

export type Ending = Pick<Operation, 'state' | 'failure'>;

/** What the targets say together. */
export const endingOf = ({ targets }: Operation, cancelled: boolean): Ending => {
  const failed = targets.filter(({ state }) => state === 'FAILED' || state === 'UNKNOWN');
  const first = failed.find(({ failure }) => failure)?.failure ?? null;
  if (targets.some(({ state }) => state === 'UNKNOWN')) return { state: 'UNRESOLVED', failure: first };
  if (failed.length > 0 && failed.length < targets.length)
    return {
      state: 'FAILED',
      failure: {
        ...toFailureInfo(
          new Failure(
            'PARTIAL',
            `${failed.length} of ${targets.length} targets failed: ${first?.message ?? ''}`,
            first?.hint,
          ),
        ),
        retryable: failed.every(({ failure }) => failure?.retryable),
      },
    };
  if (failed.length > 0) return { state: 'FAILED', failure: first };
  if (cancelled && targets.some(({ state }) => state === 'SKIPPED' || state === 'PENDING'))
    return { state: 'CANCELLED', failure: null };
  return { state: 'SUCCEEDED', failure: null };
};
