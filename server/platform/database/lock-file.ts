// Allows one process per database file, using a lock that the kernel releases however the process dies.
import { closeSync, constants, existsSync, openSync, realpathSync } from 'node:fs';
import { basename, dirname, join } from 'node:path';
import { getErrorMessage } from '../../../shared/error-message.ts';
import { DatabaseError } from './database-error.ts';
import { openSqlite } from './open-sqlite.ts';
import { getSqliteCode } from './sqlite-code.ts';

/** A lock that is held until `release` is called or the process exits. */
export type FileLock = { readonly path: string; release(): void };

/**
 * Locks a database file without waiting.
 * The lock is an exclusive SQLite transaction, never committed, on the empty file `<file>.lock`. SQLite
 * implements it as a POSIX lock, which ends with the process (kill -9 included) and also works between
 * containers on one host. It does not work between hosts on a network file system, where SQLite must not be
 * used anyway (https://www.sqlite.org/howtocorrupt.html, 2.1). The file is left behind on purpose, because
 * only the lock on it matters.
 *
 * @param file - the path of the database. A symbolic link to it takes the same lock.
 * @throws {DatabaseError} `DATABASE_IN_USE` if it is already locked; `DATABASE_UNUSABLE` if the folder is not
 * writable.
 */
export const lockFile = (file: string): FileLock => {
  const path = getLockPath(file);
  try {
    // Following a symbolic link would create a file at its target, and as root if a restore runs as root.
    const { O_APPEND, O_CREAT, O_NOFOLLOW, O_WRONLY } = constants;
    closeSync(openSync(path, O_APPEND | O_CREAT | O_NOFOLLOW | O_WRONLY, 0o600));
    const connection = openSqlite(path, { timeoutMs: 0 });
    try {
      connection.exec('BEGIN EXCLUSIVE');
    } catch (error) {
      connection.close();
      throw error;
    }
    return { path, release: () => connection.close() };
  } catch (cause) {
    throw getSqliteCode(cause) === 'SQLITE_BUSY' ? inUseError(file, path, cause) : unusableError(path, cause);
  }
};

const inUseError = (file: string, path: string, cause: unknown) =>
  new DatabaseError(
    'DATABASE_IN_USE',
    `Another Skep server uses the database ${file} (it holds ${path}). Stop that server, or give this one another ` +
      'file. The lock ends with its process: there is nothing to delete.',
    { cause },
  );

const unusableError = (path: string, cause: unknown) =>
  new DatabaseError(
    'DATABASE_UNUSABLE',
    `Cannot lock ${path}: ${getErrorMessage(cause)}. Check that its folder exists and is writable.`,
    { cause },
  );

const getLockPath = (file: string) =>
  existsSync(file) ? `${realpathSync(file)}.lock` : join(resolveParent(file), `${basename(file)}.lock`);

const resolveParent = (file: string) => {
  const parent = dirname(file);
  return existsSync(parent) ? realpathSync(parent) : parent;
};
