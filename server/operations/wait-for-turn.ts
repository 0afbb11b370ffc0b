// Keeps a queued operation waiting for its locks, and for the state that its action needs.
import type { Clock } from '../../shared/clock.ts';
import { ignoreFailure } from '../platform/failure.ts';
import type { AnyAction } from './action.ts';
import type { ActiveOperation } from './active-operation.ts';
import type { Locks } from './locks.ts';

const waitReasonPollMs = 250;

/**
 * Acquires the operation's locks once its action has no reason to wait, or once `waitMs` has passed. It holds none
 * meanwhile, because the operation that ends the wait, such as a rollback, may need them.
 */
export const waitForTurn = async (
  { locks, clock }: { locks: Locks; clock: Clock },
  action: AnyAction,
  { operation, queueAbort: { signal }, save }: ActiveOperation,
  { waitMs, recovered, resumed }: { waitMs: number; recovered: boolean; resumed: boolean },
): Promise<() => void> => {
  const startMs = clock.monotonicMs();
  const acquire = () => locks.acquire(operation.locks, operation.id, waitMs, signal, startMs);
  if (!action.findWaitReason || resumed) return acquire();
  const mustWait = async (): Promise<boolean> => {
    if (signal.aborted || clock.monotonicMs() - startMs >= clock.workTimeoutMs(waitMs, waitMs)) return false;
    if (recovered && (await action.isReachable?.(operation.plan)) === false) return true;
    // Validation reports a read that fails.
    const reason = await action.findWaitReason?.(operation.plan, operation).catch(ignoreFailure);
    if (reason && operation.warnings.length === 0) {
      operation.warnings = [reason];
      void save();
    }
    return Boolean(reason);
  };
  // The reason is checked under the locks first, because their previous owner may have caused it.
  let release = await acquire();
  while (await mustWait()) {
    release();
    do await clock.delay(waitReasonPollMs, signal);
    while (await mustWait());
    release = await acquire();
  }
  return release;
};
