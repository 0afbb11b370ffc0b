// Compares the migration history of a database (Prisma's table _prisma_migrations) with the migrations
// folder.
import { randomUUID } from 'node:crypto';
import { DatabaseError } from './database-error.ts';
import type { Migration } from './migration-folder.ts';
import type { Sqlite } from './open-sqlite.ts';

/** A row of `_prisma_migrations` that was not rolled back. */
export type AppliedMigration = {
  readonly migration_name: string;
  readonly checksum: string;
  readonly finished_at: string | null;
  readonly logs: string | null;
};

/** This is Prisma's own definition, so that Prisma's tools can read the database. */
const CREATE_HISTORY = `CREATE TABLE IF NOT EXISTS "_prisma_migrations" (
    "id"                    TEXT PRIMARY KEY NOT NULL,
    "checksum"              TEXT NOT NULL,
    "finished_at"           DATETIME,
    "migration_name"        TEXT NOT NULL,
    "logs"                  TEXT,
    "rolled_back_at"        DATETIME,
    "started_at"            DATETIME NOT NULL DEFAULT current_timestamp,
    "applied_steps_count"   INTEGER UNSIGNED NOT NULL DEFAULT 0
)`;

/**
 * Returns the applied migrations sorted by name, or none for an empty database.
 *
 * @throws {DatabaseError} `MIGRATION_DATABASE_FOREIGN` if the database has tables but no history.
 */
export const readHistory = (db: Sqlite): readonly AppliedMigration[] => {
  const tables = db.prepare<{ name: string }>(`SELECT name FROM sqlite_schema WHERE type = 'table'`).all();
  if (tables.length === 0) return [];
  if (!tables.some(({ name }) => name === '_prisma_migrations')) {
    throw new DatabaseError(
      'MIGRATION_DATABASE_FOREIGN',
      `${db.name} has tables but no history of migrations: it is not a database of Skep. Give another path.`,
    );
  }
  return db.prepare<AppliedMigration>(SELECT_HISTORY).all();
};

/** Its rows are {@link AppliedMigration}. */
export const SELECT_HISTORY = `SELECT migration_name, checksum, finished_at, logs FROM _prisma_migrations
 WHERE rolled_back_at IS NULL ORDER BY migration_name`;

/**
 * Returns the migrations that remain to be applied. It rejects what `prisma migrate deploy` rejects, and also
 * a database that is newer than the program and a migration that sorts before an applied one.
 *
 * @throws {DatabaseError} with a `MIGRATION_*` code and the name of the offending migration.
 */
export const findPendingMigrations = (
  applied: readonly AppliedMigration[],
  available: readonly Migration[],
): readonly Migration[] => {
  const newestAvailable = available.at(-1)?.name ?? '';
  const newestApplied = applied.at(-1)?.migration_name ?? '';
  for (const { migration_name: name, checksum, finished_at, logs } of applied) {
    if (finished_at === null) throw failedBeforeError(name, logs);
    const local = available.find((migration) => migration.name === name);
    if (!local) throw name > newestAvailable ? databaseNewerError(name) : missingError(name);
    if (local.checksum !== checksum) throw editedError(name);
  }
  const pending = available.filter(
    ({ name }) => !applied.some(({ migration_name }) => migration_name === name),
  );
  const outOfOrderMigration = pending.find(({ name }) => name < newestApplied);
  if (outOfOrderMigration) throw outOfOrderError(outOfOrderMigration.name, newestApplied);
  return pending;
};

/** Writes a migration's row as Prisma does. Call it in the transaction that ran the migration. */
export const recordMigration = (db: Sqlite, { name, checksum }: Migration, startedAt: Date): void => {
  db.exec(CREATE_HISTORY);
  db.prepare(INSERT_HISTORY).run(...toHistoryRow({ name, checksum }, startedAt));
};

export const INSERT_HISTORY = `INSERT INTO _prisma_migrations (id, checksum, finished_at, migration_name, logs, rolled_back_at, started_at, applied_steps_count)
 VALUES (?, ?, ?, ?, NULL, NULL, ?, 1)`;

/** The values of {@link INSERT_HISTORY}. */
export const toHistoryRow = (
  { name, checksum }: Pick<Migration, 'name' | 'checksum'>,
  startedAt: Date,
): string[] => [randomUUID(), checksum, formatPrismaTime(new Date()), name, formatPrismaTime(startedAt)];

const formatPrismaTime = (time: Date) => time.toISOString().replace('Z', '+00:00');

const failedBeforeError = (name: string, logs: string | null) =>
  new DatabaseError(
    'MIGRATION_FAILED_BEFORE',
    `The migration ${name} failed in this database under another tool and may be half applied: ${logs ?? 'no message'}. ` +
      'Restore the backup from before it.',
  );

const databaseNewerError = (name: string) =>
  new DatabaseError(
    'MIGRATION_DATABASE_NEWER',
    `The database went through ${name}, which this version does not know yet. ` +
      'Start the newer version again, or restore the backup that it made before it migrated.',
  );

const missingError = (name: string) =>
  new DatabaseError(
    'MIGRATION_MISSING',
    `The database went through ${name}, which is missing from this version's migrations. Reinstall this version.`,
  );

const editedError = (name: string) =>
  new DatabaseError(
    'MIGRATION_EDITED',
    `The migration ${name} was changed after it was applied to this database. Put its text back; changes go into a new one.`,
  );

const outOfOrderError = (name: string, newest: string) =>
  new DatabaseError(
    'MIGRATION_OUT_OF_ORDER',
    `The migration ${name} was not applied, but ${newest}, which comes after it, was. Give it a later time stamp.`,
  );
