// Direct access to a server's database: the SQLite file, or PostgreSQL if the test run uses it.
import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import pg from 'pg';
import { prepareDatabaseEnv } from '../../lab/test-database.ts';
import { openSqlite, type Sqlite, type SqliteValue } from '../../server/platform/database/open-sqlite.ts';
import { numberPlaceholders, types } from '../../server/platform/database/postgres/statements.ts';
import { getSqliteCode } from '../../server/platform/database/sqlite-code.ts';
import { until } from './until.ts';

/**
 * A condition for `skipIf`.
 * @param _feature documents the SQLite feature that the test needs.
 */
export const postgresLacks = (_feature: string): boolean => process.env.SKEP_TEST_DATABASE === 'postgres';

const openServerSqlite = (dir: string): Sqlite => openSqlite(join(dir, 'data', 'skep.db'), { timeoutMs: 0 });

/** SQLite's own wait blocks the event loop, so a server in this process could not release its lock. */
const whenUnlocked = async <T>(statement: () => T): Promise<T> => {
  const result = await until(() => {
    try {
      return { value: statement() };
    } catch (error) {
      return getSqliteCode(error) === 'SQLITE_BUSY' ? null : { error };
    }
  }, 'the database is not locked');
  if ('error' in result) throw result.error;
  return result.value;
};

/** Returns a connection that holds the write lock of the server's SQLite file until it is closed. */
export const lockSqlite = async (dir: string): Promise<Sqlite> => {
  const db = openServerSqlite(dir);
  await whenUnlocked(() => db.exec('BEGIN IMMEDIATE'));
  return db;
};

/**
 * Drops the triggers and disables foreign keys.
 * @returns a function that restores the triggers.
 */
export const dropTriggers = (db: Sqlite): (() => void) => {
  const triggers = db
    .prepare<{ name: string; sql: string }>("SELECT name, sql FROM sqlite_master WHERE type = 'trigger'")
    .all();
  for (const { name } of triggers) db.exec(`DROP TRIGGER "${name}"`);
  db.pragma('foreign_keys = OFF');
  return () => {
    for (const { sql } of triggers) db.exec(sql);
  };
};

/**
 * Runs a statement that works in both databases: identifiers in double quotes, `?` for values. Timestamps are
 * returned as strings, integers as numbers.
 */
export type Query = <Row = Record<string, any>>(
  sql: string,
  ...values: readonly SqliteValue[]
) => Promise<Row[]>;

/**
 * @param dir the server's directory, as passed to `startServer`.
 * @param protect if false, disables the triggers and foreign keys that prevent changes to the audit log.
 */
export const withDatabase = async <T>(
  dir: string,
  work: (query: Query) => Promise<T>,
  { protect = true }: { protect?: boolean } = {},
): Promise<T> => {
  const { SKEP_DATABASE: url } = await prepareDatabaseEnv(dir);
  if (url !== undefined) {
    const client = new pg.Client({ connectionString: url });
    await client.connect();
    if (!protect) await client.query('SET session_replication_role = replica');
    const query: Query = async (sql, ...values) =>
      (await client.query({ text: numberPlaceholders(sql), values: [...values], ...(types && { types }) }))
        .rows as never;
    return work(query).finally(() => client.end());
  }
  const db = openServerSqlite(dir);
  const query: Query = (sql, ...values) => whenUnlocked(() => db.prepare<never>(sql).all(...values));
  if (protect) return work(query).finally(() => db.close());
  // This pragma has no effect inside a transaction.
  await query('PRAGMA foreign_keys = OFF');
  await query('BEGIN IMMEDIATE');
  const restoreTriggers = dropTriggers(db);
  return work(query).finally(() => {
    restoreTriggers();
    db.exec('COMMIT');
    db.close();
  });
};

/** Runs a single statement; see `Query`. */
export const queryDatabase = <Row = Record<string, any>>(
  dir: string,
  sql: string,
  ...values: readonly SqliteValue[]
): Promise<Row[]> => withDatabase(dir, (query) => query<Row>(sql, ...values));

/**
 * Prevents the server from writing audit records, by holding the lock of the SQLite file or by simulating a
 * full disk in PostgreSQL.
 * @returns a function that lifts the block.
 */
export const blockAuditWrites = async (dir: string): Promise<() => Promise<unknown>> => {
  if (postgresLacks('a lock that all writes wait for')) {
    await queryDatabase(
      dir,
      `CREATE FUNCTION "full"() RETURNS trigger LANGUAGE plpgsql AS $$
       BEGIN RAISE EXCEPTION 'no space left' USING ERRCODE = '53100'; END $$`,
    );
    await queryDatabase(
      dir,
      'CREATE TRIGGER "full" BEFORE INSERT ON "AuditRecord" FOR EACH ROW EXECUTE FUNCTION "full"()',
    );
    return () => queryDatabase(dir, 'DROP FUNCTION "full" CASCADE');
  }
  const db = await lockSqlite(dir);
  return async () => db.close();
};

/**
 * For tests that search the data directory: dumps PostgreSQL's rows into it.
 * @returns the name of the file that contains all rows.
 */
export const ensureRowsFile = async (dir: string): Promise<string> => {
  if (!postgresLacks('a file')) return 'skep.db';
  const [dump] = await queryDatabase(dir, "SELECT database_to_xml(true, false, '')::text AS rows");
  writeFileSync(join(dir, 'data', 'rows.xml'), dump?.rows);
  return 'rows.xml';
};
