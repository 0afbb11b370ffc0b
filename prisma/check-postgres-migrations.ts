// Checks on a temporary PostgreSQL server that its migrations create the same tables as SQLite's.
import pg from 'pg';
import { type Postgres, startPostgres } from '../lab/postgres.ts';
import { readMigrations } from '../server/platform/database/migration-folder.ts';
import { draftPostgresMigration } from './draft-postgres-migration.ts';

/** One row for each column, index and constraint. */
const SELECT_DEFINITIONS = `
  SELECT concat_ws(' ', 'column', table_name || '.' || column_name, data_type, 'COLLATE ' || collation_name,
    CASE is_nullable WHEN 'NO' THEN 'NOT NULL' END, 'DEFAULT ' || column_default,
    'IDENTITY ' || identity_generation) AS definition
  FROM information_schema.columns WHERE table_schema = 'public'
  UNION SELECT indexdef FROM pg_indexes WHERE schemaname = 'public'
  UNION SELECT concat_ws(' ', 'constraint', conname, pg_get_constraintdef(oid)) FROM pg_constraint
  WHERE connamespace = 'public'::regnamespace AND contype <> 'n'
  ORDER BY 1`;

const readDefinitionsAfter = async (
  server: Postgres,
  database: string,
  scripts: readonly string[],
): Promise<string[]> => {
  const client = new pg.Client({ connectionString: await server.createDatabase(database) });
  await client.connect();
  try {
    for (const script of scripts) await client.query(script);
    const { rows } = await client.query<{ definition: string }>(SELECT_DEFINITIONS);
    return rows.map(({ definition }) => definition);
  } finally {
    await client.end();
  }
};

/**
 * @returns one line for each difference
 * @throws Error if PostgreSQL is not installed, or a migration has no file for it or fails
 */
export const checkPostgresMigrations = async (folder: string): Promise<string[]> => {
  const sqliteScripts = readMigrations(folder, 'sqlite').map(({ sql }) => sql);
  const postgresScripts = readMigrations(folder, 'postgres').map(({ sql }) => sql);
  const expectedScript = await draftPostgresMigration([], sqliteScripts);
  const server = await startPostgres();
  try {
    const expected = await readDefinitionsAfter(server, 'expected', [expectedScript]);
    const actual = await readDefinitionsAfter(server, 'actual', postgresScripts);
    return [
      ...expected.filter((line) => !actual.includes(line)).map((line) => `Missing in PostgreSQL: ${line}`),
      ...actual.filter((line) => !expected.includes(line)).map((line) => `Only in PostgreSQL: ${line}`),
    ];
  } finally {
    await server.stop();
  }
};
