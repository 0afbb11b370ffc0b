// Applies the PostgreSQL migrations. The audit triggers are not part of them: triggers.ts creates those.

import { getErrorMessage } from '../../../../shared/error-message.ts';
import type { MigrationReport } from '../apply-migrations.ts';
import { DatabaseError } from '../database-error.ts';
import { type Migration, readMigrations } from '../migration-folder.ts';
import {
  type AppliedMigration,
  findPendingMigrations,
  INSERT_HISTORY,
  SELECT_HISTORY,
  toHistoryRow,
} from '../migration-history.ts';
import type { QueryFunction, Session } from './connect.ts';
import { numberPlaceholders } from './statements.ts';
import { checkTriggers, replaceTriggers } from './triggers.ts';

const CREATE_HISTORY = `CREATE TABLE IF NOT EXISTS "_prisma_migrations" (
    "id"                    TEXT COLLATE "C" PRIMARY KEY NOT NULL,
    "checksum"              TEXT COLLATE "C" NOT NULL,
    "finished_at"           TIMESTAMP(3),
    "migration_name"        TEXT COLLATE "C" NOT NULL,
    "logs"                  TEXT COLLATE "C",
    "rolled_back_at"        TIMESTAMP(3),
    "started_at"            TIMESTAMP(3) NOT NULL DEFAULT current_timestamp,
    "applied_steps_count"   BIGINT NOT NULL DEFAULT 0
)`;

/**
 * Earlier versions derived the migrations up to this one from SQLite's files, and recorded the checksums of those.
 * These migrations keep that checksum, so that each version can open a database that the other created.
 */
const lastWithSqliteChecksum = '20261224092407_unused_indexes';

const readPostgresMigrations = (folder: string): readonly Migration[] => {
  const sqliteChecksums = new Map(
    readMigrations(folder, 'sqlite')
      .filter(({ name }) => name <= lastWithSqliteChecksum)
      .map(({ name, checksum }) => [name, checksum]),
  );
  return readMigrations(folder, 'postgres').map((migration) => ({
    ...migration,
    checksum: sqliteChecksums.get(migration.name) ?? migration.checksum,
  }));
};

const readHistory = async ({ client, query }: Session): Promise<readonly AppliedMigration[]> => {
  const tables = await query('SELECT tablename AS name FROM pg_tables WHERE schemaname = current_schema()');
  if (tables.rows.length === 0) return [];
  if (tables.rows.some(({ name }) => name === '_prisma_migrations'))
    return (await query(SELECT_HISTORY)).rows;
  throw new DatabaseError(
    'MIGRATION_DATABASE_FOREIGN',
    `The PostgreSQL database ${client.database} has tables of another program. Create a database for Skep alone.`,
  );
};

/**
 * Advances each sequence past the highest existing value, because rows can be copied without their sequence.
 */
export const alignSequences = async (query: QueryFunction): Promise<void> => {
  const { rows } = await query(
    `SELECT table_name AS "table", column_name AS "column" FROM information_schema.columns
     WHERE table_schema = current_schema() AND is_identity = 'YES'`,
  );
  for (const { table, column } of rows)
    await query(
      `SELECT setval(numbers, last) FROM
       (SELECT pg_get_serial_sequence('"${table}"', '${column}') AS numbers, max("${column}") AS last FROM "${table}") AS found
       WHERE last > coalesce(pg_sequence_last_value(numbers::regclass), 0)`,
    );
};

export const findPendingPostgresMigrations = async (session: Session, folder: string) =>
  findPendingMigrations(await readHistory(session), readPostgresMigrations(folder));

/**
 * Applies the pending migrations in one transaction. It takes no backup, because the operator is responsible
 * for PostgreSQL backups.
 *
 * @throws {DatabaseError} `MIGRATION_*` or `TRIGGER_MISSING`.
 */
export const migratePostgres = async (session: Session, folder: string): Promise<MigrationReport> => {
  const pending = await findPendingPostgresMigrations(session, folder);
  const { query } = session;
  let name = '';
  try {
    await query('BEGIN');
    if (pending.length > 0) await query(CREATE_HISTORY);
    for (const migration of pending) {
      const startedAt = new Date();
      name = migration.name;
      await query(migration.sql);
      await query({ text: numberPlaceholders(INSERT_HISTORY), values: toHistoryRow(migration, startedAt) });
    }
    if (pending.length > 0) await replaceTriggers(query);
    await query('COMMIT');
  } catch (cause) {
    await query('ROLLBACK').catch(() => undefined);
    throw new DatabaseError(
      'MIGRATION_FAILED',
      `The migration ${name} failed and was undone: ${getErrorMessage(cause)}.`,
      { cause },
    );
  }
  await alignSequences(query);
  await checkTriggers(query);
  return { applied: pending.map((migration) => migration.name), backup: null };
};
