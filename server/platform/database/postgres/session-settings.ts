// What each session sets, whatever is set for the role or the database, and what it learns about its PostgreSQL.
import type { ClientBase } from 'pg';
import { isAnswer } from './answers.ts';

/**
 * A timeout that ends a COMMIT while it waits for the copy would leave a change that the copy lacks. Settings that this
 * version of PostgreSQL does not know are left out.
 */
const always = {
  DateStyle: 'ISO',
  client_min_messages: 'warning',
  statement_timeout: '0',
  lock_timeout: '0',
  transaction_timeout: '0',
  idle_in_transaction_session_timeout: '0',
  idle_session_timeout: '0',
};
/** Reads see one moment, and change nothing. */
const reading = { default_transaction_read_only: 'on', default_transaction_isolation: 'repeatable read' };

const literals = (values: Readonly<Record<string, string>>): string =>
  Object.entries(values)
    .map(([name, value]) => `('${name}', '${value}')`)
    .join();

/** A change that is confirmed must be on disk, here and on the copy. */
const durable = `SELECT set_config('synchronous_commit', 'on', false)
  WHERE current_setting('synchronous_commit') NOT IN ('on', 'remote_apply')`;

export const settings = ({ isReader }: { isReader: boolean }): string =>
  `SELECT set_config(s.name, wanted.value, false) FROM pg_settings s
   JOIN (VALUES ${literals({ ...always, ...(isReader && reading) })}) AS wanted (name, value) ON s.name = wanted.name;
   ${durable}`;

export type About = {
  schema: string;
  isCopy: boolean;
  /** Why the server cannot use it; null: it can. */
  problem: string | null;
};

const about = `SELECT pg_is_in_recovery() AS "isCopy", pg_backend_pid() AS "pid", current_schema() AS "schema",
  current_setting('server_encoding') AS "encoding"`;

export const lookAt = async (client: ClientBase): Promise<About> => {
  const { rows } = await client.query<{
    isCopy: boolean;
    pid: number;
    schema: string | null;
    encoding: string;
  }>(about);
  const [{ isCopy, pid, schema, encoding }] = rows as [(typeof rows)[0]];
  const { processID } = client as unknown as { processID: number };
  const problem = (): string | null => {
    if (isCopy) return 'is a copy, which takes no writes';
    // The lease is a lock of the session, and a pooler gives sessions to others.
    if (pid !== processID) return 'is a pooler such as PgBouncer; use the address of PostgreSQL itself';
    if (encoding !== 'UTF8')
      return `stores text as ${encoding}; create the database with ENCODING 'UTF8' TEMPLATE template0`;
    if (schema === null) return 'has no schema for this user; run: CREATE SCHEMA AUTHORIZATION CURRENT_USER';
    return null;
  };
  const found = { isCopy, schema: schema ?? '', problem: problem() };
  if (found.problem === null) await client.query(settings({ isReader: false }));
  return found;
};

/**
 * Each promotion begins a higher timeline. Null: PostgreSQL refuses to report it, as Amazon Aurora does unless wal_level is
 * logical.
 */
export const readTimeline = async (client: ClientBase): Promise<number | null> => {
  try {
    const { rows } = await client.query(
      'SELECT left(pg_walfile_name(pg_current_wal_lsn()), 8) AS "timeline"',
    );
    return Number.parseInt(rows[0].timeline, 16);
  } catch (error) {
    if (isAnswer(error)) return null;
    throw error;
  }
};
