// Polling helpers. Engines do not report when a desired state is reached, so operations poll for it.
import type { Clock } from '../../shared/clock.ts';
import { type Failure, ignoreFailure } from '../platform/failure.ts';
import type { Run } from './action.ts';

/**
 * Converts a caller's timeout in seconds to a deadline. Agents and engines get at least ten real seconds (see
 * `Clock.workTimeoutMs`).
 */
export const computeDeadline = (clock: Clock, from: Date, seconds: number): Date =>
  new Date(from.getTime() + clock.workTimeoutMs(seconds * 1_000));

type WaitOptions = { intervalMs?: number; pause?: () => Promise<void> } & (
  | { timeoutMs: number }
  | { deadline: Date }
);

/**
 * Polls until the result is not null. The first argument, usually a `Run`, provides the clock and the abort
 * signal.
 * @param limit a deadline, or a minimum timeout (see `Clock.workTimeoutMs`).
 * @param intervalMs the delay between polls, 100 by default.
 * @param pause replaces that delay. It must end when the signal is aborted.
 * @returns the result, or null on timeout.
 * @throws the signal's reason if it is aborted, and anything that `poll` throws.
 */
export const waitFor = async <T>(
  { clock, signal }: { clock: Clock; signal?: AbortSignal },
  poll: () => Promise<T | null>,
  { intervalMs = 100, pause = () => clock.delay(intervalMs, signal), ...limit }: WaitOptions,
): Promise<T | null> => {
  const remainingMs =
    'deadline' in limit
      ? limit.deadline.getTime() - clock.now().getTime()
      : clock.workTimeoutMs(limit.timeoutMs);
  const endMs = clock.monotonicMs() + remainingMs;
  for (;;) {
    signal?.throwIfAborted();
    const result = await poll();
    if (result !== null) return result;
    if (clock.monotonicMs() >= endMs) return null;
    await pause();
  }
};

/**
 * Waits until a read shows the desired state, and records when that read started.
 * @param read returns a falsy value or throws a Failure until the state is reached.
 */
export const waitUntilObserved = async <T>(
  run: Run,
  read: () => Promise<T | null | undefined | false | ''>,
  createTimeoutFailure: () => Failure,
  { timeoutMs = 30_000, intervalMs }: { timeoutMs?: number; intervalMs?: number } = {},
): Promise<T> => {
  let readStartedAt = run.clock.now();
  const observed = await waitFor(
    run,
    async () => {
      readStartedAt = run.clock.now();
      return (await read().catch(ignoreFailure)) || null;
    },
    { timeoutMs, intervalMs },
  );
  if (observed === null) throw createTimeoutFailure();
  run.setUnknown(false);
  run.observed(readStartedAt);
  return observed;
};
