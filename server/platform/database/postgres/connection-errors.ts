// Distinguishes errors that PostgreSQL returns from lost or unresponsive connections.
import { setTimeout as delay } from 'node:timers/promises';
import { DatabaseError } from '../database-error.ts';

/** A connection to a dead machine stays open for minutes, so a timeout is needed. */
const responseTimeoutMs = 5_000;

/** @throws {DatabaseError} `DATABASE_UNREACHABLE` when it takes too long. */
export const withResponseTimeout = async <T>(work: Promise<T>): Promise<T> => {
  const controller = new AbortController();
  const timeout = delay(responseTimeoutMs, null, { signal: controller.signal }).then(() => {
    throw new DatabaseError('DATABASE_UNREACHABLE', 'PostgreSQL does not answer');
  });
  return Promise.race([work, timeout]).finally(() => {
    timeout.catch(() => undefined);
    controller.abort();
  });
};

const getErrorCode = (error: unknown): string =>
  error instanceof Error && 'code' in error ? String(error.code) : '';

/** The SQLSTATE classes for a closed connection and for a shutdown of PostgreSQL. */
const disconnectCodes = /^(08|57P)/;

/** Whether PostgreSQL returned the error on a connection that is still open. */
export const isServerError = (error: unknown): boolean => {
  const code = getErrorCode(error);
  return /^[0-9FHPX][0-9A-Z]{4}$/.test(code) && !disconnectCodes.test(code);
};

/** Whether the error or its cause indicates a lost connection. The driver has no code for that. */
export const isConnectionLoss = (error: unknown): boolean => {
  if (!(error instanceof Error)) return false;
  const code = getErrorCode(error);
  return (
    disconnectCodes.test(code) ||
    /^E[A-Z]{3,}$/.test(code) ||
    (code === '' && /connection|queryable/i.test(error.message)) ||
    isConnectionLoss(error.cause)
  );
};
