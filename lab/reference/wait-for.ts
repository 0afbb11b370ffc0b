// Waits for a step of the reference swarm.
import { setTimeout as delay } from 'node:timers/promises';

const timeoutMs = 180_000;

/** Repeats `check` until it no longer throws, and returns its result. A timeout reports the last error. */
export async function waitFor<T>(description: string, check: () => Promise<T>): Promise<T> {
  const deadline = performance.now() + timeoutMs;
  for (;;) {
    try {
      return await check();
    } catch (cause) {
      if (performance.now() > deadline)
        throw new Error(`Timed out waiting for ${description}: ${cause}`, { cause });
    }
    await delay(500);
  }
}
