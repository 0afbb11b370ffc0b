// Hashes passwords with scrypt and a random salt.
// https://cheatsheetseries.owasp.org/cheatsheets/Password_Storage_Cheat_Sheet.html
import { randomBytes, scrypt, timingSafeEqual } from 'node:crypto';
import { Failure } from '../platform/failure.ts';

export type Passwords = ReturnType<typeof createPasswords>;

/** These parameters need 32 MB and about 100 ms. */
const cost = { N: 2 ** 15, r: 8, p: 3 };
const keyBytes = 32;
/** Further sign-ins are rejected, because a longer queue would make all of them wait for seconds. */
const maxWaiting = 20;

const derive = (password: string, salt: Buffer, { N, r, p }: typeof cost): Promise<Buffer> =>
  new Promise((resolve, reject) => {
    // The same letters can be typed as different code points.
    scrypt(password.normalize('NFKC'), salt, keyBytes, { N, r, p, maxmem: 256 * N * r }, (error, key) =>
      error ? reject(error) : resolve(key),
    );
  });

const formatHash = (salt: Buffer, key: Buffer): string =>
  ['scrypt', cost.N, cost.r, cost.p, salt.toString('base64url'), key.toString('base64url')].join('$');

export const createPasswords = () => {
  let last: Promise<unknown> = Promise.resolve();
  let waiting = 0;
  /** Hashes run one at a time, because each needs memory and a thread from the pool that also reads files. */
  const runExclusive = async <T>(work: () => Promise<T>): Promise<T> => {
    if (waiting >= maxWaiting)
      throw new Failure('RATE_LIMITED', 'too many sign-ins at once', 'wait 5 seconds', {
        retryAfterSeconds: 5,
      });
    waiting += 1;
    const result = last.then(work);
    last = result.catch(() => undefined);
    try {
      return await result;
    } finally {
      waiting -= 1;
    }
  };
  return {
    /** @returns the string to store, which includes the parameters and the salt. */
    hash: (password: string): Promise<string> =>
      runExclusive(async () => {
        const salt = randomBytes(16);
        return formatHash(salt, await derive(password, salt, cost));
      }),
    /**
     * @param stored null if the account does not exist. The check then takes just as long and always fails.
     */
    matches: (password: string, stored: string | null): Promise<boolean> =>
      runExclusive(async () => {
        const [, N, r, p, salt = '', key = ''] = (
          stored ?? formatHash(randomBytes(16), randomBytes(keyBytes))
        ).split('$');
        const parameters = { N: Number(N), r: Number(r), p: Number(p) };
        const derived = await derive(password, Buffer.from(salt, 'base64url'), parameters);
        return timingSafeEqual(derived, Buffer.from(key, 'base64url')) && stored !== null;
      }),
  };
};
