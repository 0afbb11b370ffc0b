// The error type of the database layer, with a code that callers can handle.

import { auditUnavailable, Failure } from '../failure.ts';

/**
 * - `DISK_FULL`, `LOCKED`, `IO`, `READ_ONLY`, `CORRUPT`: the database could not write, and nothing was
 * stored.
 *   The first three may be temporary, so the write can be retried.
 * - `WRITE_TIMEOUT`: the callback of a write took too long, and the write was rolled back.
 * - `NESTED_WRITE`: `write` was called inside the callback of a write, which would deadlock.
 * - `WRITE_CLOSED`: a query used `tx` after its write had ended, and was not run.
 * - `CLOSED`: the database was closed.
 * - `DATABASE_IN_USE`: another process (or another `createDatabase` in this one) holds the file.
 * - `DATABASE_UNUSABLE`: the database cannot be opened, or a PRAGMA does not take effect.
 * - `DATABASE_UNREACHABLE`: none of the configured PostgreSQL addresses accepts writes.
 * - `LEASE_LOST`: this server is no longer the active one among those that share a PostgreSQL.
 * - `TRIGGER_MISSING`: an append-only trigger is missing or differs from this version's.
 * - `MIGRATION_*`: see apply-migrations.ts.
 */
export type DatabaseErrorCode =
  | 'DISK_FULL'
  | 'LOCKED'
  | 'IO'
  | 'READ_ONLY'
  | 'CORRUPT'
  | 'WRITE_TIMEOUT'
  | 'NESTED_WRITE'
  | 'WRITE_CLOSED'
  | 'CLOSED'
  | 'DATABASE_IN_USE'
  | 'DATABASE_UNUSABLE'
  | 'DATABASE_UNREACHABLE'
  | 'LEASE_LOST'
  | 'TRIGGER_MISSING'
  | 'MIGRATION_FOLDER_INVALID'
  | 'MIGRATION_EDITED'
  | 'MIGRATION_MISSING'
  | 'MIGRATION_OUT_OF_ORDER'
  | 'MIGRATION_FAILED_BEFORE'
  | 'MIGRATION_FAILED'
  | 'MIGRATION_DATABASE_NEWER'
  | 'MIGRATION_DATABASE_FOREIGN';

/** Thrown by the database code in this folder. `message` explains what to do. */
export class DatabaseError extends Error {
  override readonly name = 'DatabaseError';
  readonly code: DatabaseErrorCode;

  constructor(code: DatabaseErrorCode, message: string, options?: ErrorOptions) {
    super(message, options);
    this.code = code;
  }
}

/**
 * A `catch` handler that turns a database error, such as a full disk or a lock, into AUDIT_UNAVAILABLE. Other
 * errors are rethrown unchanged.
 * @param subject see `auditUnavailable`.
 */
export const rethrowAsAuditUnavailable =
  (subject: string) =>
  (error: unknown): never => {
    throw error instanceof DatabaseError ? auditUnavailable(`${subject}: ${error.code}`, error) : error;
  };

const writeFaults: Partial<Record<DatabaseErrorCode, [message: string, hint: string]>> = {
  DISK_FULL: ['the disk of the server’s database is full', 'free some space, then try again'],
  LOCKED: ['another program has locked the server’s database', 'stop that program, then try again'],
  READ_ONLY: ['the server’s database is read-only', 'check its disk and its permissions, then try again'],
  IO: ['the server cannot read or write its database', 'check its disk or its connection, then try again'],
};

/** Returns the failure for a write that the database could not make, or null for any other error. */
export const toWriteFailure = (error: unknown): Failure | null => {
  const fault = error instanceof DatabaseError ? writeFaults[error.code] : undefined;
  return fault ? new Failure('DATABASE_UNAVAILABLE', ...fault) : null;
};

/**
 * Turns a failure of the database itself, not of the query, into a {@link DatabaseError}.
 *
 * @param code - the name of SQLite's (extended) result code, such as `SQLITE_BUSY_SNAPSHOT`, or PostgreSQL's
 * SQLSTATE.
 * @returns `undefined` for errors that the query caused, such as a constraint violation.
 * @see https://www.sqlite.org/rescode.html
 * @see https://www.postgresql.org/docs/15/errcodes-appendix.html
 */
export const toDatabaseError = (code: string, cause: unknown): DatabaseError | undefined => {
  const fault = FAULTS.find(([prefix]) => code.startsWith(prefix));
  return fault && new DatabaseError(fault[1], `${fault[2]} (${code})`, { cause });
};

const FAULTS = [
  [
    'SQLITE_FULL',
    'DISK_FULL',
    'The disk, or the file system, of the database is full. Free space; nothing was written',
  ],
  ['SQLITE_BUSY', 'LOCKED', 'Another program holds a lock on the database file. Nothing was written'],
  ['SQLITE_LOCKED', 'LOCKED', 'Another connection holds a lock on the database. Nothing was written'],
  [
    'SQLITE_READONLY',
    'READ_ONLY',
    'The database, or this connection to it, is read-only. Nothing was written',
  ],
  ['SQLITE_CANTOPEN', 'IO', 'The database file cannot be opened. Check that it exists and its permissions'],
  ['SQLITE_IOERR', 'IO', 'The operating system failed to read or write the database. Nothing was written'],
  ['SQLITE_NOMEM', 'IO', 'SQLite ran out of memory. Nothing was written'],
  ['SQLITE_CORRUPT', 'CORRUPT', 'The database file is damaged. Stop the server and restore a backup'],
  ['SQLITE_NOTADB', 'CORRUPT', 'The file is not an SQLite database. Check its path, or restore a backup'],
  ['53100', 'DISK_FULL', 'The disk of PostgreSQL is full. Free space; nothing was written'],
  ['25006', 'READ_ONLY', 'PostgreSQL takes no writes now: it is a copy, or its disk is nearly full'],
  ['53', 'IO', 'PostgreSQL has no resources left. Nothing was written'],
  ['57P', 'IO', 'PostgreSQL ended the connection. Nothing was written'],
  ['08', 'IO', 'The connection to PostgreSQL is lost'],
  ['XX', 'CORRUPT', 'PostgreSQL reports damaged data'],
  ['E', 'IO', 'The connection to PostgreSQL is lost'],
] as const;
