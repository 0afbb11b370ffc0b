// Migrates a database file to the latest schema at server start. Either all pending migrations are applied or
// none.
import { closeSync, openSync } from 'node:fs';
import { dirname } from 'node:path';
import { createFolder } from '../../../shared/create-folder.ts';
import { getErrorMessage } from '../../../shared/error-message.ts';
import { failpoint } from '../failpoints.ts';
import { backUpDatabase, checkIntegrity } from './back-up.ts';
import { DatabaseError } from './database-error.ts';
import { lockFile } from './lock-file.ts';
import { type Migration, readMigrations } from './migration-folder.ts';
import { findPendingMigrations, readHistory, recordMigration } from './migration-history.ts';
import { openSqlite, type Sqlite } from './open-sqlite.ts';
import { setPragmas } from './sqlite-connection.ts';

export type ApplyMigrationsOptions = {
  /**
   * The path of the SQLite file. If the file or its folder is missing, it is created with owner-only
   * permissions.
   */
  readonly file: string;
  /** Path of the folder with `<UTC stamp>_<name>/migration.sql`. */
  readonly folder: string;
  /** Stops before the migration of this name, which gives the tables of an older version. */
  readonly before?: string | undefined;
  /** Called before it updates a database that holds data, which takes minutes for a large one. */
  readonly onUpdate?: (backup: string) => void;
};

/** The names of the applied migrations, and the path of the backup, which is null if none was needed. */
export type MigrationReport = { readonly applied: readonly string[]; readonly backup: string | null };

/**
 * Applies the pending migrations. A database that holds data is first copied to `<file>.before-<first
 * migration>`, and the copy is retained. The migrations and their rows in `_prisma_migrations` form one
 * transaction, which is checked for integrity and foreign keys before it commits. After a crash or a failed
 * migration, the previous version can therefore still start on the database, and the newest copy is the one
 * to downgrade to.
 * `prisma migrate deploy` is not used: it runs the statements of a migration one by one, keeps the first ones
 * when a later one fails, and needs an engine binary from the Internet.
 *
 * @throws {DatabaseError} `MIGRATION_*`, `DATABASE_IN_USE`, `DATABASE_UNUSABLE` or `CORRUPT`. The message
 * names the backup.
 */
export const applyMigrations = async ({
  file,
  folder,
  before,
  onUpdate = () => undefined,
}: ApplyMigrationsOptions): Promise<MigrationReport> => {
  const migrations = readMigrations(folder).filter(({ name }) => before === undefined || name < before);
  createFolder(dirname(file));
  const lock = lockFile(file);
  try {
    const db = openDatabase(file);
    try {
      return applyPending(db, migrations, onUpdate);
    } finally {
      db.close();
    }
  } finally {
    lock.release();
  }
};

const openDatabase = (file: string) => {
  closeSync(openSync(file, 'a', 0o600));
  const db = openSqlite(file);
  setPragmas(db);
  return db;
};

const applyPending = (
  db: Sqlite,
  migrations: readonly Migration[],
  onUpdate: (backup: string) => void,
): MigrationReport => {
  const history = readHistory(db);
  const pending = findPendingMigrations(history, migrations);
  const [first] = pending;
  if (!first) return { applied: [], backup: null };

  const backup = history.length > 0 ? `${db.name}.before-${first.name}` : null;
  if (backup) {
    onUpdate(backup);
    backUpDatabase(db, backup);
  }

  // Rebuilding a table drops and renames it, which must not cascade. This pragma cannot be set inside a
  // transaction.
  db.pragma('foreign_keys = OFF');
  let current = first;
  try {
    db.exec('BEGIN IMMEDIATE');
    for (current of pending) {
      failpoint('migration.before');
      applyMigration(db, current);
    }
    // The check reads the entire database, so it runs once for all migrations.
    checkIntegrity(db);
    failpoint('migration.beforeCommit');
    db.exec('COMMIT');
  } catch (cause) {
    throw migrationFailed(current, cause, backup);
  } finally {
    if (db.inTransaction) db.exec('ROLLBACK');
  }
  failpoint('migration.after');
  return { applied: pending.map(({ name }) => name), backup };
};

const applyMigration = (db: Sqlite, migration: Migration) => {
  const startedAt = new Date();
  db.exec(migration.sql);
  if (!db.inTransaction) throw new Error('a migration must not end its transaction');
  recordMigration(db, migration, startedAt);
};

const migrationFailed = ({ name }: Migration, cause: unknown, backup: string | null) =>
  new DatabaseError(
    'MIGRATION_FAILED',
    `The migration ${name} failed and was undone: ${getErrorMessage(cause)}. ` +
      'The database is as it was' +
      (backup ? `; a copy from before the first one is ${backup}.` : '.'),
    { cause },
  );
