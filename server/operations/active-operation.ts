// An unfinished operation that this process is running.
import { Failure } from '../platform/failure.ts';
import type { Cancellation, Operation } from './operation.ts';

export type ActiveOperation = {
  operation: Operation;
  /**
   * The last saved state, which is what callers see. A final state therefore becomes visible only after it is
   * recorded.
   */
  lastSaved: Operation;
  cancel: AbortController;
  /** Aborting this removes a queued operation from its queue. */
  queueAbort: AbortController;
  /** Resolves when the intent is durable. Rejects with OperationStoppedError if it could not be recorded. */
  recorded: Promise<void>;
  /**
   * Saves the current state and resolves after the attempt, even if it failed. With `now`, it does not wait
   * to batch further updates.
   */
  save: (now?: boolean) => Promise<void>;
  /** True while the outcome is being recorded, when it is too late to cancel. */
  isFinishing: boolean;
  /** Resolves when the outcome is recorded or the server stops. */
  ended: Promise<void>;
};

/** @param reason the explanation that the operation's targets report. */
export const cancelActiveOperation = async (
  { operation, cancel, queueAbort, save }: ActiveOperation,
  reason: string,
  cancellation?: Cancellation,
): Promise<void> => {
  if (cancellation && operation.state !== 'CANCELLING') operation.cancellation = cancellation;
  if (operation.state === 'QUEUED') queueAbort.abort(new Failure('CANCELLED', `${reason} before it began`));
  else {
    operation.state = 'CANCELLING';
    cancel.abort(reason);
    await save(true);
  }
};
