// Resends a request that an overloaded server refused. The server executed nothing, so this is always safe.
import { getRetryDelayMs, sleep } from './backoff.ts';
import { SkepError } from './errors.ts';
import type { Send } from './request.ts';

export const createOverloadRetry =
  (send: Send, timeoutMs: number, onOverloaded: () => void): Send =>
  async (query, variables, signal) => {
    const deadline = Date.now() + timeoutMs;
    for (let attempt = 0; ; attempt += 1) {
      try {
        return await send(query, variables, signal);
      } catch (error) {
        if (!(error instanceof SkepError) || error.code !== 'OVERLOADED') throw error;
        const delayMs = (error.retryAfter ?? 0) * 1_000 + getRetryDelayMs(attempt);
        if (Date.now() + delayMs > deadline) throw error;
        if (attempt === 0) onOverloaded();
        await sleep(delayMs, signal);
        signal?.throwIfAborted();
      }
    }
  };
