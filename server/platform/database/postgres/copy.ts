// Copies all rows between PostgreSQL and an SQLite file, both with the same tables.
import { AUDIT_TRIGGERS } from '../audit-triggers.ts';
import { openSqlite, type Sqlite, type SqliteValue } from '../open-sqlite.ts';
import { type QueryFunction, replaceNul } from './connect.ts';
import { alignSequences } from './migrations.ts';
import { types } from './statements.ts';

const batchSize = 200;

/**
 * Lists the tables in creation order, so that each row is copied after the rows that it references. With
 * SQLite, sealed files are not stored as rows.
 */
const listTables = (db: Sqlite): string[] =>
  db
    .prepare<string>(
      `SELECT name FROM sqlite_schema WHERE type = 'table' AND name NOT LIKE 'sqlite%'
       AND name NOT IN ('_prisma_migrations', 'SealedFile') ORDER BY rowid`,
    )
    .pluck()
    .all();

/**
 * @param query must run in a snapshot transaction.
 * @param file a migrated, empty database.
 */
export const copyToSqlite = async (query: QueryFunction, file: string): Promise<void> => {
  const db = openSqlite(file);
  try {
    db.exec('BEGIN');
    const tables = listTables(db);
    // The triggers require consecutive records from the first one, which may have been sealed and deleted.
    for (const { name } of AUDIT_TRIGGERS) db.exec(`DROP TRIGGER "${name}"`);
    for (const table of tables) {
      await query(`DECLARE "copied" CURSOR FOR SELECT * FROM "${table}"`);
      for (;;) {
        const { fields, rows } = await query({
          text: `FETCH ${batchSize} FROM "copied"`,
          rowMode: 'array',
          ...(types && { types }),
        });
        const names = fields.map(({ name }) => `"${name}"`);
        const insert = db.prepare(
          `INSERT INTO "${table}" (${names.join()}) VALUES (${names.map(() => '?').join()})`,
        );
        for (const row of rows as unknown as (SqliteValue | boolean)[][])
          insert.run(...row.map((value) => (typeof value === 'boolean' ? Number(value) : value)));
        if (rows.length < batchSize) break;
      }
      await query('CLOSE "copied"');
    }
    for (const { sql } of AUDIT_TRIGGERS) db.exec(sql);
    db.exec('COMMIT');
  } finally {
    db.close();
  }
};

/** @param query must run in a transaction on a migrated, empty database. */
export const copyFromSqlite = async (file: string, query: QueryFunction): Promise<void> => {
  const db = openSqlite(file, { readonly: true });
  try {
    for (const table of listTables(db)) {
      let rows: unknown[] = [];
      const flush = async (): Promise<void> => {
        if (rows.length === 0) return;
        await query({
          text: `INSERT INTO "${table}" SELECT * FROM json_populate_recordset(NULL::"${table}", $1)`,
          values: [JSON.stringify(rows, (_, value) => replaceNul(value))],
        });
        rows = [];
      };
      await query(`ALTER TABLE "${table}" DISABLE TRIGGER USER`);
      for (const row of db.prepare(`SELECT * FROM "${table}"`).iterate()) {
        rows.push(row);
        if (rows.length === batchSize) await flush();
      }
      await flush();
      await query(`ALTER TABLE "${table}" ENABLE TRIGGER USER`);
    }
    await alignSequences(query);
  } finally {
    db.close();
  }
};
