// Fixed-window rate limits, held in the memory of one process. They apply to wrong secrets, mutations and
// reveals.
import { isIPv6 } from 'node:net';
import { LRUCache } from 'lru-cache';
import { Failure } from '../platform/failure.ts';

export type RateLimit = {
  /** The maximum count per window. */
  max: number;
  /** The length of the window, which starts with the first hit. */
  seconds: number;
};

/**
 * Counts a hit.
 * @throws Failure RATE_LIMITED if it exceeds the limit.
 */
export type RateLimiter = (key: string) => Promise<void>;

export const rateLimited = (message: string, waitMs: number): Failure => {
  const seconds = Math.max(1, Math.ceil(waitMs / 1_000));
  return new Failure('RATE_LIMITED', message, `wait ${seconds} seconds`, { retryAfterSeconds: seconds });
};

/** Beyond this many keys, the least recently used one is evicted. */
export const maxTrackedKeys = 10_000;

const createWindowCounter = (seconds: number) => {
  // The first hit sets the end of the window, and later ones do not extend it.
  const counts = new LRUCache<string, number>({
    max: maxTrackedKeys,
    ttl: seconds * 1_000,
    noUpdateTTL: true,
  });
  const get = (key: string): number => counts.get(key) ?? 0;
  return {
    get,
    /** @returns the count in this window, including this hit. */
    add: (key: string): number => {
      const count = get(key) + 1;
      counts.set(key, count);
      return count;
    },
    remainingMs: (key: string): number => counts.getRemainingTTL(key),
  };
};

/** @param message the error message for an exceeded limit. */
export const createRateLimiter = ({ message, ...limit }: RateLimit & { message: string }): RateLimiter => {
  const counts = createWindowCounter(limit.seconds);
  return async (key) => {
    if (counts.add(key) > limit.max) throw rateLimited(message, counts.remainingMs(key));
  };
};

export type FailedAttemptLimiter = ReturnType<typeof createFailedAttemptLimiter>;

/**
 * Groups IPv6 addresses by /64, because a host has an entire /64, and unwraps IPv4-mapped addresses. A null
 * address is the Unix socket.
 */
export const toSourceKey = (address: string | null): string => {
  if (address === null) return 'local';
  if (!isIPv6(address)) return address;
  const mapped = /^::ffff:(\d+(?:\.\d+){3})$/i.exec(address)?.[1];
  if (mapped) return mapped;
  const [head = [], tail = []] = address.split('::').map((part) => part.split(':').filter(Boolean));
  const zeros = Array.from({ length: Math.max(0, 8 - head.length - tail.length) }, () => '0');
  return [...head, ...zeros, ...tail].slice(0, 4).join(':');
};

/**
 * Limits wrong secrets by source address. Secrets have 256 bits and are cheap to check, so the purpose is not
 * to prevent guessing but to keep attackers from flooding the log and the audit log.
 */
export const createFailedAttemptLimiter = ({
  max = 20,
  seconds = 60,
  message = 'too many wrong keys from this address',
}: Partial<RateLimit> & { message?: string } = {}) => {
  const counts = createWindowCounter(seconds);
  return {
    /**
     * Call this before an expensive check of a secret.
     * @throws Failure RATE_LIMITED after too many failures.
     */
    check: async (source: string | null): Promise<void> => {
      const key = toSourceKey(source);
      if (counts.get(key) >= max) throw rateLimited(message, counts.remainingMs(key));
    },
    /**
     * Counts a wrong secret.
     * @throws Failure RATE_LIMITED if it exceeds the limit. Report that error instead.
     */
    recordFailure: async (source: string | null): Promise<void> => {
      const key = toSourceKey(source);
      if (counts.add(key) > max) throw rateLimited(message, counts.remainingMs(key));
    },
  };
};
