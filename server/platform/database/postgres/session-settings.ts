// Configures each session, overriding the settings of the role and the database, and inspects the PostgreSQL
// server.
import type { ClientBase } from 'pg';
import { isServerError } from './connection-errors.ts';

/**
 * Timeouts are disabled, because ending a COMMIT while it waits for the replica would leave a change that the
 * replica lacks. Settings that this PostgreSQL version does not know are skipped.
 */
const commonSettings = {
  DateStyle: 'ISO',
  client_min_messages: 'warning',
  statement_timeout: '0',
  lock_timeout: '0',
  transaction_timeout: '0',
  idle_in_transaction_session_timeout: '0',
  idle_session_timeout: '0',
};
/** Readers see one snapshot and cannot write. */
const readerSettings = {
  default_transaction_read_only: 'on',
  default_transaction_isolation: 'repeatable read',
};

const toSqlValues = (values: Readonly<Record<string, string>>): string =>
  Object.entries(values)
    .map(([name, value]) => `('${name}', '${value}')`)
    .join();

/** An acknowledged change must be on disk, on both the primary and the replica. */
const requireDurableCommitSql = `SELECT set_config('synchronous_commit', 'on', false)
  WHERE current_setting('synchronous_commit') NOT IN ('on', 'remote_apply')`;

export const buildSettingsSql = ({ isReader }: { isReader: boolean }): string =>
  `SELECT set_config(s.name, wanted.value, false) FROM pg_settings s
   JOIN (VALUES ${toSqlValues({ ...commonSettings, ...(isReader && readerSettings) })}) AS wanted (name, value) ON s.name = wanted.name;
   ${requireDurableCommitSql}`;

export type ServerInfo = {
  schema: string;
  isCopy: boolean;
  /** Why the server cannot use this PostgreSQL, or null if it can. */
  problem: string | null;
};

const serverInfoSql = `SELECT pg_is_in_recovery() AS "isCopy", pg_backend_pid() AS "pid", current_schema() AS "schema",
  current_setting('server_encoding') AS "encoding"`;

export const inspectServer = async (client: ClientBase): Promise<ServerInfo> => {
  const { rows } = await client.query<{
    isCopy: boolean;
    pid: number;
    schema: string | null;
    encoding: string;
  }>(serverInfoSql);
  const [{ isCopy, pid, schema, encoding }] = rows as [(typeof rows)[0]];
  const { processID } = client as unknown as { processID: number };
  const findProblem = (): string | null => {
    if (isCopy) return 'is a copy, which takes no writes';
    // The lease is a session lock, and a pooler shares sessions between clients.
    if (pid !== processID) return 'is a pooler such as PgBouncer; use the address of PostgreSQL itself';
    if (encoding !== 'UTF8')
      return `stores text as ${encoding}; create the database with ENCODING 'UTF8' TEMPLATE template0`;
    if (schema === null) return 'has no schema for this user; run: CREATE SCHEMA AUTHORIZATION CURRENT_USER';
    return null;
  };
  const info = { isCopy, schema: schema ?? '', problem: findProblem() };
  if (info.problem === null) await client.query(buildSettingsSql({ isReader: false }));
  return info;
};

/**
 * Each promotion starts a higher timeline. Returns null if PostgreSQL refuses to report it, as Amazon Aurora
 * does unless wal_level is logical.
 */
export const readTimeline = async (client: ClientBase): Promise<number | null> => {
  try {
    const { rows } = await client.query(
      'SELECT left(pg_walfile_name(pg_current_wal_lsn()), 8) AS "timeline"',
    );
    return Number.parseInt(rows[0].timeline, 16);
  } catch (error) {
    if (isServerError(error)) return null;
    throw error;
  }
};
