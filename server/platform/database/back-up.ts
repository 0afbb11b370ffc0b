// Backs up a database atomically: the copy is either complete and verified, or does not exist.
import { closeSync, openSync, renameSync, rmSync } from 'node:fs';
import { dirname } from 'node:path';
import { syncPath } from '../../../shared/sync-path.ts';
import { DatabaseError } from './database-error.ts';
import { openSqlite, type Sqlite } from './open-sqlite.ts';

/**
 * Deletes the stored unlock keys from a copy of the database and overwrites their bytes. A copy is kept for much
 * longer than such a key may be.
 *
 * @see https://www.sqlite.org/pragma.html#pragma_secure_delete
 */
export const eraseUnlockKeys = (file: string): void => {
  const db = openSqlite(file);
  try {
    // The copy from before a migration may not have the table yet.
    if (!db.prepare("SELECT 1 FROM sqlite_schema WHERE name = 'StoredUnlockKey'").get()) return;
    // A journal file would receive the deleted rows.
    db.pragma('journal_mode = MEMORY');
    db.pragma('secure_delete = ON');
    db.exec('DELETE FROM "StoredUnlockKey"');
  } finally {
    db.close();
  }
};

/**
 * Copies a database without its stored unlock keys, checks the copy, and only then renames it to `target`, replacing any older copy.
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
  eraseUnlockKeys(tempPath);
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
