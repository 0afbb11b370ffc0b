// Exponential backoff without jitter.

type RetryDelays = { firstMs: number; maxMs: number };

/** @param retries how many retries have been made so far. The delay doubles with each. */
export const computeRetryDelayMs = ({ firstMs, maxMs }: RetryDelays, retries: number): number =>
  Math.min(maxMs, firstMs * 2 ** retries);
