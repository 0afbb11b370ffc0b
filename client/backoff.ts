// Delays between retries.

const minDelayMs = 250;
const maxDelayMs = 10_000;

/** Exponential backoff with jitter, so that clients do not all reconnect at once after a server restart. */
export const getRetryDelayMs = (attempt: number): number =>
  Math.min(maxDelayMs, minDelayMs * 2 ** Math.min(attempt, 10)) * (0.5 + Math.random() / 2);

/** Resolves after the delay, or as soon as the signal aborts. */
export const sleep = (ms: number, signal?: AbortSignal | undefined): Promise<void> =>
  new Promise((resolve) => {
    const done = (): void => {
      clearTimeout(timer);
      signal?.removeEventListener('abort', done);
      resolve();
    };
    const timer = setTimeout(done, ms);
    signal?.addEventListener('abort', done);
    if (signal?.aborted) done();
  });
