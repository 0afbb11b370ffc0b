// Ends a transfer whose engine has stopped reading or sending. The service is down meanwhile, so it must not wait forever.
import type { Clock } from '../../shared/clock.ts';
import { CommandFailure } from '../commands/failure.ts';

const stallTimeoutMs = 5 * 60_000;

/** @param ended - aborts when the transfer's channel ends */
export function createStallGuard(clock: Clock, ended: AbortSignal) {
  const stopped = new AbortController();
  const signal = AbortSignal.any([ended, stopped.signal]);
  const onStall = (): void =>
    stopped.abort(
      new CommandFailure('FAILED', 'ENGINE_TIMEOUT', 'the engine made no progress for 5 minutes'),
    );
  return {
    /** Aborts the engine's request. */
    signal,
    abort: (reason: unknown): void => stopped.abort(reason),
    /** Waits for a step of the engine, which must reject when `signal` aborts. */
    watch: async <T>(step: Promise<T>): Promise<T> => {
      const cancel = clock.after(clock.workTimeoutMs(stallTimeoutMs, 60_000), onStall);
      try {
        return await step;
      } catch (error) {
        throw stopped.signal.aborted ? stopped.signal.reason : error;
      } finally {
        cancel();
      }
    },
  };
}
