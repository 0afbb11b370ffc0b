// Generates ids, join tokens, unlock keys and timestamps in swarmkit's formats.
import { randomBytes } from 'node:crypto';

const toBase36 = (bytes: Uint8Array, length: number): string =>
  BigInt(`0x${Buffer.from(bytes).toString('hex')}`)
    .toString(36)
    .padStart(length, '0');

/** Generates a random id of 25 base-36 digits (swarmkit identity/randomid.go). */
export const generateId = (): string => toBase36(randomBytes(16), 25);

/** Generates the secret part of a join token. */
export const generateTokenSecret = (): string => toBase36(randomBytes(16), 25);

/** @param caDigest - SHA-256 of the cluster's root certificate (swarmkit ca/config.go) */
export const formatJoinToken = (caDigest: Uint8Array, secret: string): string =>
  `SWMTKN-1-${toBase36(caDigest, 50)}-${secret}`;

/**
 * Returns the parts of a join token, or undefined if it is malformed. The lengths are those of swarmkit
 * ca/config.go.
 */
export const parseJoinToken = (token: string): { digest: string; secret: string } | undefined => {
  const [, digest, secret] = /^SWMTKN-1-([0-9a-z]{50})-([0-9a-z]{25})$/.exec(token) ?? [];
  return digest === undefined || secret === undefined ? undefined : { digest, secret };
};

/** Converts the middle part of a join token to the hexadecimal CA digest. */
export const toHexDigest = (digest: string): string => {
  let value = 0n;
  for (const digit of digest) value = value * 36n + BigInt(Number.parseInt(digit, 36));
  return value.toString(16).padStart(64, '0');
};

/** Generates an autolock key (swarmkit manager/encryption). */
export const generateUnlockKey = (): string =>
  `SWMKEY-1-${randomBytes(32).toString('base64').replace(/=+$/, '')}`;

/** Creates a clock that returns strictly increasing nanoseconds since 1970. */
export const createNanoClock = (nowMs: () => number): (() => bigint) => {
  let last = 0n;
  return () => {
    const now = BigInt(nowMs()) * 1_000_000n + (process.hrtime.bigint() % 1_000_000n);
    last = now > last ? now : last + 1n;
    return last;
  };
};

/** Formats a time as Go does (RFC 3339 with nine fractional digits). */
export const formatGoTime = (nano: bigint): string =>
  new Date(Number(nano / 1_000_000n))
    .toISOString()
    .replace(/\.\d+Z$/, `.${String(nano % 1_000_000_000n).padStart(9, '0')}Z`);
