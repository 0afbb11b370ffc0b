// Retries a read-modify-write when another update came first.
import { setTimeout as delay } from 'node:timers/promises';
import { CommandFailure } from '../commands/failure.ts';

const maxAttempts = 8;
const backoffStepMs = 20;

/** @param write - reads, then writes; it is called again after OUT_OF_SEQUENCE, which changed nothing */
export async function retryOnConflict<T>(write: (attempts: number) => Promise<T>): Promise<T> {
  for (let attempts = 1; ; attempts++) {
    try {
      return await write(attempts);
    } catch (error) {
      const isStale =
        error instanceof CommandFailure && error.code === 'OUT_OF_SEQUENCE' && error.outcome === 'FAILED';
      if (!isStale || attempts === maxAttempts) throw error;
    }
    // Without jitter, writers that conflicted would conflict again.
    await delay(Math.random() * backoffStepMs * attempts);
  }
}
