// Backs up a database atomically: the copy is either complete and verified, or does not exist.
import { closeSync, openSync, renameSync, rmSync } from 'node:fs';
import { dirname } from 'node:path';
import { syncPath } from '../../../shared/sync-path.ts';
import { DatabaseError } from './database-error.ts';
import { openSqlite, type Sqlite } from './open-sqlite.ts';

/**
 * Copies a database, checks the copy, and only then renames it to `target`, replacing any older copy.
 *
 * @throws {DatabaseError} `CORRUPT` if the copy fails SQLite's integrity check.
 * @see https://www.sqlite.org/lang_vacuum.html VACUUM INTO does not fsync its output, so this function does.
 */
export const backUpDatabase = (db: Sqlite, target: string): void => {
  const tempPath = `${target}.part`;
  rmSync(tempPath, { force: true });
  // Create the file first, so that it is private from its first byte. VACUUM INTO accepts an empty file.
  closeSync(openSync(tempPath, 'wx', 0o600));
  db.prepare('VACUUM INTO ?').run(tempPath);
  const copy = openSqlite(tempPath, { readonly: true });
  try {
    checkIntegrity(copy);
  } finally {
    copy.close();
  }
  syncPath(tempPath);
  renameSync(tempPath, target);
  syncPath(dirname(target));
};

/**
 * Reads the entire database and its indexes, and checks every foreign key.
 *
 * @throws {DatabaseError} `CORRUPT`, with the first problem that SQLite found.
 */
export const checkIntegrity = (db: Sqlite): void => {
  const result = db.pragma('integrity_check(1)');
  if (result !== 'ok')
    throw new DatabaseError('CORRUPT', `${db.name} is damaged: ${result}. Restore a backup.`);
  const [orphan] = db.prepare<{ table: string; parent: string }>('PRAGMA foreign_key_check').all();
  if (orphan) {
    throw new DatabaseError(
      'CORRUPT',
      `${db.name}: a row of ${orphan.table} points to a row that is not in ${orphan.parent}.`,
    );
  }
};
