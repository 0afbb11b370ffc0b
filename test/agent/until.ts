// Waits for a synchronous condition in agent tests.
import { setTimeout as delay } from 'node:timers/promises';

/** Resolves with the first value that is not undefined, null or false. Rejects after `timeoutMs`. */
export async function until<T>(
  check: () => T | undefined | null | false,
  description: string,
  timeoutMs = 60_000,
): Promise<T> {
  const deadline = performance.now() + timeoutMs;
  for (;;) {
    const result = check();
    if (result !== undefined && result !== null && result !== false) return result;
    if (performance.now() > deadline) throw new Error(`not within ${timeoutMs} ms: ${description}`);
    await delay(5);
  }
}
