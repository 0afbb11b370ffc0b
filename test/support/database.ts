// The database of a server, behind its back: SQLite's file, or PostgreSQL where the run asks for it.
import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import pg from 'pg';
import { databaseSettings } from '../../lab/test-database.ts';
import { openSqlite, type Sqlite, type SqliteValue } from '../../server/platform/database/open-sqlite.ts';
import { numberPlaceholders, types } from '../../server/platform/database/postgres/statements.ts';

/** For `skipIf`. @param _what the test needs of SQLite, as its reader is told */
export const postgresLacks = (_what: string): boolean => process.env.SKEP_TEST_DATABASE === 'postgres';

/** Takes the triggers and the foreign keys away. @returns puts the triggers back as they were. */
export const withoutTriggers = (db: Sqlite): (() => void) => {
  const triggers = db
    .prepare<{ name: string; sql: string }>("SELECT name, sql FROM sqlite_master WHERE type = 'trigger'")
    .all();
  for (const { name } of triggers) db.exec(`DROP TRIGGER "${name}"`);
  db.pragma('foreign_keys = OFF');
  return () => {
    for (const { sql } of triggers) db.exec(sql);
  };
};

/** Runs a statement that both understand: names in double quotes, `?` for a value. Times are text, integers numbers. */
export type Query = <Row = Record<string, any>>(
  sql: string,
  ...values: readonly SqliteValue[]
) => Promise<Row[]>;

/**
 * @param dir of the server, as `startServer` has it.
 * @param protect false: the history can be changed, which its triggers and foreign keys forbid.
 */
export const withDatabase = async <T>(
  dir: string,
  work: (query: Query) => Promise<T>,
  { protect = true }: { protect?: boolean } = {},
): Promise<T> => {
  const { SKEP_DATABASE: url } = await databaseSettings(dir);
  if (url !== undefined) {
    const client = new pg.Client({ connectionString: url });
    await client.connect();
    if (!protect) await client.query('SET session_replication_role = replica');
    const query: Query = async (sql, ...values) =>
      (await client.query({ text: numberPlaceholders(sql), values: [...values], ...(types && { types }) }))
        .rows as never;
    return work(query).finally(() => client.end());
  }
  const db = openSqlite(join(dir, 'data', 'skep.db'));
  const query: Query = async (sql, ...values) => db.prepare<never>(sql).all(...values);
  const putBack = protect ? () => undefined : withoutTriggers(db);
  return work(query).finally(() => {
    putBack();
    db.close();
  });
};

/** One statement; see `Query`. */
export const queryDatabase = <Row = Record<string, any>>(
  dir: string,
  sql: string,
  ...values: readonly SqliteValue[]
): Promise<Row[]> => withDatabase(dir, (query) => query<Row>(sql, ...values));

/**
 * Keeps the server from recording anything: another program holds the lock of SQLite's file, or PostgreSQL's disk is full.
 * @returns ends it.
 */
export const refuseRecords = async (dir: string): Promise<() => Promise<unknown>> => {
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
  const db = openSqlite(join(dir, 'data', 'skep.db'));
  db.exec('BEGIN IMMEDIATE');
  return async () => {
    db.exec('ROLLBACK');
    db.close();
  };
};

/** For tests that search files: PostgreSQL's rows are written beside them. @returns the name of the file that has all rows. */
export const fileOfRows = async (dir: string): Promise<string> => {
  if (!postgresLacks('a file')) return 'skep.db';
  const [dump] = await queryDatabase(dir, "SELECT database_to_xml(true, false, '')::text AS rows");
  writeFileSync(join(dir, 'data', 'rows.xml'), dump?.rows);
  return 'rows.xml';
};
