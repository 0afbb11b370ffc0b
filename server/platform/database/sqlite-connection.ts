// Opens SQLite connections with the settings that durability depends on, and classifies their errors.
import { accessSync } from 'node:fs';
import { DatabaseError, toDatabaseError } from './database-error.ts';
import { openSqlite, type Sqlite } from './open-sqlite.ts';
import { getSqliteCode } from './sqlite-code.ts';

/** Waiting for a lock blocks the event loop, so this timeout is short and async code retries. */
const BUSY_TIMEOUT_MS = 50;

/** Each PRAGMA is set on every connection and then read back to verify its value. */
const PRAGMAS = [
  ['journal_mode', 'wal'],
  ['synchronous', 2], // FULL; NORMAL loses acknowledged commits on power loss
  ['foreign_keys', 1],
  ['trusted_schema', 0],
  ['cell_size_check', 1],
  ['journal_size_limit', 64 * 1024 * 1024],
  ['cache_size', -16_000], // KiB
  ['busy_timeout', BUSY_TIMEOUT_MS],
  ['temp_store', 2], // MEMORY; otherwise each write that changes 16 pages creates a temporary file for its rollback
] as const;

/**
 * Sets {@link PRAGMAS} on a connection, and closes it on failure.
 *
 * @throws {DatabaseError} `DATABASE_UNUSABLE` if one does not take effect, for example WAL on a file system
 * without shared memory; `LOCKED` or `CORRUPT` if SQLite reports that.
 */
export const setPragmas = (handle: Sqlite): void => {
  try {
    for (const [name, value] of PRAGMAS) {
      handle.pragma(`${name} = ${value}`);
      const actual = handle.pragma(name);
      if (actual !== value) {
        const message = `PRAGMA ${name} is ${actual} instead of ${value} on ${handle.name}. Is it on a local file system?`;
        throw new DatabaseError('DATABASE_UNUSABLE', message);
      }
    }
  } catch (error) {
    handle.close();
    throw toSqliteFault(error) ?? error;
  }
};

/**
 * Opens an existing file, with {@link PRAGMAS} set.
 *
 * @throws {DatabaseError} as {@link setPragmas}, and `IO` when the file cannot be opened.
 */
export const connect = (file: string, { readonly }: { readonly: boolean }): Sqlite => {
  let handle: Sqlite;
  try {
    // SQLite would create a missing file.
    accessSync(file);
    handle = openSqlite(file, { readonly, timeoutMs: BUSY_TIMEOUT_MS });
  } catch (error) {
    throw (
      toSqliteFault(error) ?? new DatabaseError('IO', `${file} cannot be opened: ${error}`, { cause: error })
    );
  }
  setPragmas(handle);
  return handle;
};

/**
 * Returns the SQLite fault behind an error of the driver or of Prisma's client, or `undefined` if there is
 * none.
 */
export const toSqliteFault = (error: unknown): DatabaseError | undefined =>
  toDatabaseError(getErrorCode(error), error);

const getErrorCode = (error: unknown): string => {
  const cause = error instanceof Error ? error.cause : undefined;
  // sqlite-queries.ts stores the code in `originalCode`.
  return typeof cause === 'object' && cause !== null && 'originalCode' in cause
    ? String(cause.originalCode)
    : getSqliteCode(error);
};
