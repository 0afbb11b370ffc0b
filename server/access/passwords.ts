// Hashes of passwords: scrypt, with a salt for each. https://cheatsheetseries.owasp.org/cheatsheets/Password_Storage_Cheat_Sheet.html
import { randomBytes, scrypt, timingSafeEqual } from 'node:crypto';
import { Failure } from '../platform/failure.ts';

export type Passwords = ReturnType<typeof createPasswords>;

/** 32 MB and about a tenth of a second. */
const cost = { N: 2 ** 15, r: 8, p: 3 };
const keyBytes = 32;
/** Beyond, a flood of sign-ins is refused: the others would wait for seconds. */
const maxWaiting = 20;

const derive = (password: string, salt: Buffer, { N, r, p }: typeof cost): Promise<Buffer> =>
  new Promise((resolve, reject) => {
    // The same letters can be typed as different code points.
    scrypt(password.normalize('NFKC'), salt, keyBytes, { N, r, p, maxmem: 256 * N * r }, (error, key) =>
      error ? reject(error) : resolve(key),
    );
  });

const written = (salt: Buffer, key: Buffer): string =>
  ['scrypt', cost.N, cost.r, cost.p, salt.toString('base64url'), key.toString('base64url')].join('$');

export const createPasswords = () => {
  let last: Promise<unknown> = Promise.resolve();
  let waiting = 0;
  /** One at a time: each needs memory, and a thread that files are read with. */
  const inTurn = async <T>(work: () => Promise<T>): Promise<T> => {
    if (waiting >= maxWaiting)
      throw new Failure('RATE_LIMITED', 'too many sign-ins at once', 'wait 5 seconds', {
        retryAfterSeconds: 5,
      });
    waiting += 1;
    const mine = last.then(work);
    last = mine.catch(() => undefined);
    try {
      return await mine;
    } finally {
      waiting -= 1;
    }
  };
  return {
    /** @returns the text to store, with the parameters and the salt. */
    hash: (password: string): Promise<string> =>
      inTurn(async () => {
        const salt = randomBytes(16);
        return written(salt, await derive(password, salt, cost));
      }),
    /** @param stored null: there is no such account. That takes as long, and is never right. */
    matches: (password: string, stored: string | null): Promise<boolean> =>
      inTurn(async () => {
        const [, N, r, p, salt = '', key = ''] = (
          stored ?? written(randomBytes(16), randomBytes(keyBytes))
        ).split('$');
        const of = { N: Number(N), r: Number(r), p: Number(p) };
        const derived = await derive(password, Buffer.from(salt, 'base64url'), of);
        return timingSafeEqual(derived, Buffer.from(key, 'base64url')) && stored !== null;
      }),
  };
};
