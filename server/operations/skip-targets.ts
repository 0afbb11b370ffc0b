// Marks targets as skipped after a cancellation or after another target failed.

import { toSingleLine } from '../../shared/printable.ts';
import type { Run } from './action.ts';
import type { Target } from './operation.ts';

export const skipTarget = (
  target: Target,
  message: string,
  code: 'CANCELLED' | 'NOT_BEGUN' = 'CANCELLED',
): void => {
  target.state = 'SKIPPED';
  target.failure = { code, message: toSingleLine(message), hint: null, retryable: false };
};

/**
 * Skips all targets that have not started, because they may depend on a failed one. Each message names the
 * failed target or the cancellation.
 * @param describeState describes the state that a skipped target remains in.
 */
export const skipPendingTargets = (
  { operation }: Pick<Run, 'operation'>,
  describeState?: (target: Target) => string,
): void => {
  const failed = operation.targets.find(({ state }) => state === 'FAILED' || state === 'UNKNOWN');
  for (const target of operation.targets) {
    if (target.state !== 'PENDING') continue;
    const reason = failed ? `did not begin, because ${failed.name} failed` : 'cancelled before it began';
    skipTarget(target, describeState ? `${reason}; ${describeState(target)}` : reason, failed && 'NOT_BEGUN');
  }
};
