// Resends a request that an overloaded server refused. The server executed nothing, so this is always safe.
import { sleep } from './backoff.ts';
import { SkepError } from './errors.ts';
import type { Send } from './request.ts';

/** Each attempt uploads the request again, so the delays grow, with jitter, to this multiple of the server's. */
const maxDelayFactor = 6;

export const createOverloadRetry =
  (send: Send, timeoutMs: number, onOverloaded: () => void): Send =>
  async (query, variables, signal) => {
    const deadline = Date.now() + timeoutMs;
    for (let attempt = 0; ; attempt += 1) {
      try {
        return await send(query, variables, signal);
      } catch (error) {
        if (!(error instanceof SkepError) || error.code !== 'OVERLOADED') throw error;
        const factor = 1 + Math.random() * (Math.min(maxDelayFactor, 2 ** attempt) - 1);
        const delayMs = (error.retryAfter ?? 1) * 1_000 * factor;
        if (Date.now() + delayMs > deadline) throw error;
        if (attempt === 0) onOverloaded();
        await sleep(delayMs, signal);
        signal?.throwIfAborted();
      }
    }
  };
