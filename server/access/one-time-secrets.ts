// Secrets that a browser presents once, such as the one of a sign-in that has begun. In memory only: a restart ends them.
import { hash, randomBytes } from 'node:crypto';
import { LRUCache } from 'lru-cache';

export type OneTimeSecrets<Value> = {
  /** @returns the secret, by which the value is taken. */
  keep(value: Value): string;
  /** Null: unknown, used or expired, or `isRight` refuses the value, which can then still be taken. */
  take(presented: string | null, isRight?: (value: Value) => boolean): Value | null;
};

/** At a time: the oldest goes for the next. */
const maxKept = 10_000;

// By digest: a dump of the memory has none to present.
const digest = (text: string): string => hash('sha256', text);

/** @param seconds how long each can be taken. Default: as long as there is room. */
export const createOneTimeSecrets = <Value extends object>(seconds = 0): OneTimeSecrets<Value> => {
  const values = new LRUCache<string, Value>({ max: maxKept, ttl: seconds * 1_000 });
  return {
    keep: (value) => {
      const secret = `skep_signin_${randomBytes(32).toString('base64url')}`;
      values.set(digest(secret), value);
      return secret;
    },
    take: (presented, isRight = () => true) => {
      const key = digest(presented ?? '');
      const value = values.get(key);
      if (value === undefined || !isRight(value)) return null;
      values.delete(key);
      return value;
    },
  };
};
