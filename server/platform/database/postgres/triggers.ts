// The triggers that protect the audit log in PostgreSQL. They have the same conditions as in SQLite, and also
// block TRUNCATE, which does not fire row triggers.
import {
  AUDIT_TRIGGERS,
  type AuditTrigger,
  assertTriggersIntact,
  compareTriggers,
  type Trigger,
} from '../audit-triggers.ts';
import type { QueryFunction } from './connect.ts';

/** `sql` is the body of the trigger's function, as PostgreSQL returns it. */
type PostgresTrigger = Trigger & { readonly on: string };

const toPostgresTrigger = ({ name, table, event, condition, message }: AuditTrigger): PostgresTrigger => {
  const rejectCondition = (condition ?? 'TRUE')
    .replaceAll(' IS NOT ', ' IS DISTINCT FROM ')
    .replace('"rowid" = NEW."rowid" OR ', '');
  return {
    name,
    table,
    on: `BEFORE ${event} ON "${table}" FOR EACH ROW`,
    sql: ` BEGIN IF ${rejectCondition} THEN RAISE EXCEPTION '${message}'; END IF; RETURN ${event === 'DELETE' ? 'OLD' : 'NEW'}; END `,
  };
};

const createTruncateTrigger = (table: string): PostgresTrigger => ({
  name: `${table}_no_truncate`,
  table,
  on: `BEFORE TRUNCATE ON "${table}" FOR EACH STATEMENT`,
  sql: ` BEGIN RAISE EXCEPTION '${table} is append-only'; END `,
});

const triggers: readonly PostgresTrigger[] = [
  ...AUDIT_TRIGGERS.map(toPostgresTrigger),
  ...new Set(AUDIT_TRIGGERS.map(({ table }) => table)),
].map((entry) => (typeof entry === 'string' ? createTruncateTrigger(entry) : entry));

/** Creates the triggers of this version, replacing existing ones. */
export const replaceTriggers = async (query: QueryFunction): Promise<void> => {
  for (const { name, table, on, sql } of triggers)
    await query(
      `CREATE OR REPLACE FUNCTION "${name}"() RETURNS trigger LANGUAGE plpgsql AS $$${sql}$$;
       DROP TRIGGER IF EXISTS "${name}" ON "${table}";
       CREATE TRIGGER "${name}" ${on} EXECUTE FUNCTION "${name}"();`,
    );
};

/** A disabled trigger counts as missing. */
const selectTriggersSql = `SELECT t.tgname AS name, c.relname AS tbl_name,
  CASE WHEN t.tgenabled IN ('O', 'A') THEN p.prosrc END AS sql
  FROM pg_trigger t JOIN pg_class c ON c.oid = t.tgrelid JOIN pg_proc p ON p.oid = t.tgfoid
  WHERE NOT t.tgisinternal AND c.relnamespace = current_schema()::regnamespace`;

/** @throws {DatabaseError} `TRIGGER_MISSING`. */
export const checkTriggers = async (query: QueryFunction): Promise<void> =>
  assertTriggersIntact(compareTriggers((await query(selectTriggersSql)).rows, triggers));
