// Reads whether a database has an installation, and which key it expects. It writes nothing, and works with the tables
// of every release.
import { join } from 'node:path';
import { parseJson } from '../../../../shared/json.ts';
import { parseRetiredKeys, type RetiredKey, retiredKeysSetting } from '../../../audit/signing-keys.ts';
import { DatabaseError } from '../../../platform/database/database-error.ts';
import { inspectSqlite } from '../../../platform/database/inspect-sqlite.ts';
import { serverKeySetting } from '../../../platform/database/metadata.ts';
import { readHistory } from '../../../platform/database/migration-history.ts';
import type { Sqlite } from '../../../platform/database/open-sqlite.ts';
import type { QueryFunction } from '../../../platform/database/postgres/connect.ts';
import { toSqliteFault } from '../../../platform/database/sqlite-connection.ts';
import { databaseFileName } from './data-folder.ts';
import { withPostgresSnapshot } from './from-postgres.ts';

/** The key of the setting that lists, as JSON, the public keys that were retired because they were lost. */
export const givenUpKeysSetting = 'givenUpKeys';

export type StoredState = {
  isPostgres: boolean;
  /** Whether a server has begun its first start on this database. */
  hasData: boolean;
  /** Whether that start has completed. Until then, nothing depends on the server's key. */
  isUsed: boolean;
  /** The server's public key, or null if none is recorded. */
  publicKey: string | null;
  /** Their signatures are not checked. */
  retiredKeys: readonly RetiredKey[];
  givenUpKeys: readonly string[];
};

type SettingRow = { key: string; value: string };

const selectSettingsSql = `SELECT "key", "value" FROM "Setting" WHERE "key" IN
  ('generation', 'publicKey', '${serverKeySetting}', '${retiredKeysSetting}', '${givenUpKeysSetting}')`;
const selectRecordSql = 'SELECT 1 FROM "AuditRecord" LIMIT 1';

const toStoredState = (
  rows: readonly SettingRow[],
  hasRecords: boolean,
  isPostgres: boolean,
): StoredState => {
  const settings = new Map(rows.map(({ key, value }) => [key, value]));
  const hasData = settings.has('generation');
  const givenUpKeys = parseJson(settings.get(givenUpKeysSetting) ?? '[]');
  return {
    isPostgres,
    hasData,
    isUsed: hasData && hasRecords,
    // Releases up to 0.6.0 kept `publicKey` current only on PostgreSQL.
    publicKey: settings.get(serverKeySetting) ?? (isPostgres ? settings.get('publicKey') : null) ?? null,
    retiredKeys: parseRetiredKeys(settings.get(retiredKeysSetting)),
    givenUpKeys: Array.isArray(givenUpKeys) ? givenUpKeys : [],
  };
};

/** A damaged audit log counts as used, so that it does not prevent a start. */
const hasAuditRecords = (db: Sqlite): boolean => {
  try {
    return db.prepare(selectRecordSql).get() !== undefined;
  } catch (error) {
    if (toSqliteFault(error)?.code === 'CORRUPT') return true;
    throw error;
  }
};

/** @throws DatabaseError if the file cannot be read, is damaged or belongs to another program. */
export const readSqliteState = (folder: string): StoredState => {
  const file = join(folder, databaseFileName);
  try {
    const state = inspectSqlite(file, (db) =>
      readHistory(db).length === 0
        ? null
        : toStoredState(db.prepare<SettingRow>(selectSettingsSql).all(), hasAuditRecords(db), false),
    );
    return state ?? toStoredState([], false, false);
  } catch (error) {
    const fault = toSqliteFault(error);
    throw fault ? new DatabaseError(fault.code, `${file}: ${fault.message}`, { cause: error }) : error;
  }
};

export const readPostgresState = async (query: QueryFunction): Promise<StoredState> => {
  const tables = await query(
    `SELECT 1 FROM pg_tables WHERE schemaname = current_schema() AND tablename IN ('Setting', 'AuditRecord')`,
  );
  if (tables.rows.length < 2) return toStoredState([], false, true);
  const { rows } = await query(selectSettingsSql);
  return toStoredState(rows, (await query(selectRecordSql)).rows.length > 0, true);
};

/** @param postgresUrl null for SQLite in the data folder. */
export const readStoredState = async (folder: string, postgresUrl: string | null): Promise<StoredState> =>
  postgresUrl === null
    ? readSqliteState(folder)
    : withPostgresSnapshot(postgresUrl, ({ query }) => readPostgresState(query));
