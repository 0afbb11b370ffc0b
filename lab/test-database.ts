// Selects the database of a test server: SQLite, unless the run is configured for PostgreSQL
// (test/support/postgres-setup.ts).
import { createHash } from 'node:crypto';
import { existsSync } from 'node:fs';
import { join } from 'node:path';
import pg from 'pg';

/**
 * Returns the database setting for the server in `dir`, and creates the database on the first call. A folder
 * that already has a SQLite file, such as one from an earlier release, continues to use it.
 */
export const prepareDatabaseEnv = async (dir: string): Promise<{ SKEP_DATABASE?: string }> => {
  const server = process.env.SKEP_TEST_POSTGRES;
  if (server === undefined || existsSync(join(dir, 'data/skep.db'))) return {};
  const name = `skep_${createHash('sha256').update(dir).digest('hex').slice(0, 16)}`;
  const client = new pg.Client({ connectionString: `${server}/postgres` });
  await client.connect();
  const { rowCount } = await client.query('SELECT 1 FROM pg_database WHERE datname = $1', [name]);
  if (rowCount === 0) await client.query(`CREATE DATABASE "${name}"`);
  await client.end();
  return { SKEP_DATABASE: `${server}/${name}` };
};
