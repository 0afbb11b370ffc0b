// Reads a SQLite database without changing its folder. An ordinary read-only connection creates or rewrites the files
// `-wal` and `-shm`.
import { existsSync, realpathSync, statSync } from 'node:fs';
import { pathToFileURL } from 'node:url';
import { openSqlite, type Sqlite } from './open-sqlite.ts';

/**
 * A write-ahead log can be read only with its index, so SQLite has to create `-shm` if that file alone was removed.
 * @see https://www.sqlite.org/wal.html#read_only_databases
 */
const getUriParameters = (path: string): string => {
  const wal = statSync(`${path}-wal`, { throwIfNoEntry: false });
  if (wal && existsSync(`${path}-shm`)) return '?readonly_shm=1';
  return wal?.size ? '' : '?immutable=1';
};

/** @returns null if the file is missing or empty. */
export const inspectSqlite = <T>(file: string, read: (db: Sqlite) => T): T | null => {
  if (!statSync(file, { throwIfNoEntry: false })?.size) return null;
  const path = realpathSync(file);
  const db = openSqlite(`${pathToFileURL(path).href}${getUriParameters(path)}`, { readonly: true });
  try {
    return read({ ...db, name: file });
  } finally {
    db.close();
  }
};
