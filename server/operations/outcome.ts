// Determines the final state of an operation.
import { Failure, type FailureInfo, toFailureInfo } from '../platform/failure.ts';
import type { FindingDetails } from '../platform/finding.ts';
import type { Operation, Target } from './operation.ts';

export type OperationOutcome = Pick<Operation, 'state' | 'failure'>;

const getCause = (failure: FailureInfo | null): string | undefined => failure?.title ?? failure?.message;

/** The first cause is the title. A target with the same cause does not repeat it. */
const describePartialFailure = (failed: readonly Target[], first: FailureInfo | null): FindingDetails => {
  const title = getCause(first);
  return {
    ...(title !== undefined && { title }),
    subjects: failed.map(({ kind, id, name, failure }) => {
      const cause = getCause(failure);
      return {
        kind,
        id,
        name,
        ...(failure && { code: failure.code }),
        ...(cause !== undefined && cause !== title && { detail: `failed: ${cause}` }),
      };
    }),
    nextSteps: first?.nextSteps ?? [],
    isMultiline: first?.isMultiline,
  };
};

/** Combines the states of the targets into the outcome of the operation. */
export const computeOutcome = ({ targets }: Operation, cancelled: boolean): OperationOutcome => {
  const failed = targets.filter(({ state }) => state === 'FAILED' || state === 'UNKNOWN');
  const firstFailure = failed.find(({ failure }) => failure)?.failure ?? null;
  if (targets.some(({ state }) => state === 'UNKNOWN')) return { state: 'UNRESOLVED', failure: firstFailure };
  if (failed.length > 0 && failed.length < targets.length)
    return {
      state: 'FAILED',
      failure: {
        ...toFailureInfo(
          new Failure(
            'PARTIAL',
            `${failed.length} of ${targets.length} targets failed: ${firstFailure?.message ?? ''}`,
            firstFailure?.hint,
            describePartialFailure(failed, firstFailure),
          ),
        ),
        retryable: failed.every(({ failure }) => failure?.retryable),
        ...(firstFailure?.task && { task: firstFailure.task }),
      },
    };
  if (failed.length > 0) return { state: 'FAILED', failure: firstFailure };
  if (cancelled && targets.some(({ state }) => state === 'SKIPPED' || state === 'PENDING'))
    return { state: 'CANCELLED', failure: null };
  return { state: 'SUCCEEDED', failure: null };
};
