// Waits for a condition, so that tests never sleep.
import { setTimeout as delay } from 'node:timers/promises';

/** The pause starts short and grows with the wait, so that long waits do not keep a server busy. */
const nextPauseMs = (pausedMs: number): number => Math.min(150, Math.max(20, pausedMs / 10));

/** A busy machine, or a slow check, extends a timeout by this much at most. */
const maxExtensionMs = 60_000;

/**
 * Polls until the result is not null, undefined or false.
 * @param timeoutMs counts only the pauses between checks, so a busy machine gets as many checks as an idle
 * one.
 * @param minPauseMs is for a check that is expensive.
 * @throws Error with `description`, and the last error as its cause, on timeout.
 */
export const until = async <T>(
  check: () => Promise<T> | T,
  description: string,
  timeoutMs = 30_000,
  minPauseMs = 0,
): Promise<NonNullable<T>> => {
  const hardDeadline = performance.now() + timeoutMs + maxExtensionMs;
  let pausedMs = 0;
  for (;;) {
    let cause: unknown = null;
    try {
      const result = await check();
      if (result !== null && result !== undefined && (result as unknown) !== false) return result;
    } catch (error) {
      cause = error;
    }
    if (pausedMs >= timeoutMs || performance.now() > hardDeadline)
      throw new Error(`not within ${timeoutMs} ms: ${description}`, cause ? { cause } : {});
    const pauseMs = Math.max(minPauseMs, nextPauseMs(pausedMs));
    await delay(pauseMs);
    pausedMs += pauseMs;
  }
};
