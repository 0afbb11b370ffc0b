// The TOTP second factors of accounts (RFC 6238): stores their secrets, verifies codes and delays guessing.
import { Secret, TOTP } from 'otpauth';
import type { Clock } from '../../shared/clock.ts';
import { formatTime } from '../../shared/format-time.ts';
import { sh } from '../../shared/shell-quote.ts';
import { Failure } from '../platform/failure.ts';
import type { Seal } from '../platform/seal.ts';
import { type Account, type Accounts, noInvitation } from './accounts.ts';
import type { Principal } from './principals.ts';
import { rateLimited } from './rate-limits.ts';

export type SecondFactors = ReturnType<typeof createSecondFactors>;

type Attempts = { totpLastStep: number; totpFailures: number; totpFailedAt: Date | null };

/** The delay starts after this many wrong codes in a row, and doubles with each further one. */
const maxFailuresWithoutDelay = 5;
const firstDelayMs = 30_000;
/** This leaves 24 guesses a day, each against three of a million codes. */
const maxDelayMs = 3_600_000;

const noAttempts: Attempts = { totpLastStep: 0, totpFailures: 0, totpFailedAt: null };

export const toSealContext = (accountId: string): string => `second factor ${accountId}`;

/**
 * Returns the time step of a code, or null if the code is wrong. The steps before and after the current one count too.
 * @param secret in base32.
 */
export const findTimeStep = (secret: string, code: string, now: Date): number | null => {
  // Apps show the digits in two groups.
  const token = code.replace(/[\s-]/g, '');
  if (!/^\d{6}$/.test(token)) return null;
  const totp = new TOTP({ secret: Secret.fromBase32(secret) });
  const timestamp = now.getTime();
  // The result is the distance from the current step, so 0 means success.
  const delta = totp.validate({ token, timestamp, window: 1 });
  return delta === null ? null : totp.counter({ timestamp }) + delta;
};

const getRemainingDelayMs = ({ totpFailures, totpFailedAt }: Attempts, now: Date): number => {
  if (totpFailedAt === null || totpFailures < maxFailuresWithoutDelay) return 0;
  const delayMs = Math.min(firstDelayMs * 2 ** (totpFailures - maxFailuresWithoutDelay), maxDelayMs);
  return totpFailedAt.getTime() + delayMs - now.getTime();
};

const formatResetHint = (name: string): string =>
  `an admin can remove the second factor: ${sh`skep account remove-second-factor ${name}`}`;

/** Either clock can be wrong. */
export const formatWrongCodeHint = (now: Date): string =>
  `enter the current code, and compare the clock of your device with the server’s, which shows ${formatTime(now)}`;

export const secondFactorRequired = (consoleUrl: string): Failure =>
  new Failure(
    'SECOND_FACTOR_REQUIRED',
    'this server requires a second factor, and your account has none',
    `sign in at ${consoleUrl} to add one`,
  );

/** @param isRequired whether every account must have a second factor. */
export const createSecondFactors = ({
  accounts,
  isRequired,
  seal,
  clock,
}: {
  accounts: Accounts;
  isRequired: boolean;
  seal: Seal;
  clock: Clock;
}) => {
  // This is ahead of the stored rows, so that an attempt counts while its write is still waiting.
  const latestAttempts = new Map<string, Attempts>();
  const recordAttempt = (id: string, attempts: Attempts): Promise<void> => {
    latestAttempts.set(id, attempts);
    return accounts.update(id, attempts);
  };
  const replace = async (id: string, secret: string | null, totpLastStep: number): Promise<void> => {
    await accounts.update(id, {
      ...noAttempts,
      ...noInvitation,
      totpSecretSealed: secret && seal.encrypt(secret, toSealContext(id)),
      totpAddedAt: secret === null ? null : clock.now(),
      totpLastStep,
    });
    latestAttempts.delete(id);
  };
  return {
    isRequired,
    /** Whether the principal is an account that may do nothing but add its second factor. */
    isMissingFor: ({ kind, id }: Principal): boolean =>
      isRequired && kind === 'PERSON' && accounts.findRow(id)?.totpAddedAt === null,
    /** @param step that of the code which confirmed the secret. This code cannot be used again. */
    add: (id: string, secret: string, step: number): Promise<void> => replace(id, secret, step),
    remove: (id: string): Promise<void> => replace(id, null, 0),
    /**
     * Accepts a code once, and resolves when its use is stored. Call it only after the password was right. It does
     * nothing for an account without a second factor.
     * @throws Failure CODE_REQUIRED, CODE_INVALID, RATE_LIMITED
     */
    verify: async ({ id, name }: Account, code: string | null | undefined): Promise<void> => {
      const row = accounts.findRow(id);
      if (!row?.totpSecretSealed) return;
      if (!code?.trim())
        throw new Failure(
          'CODE_REQUIRED',
          'this account has a second factor',
          'also send the code from your authenticator app',
        );
      // Nothing is awaited until the attempt is counted, or concurrent requests would all pass the checks.
      const attempts = latestAttempts.get(id) ?? row;
      const now = clock.now();
      const delayMs = getRemainingDelayMs(attempts, now);
      if (delayMs > 0) throw rateLimited('too many wrong codes for this account', delayMs);
      const secret = seal.decrypt(row.totpSecretSealed, toSealContext(id));
      if (secret === null)
        throw new Failure(
          'CODE_INVALID',
          'the second factor was stored with another server key, so no code fits',
          formatResetHint(name),
        );
      const step = findTimeStep(secret, code, now);
      const { totpLastStep, totpFailures } = attempts;
      if (step !== null && step > totpLastStep)
        return recordAttempt(id, { ...noAttempts, totpLastStep: step });
      await recordAttempt(id, { totpLastStep, totpFailures: totpFailures + 1, totpFailedAt: now });
      throw step === null
        ? new Failure(
            'CODE_INVALID',
            'the code is wrong',
            `${formatWrongCodeHint(now)}. If the device is lost, ${formatResetHint(name)}`,
          )
        : new Failure('CODE_INVALID', 'the code was already used', 'wait for the next code');
    },
  };
};
