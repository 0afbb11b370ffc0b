// Secrets that a browser presents once, such as that of a pending sign-in. They are held in memory, so a
// restart invalidates them.
import { hash, randomBytes } from 'node:crypto';
import { LRUCache } from 'lru-cache';

export type OneTimeSecrets<Value> = {
  /** @returns the secret with which the value can be taken. */
  store(value: Value): string;
  /**
   * Returns null if the secret is unknown, used or expired. It also does if `accepts` rejects the value,
   * which then remains available.
   */
  take(presented: string | null, accepts?: (value: Value) => boolean): Value | null;
  /** Like `take`, but the secret remains, for a caller that must recognize a second use. */
  peek(presented: string): Value | null;
};

/** Beyond this limit, the oldest secret is evicted. */
const maxSecrets = 10_000;

// Only digests are stored, so that a memory dump contains no usable secret.
const digest = (text: string): string => hash('sha256', text);

/** @param seconds the lifetime of each secret. By default, it lasts until it is evicted. */
export const createOneTimeSecrets = <Value extends object>(seconds = 0): OneTimeSecrets<Value> => {
  const values = new LRUCache<string, Value>({ max: maxSecrets, ttl: seconds * 1_000 });
  return {
    store: (value) => {
      const secret = `skep_signin_${randomBytes(32).toString('base64url')}`;
      values.set(digest(secret), value);
      return secret;
    },
    take: (presented, accepts = () => true) => {
      const key = digest(presented ?? '');
      const value = values.get(key);
      if (value === undefined || !accepts(value)) return null;
      values.delete(key);
      return value;
    },
    peek: (presented) => values.get(digest(presented)) ?? null,
  };
};
