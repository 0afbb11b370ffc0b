// Defines the triggers that keep the audit log append-only, and checks them at startup.
import { DatabaseError } from './database-error.ts';

/** A trigger as SQLite stores it in `sqlite_schema`. `sql` has no trailing semicolon. */
export type Trigger = { readonly name: string; readonly table: string; readonly sql: string };

/**
 * Rejects the `event` on a row if `condition` holds, or always if it is null. postgres/triggers.ts translates
 * it for PostgreSQL.
 */
export type AuditTrigger = Trigger & {
  readonly event: 'INSERT' | 'UPDATE' | 'DELETE';
  readonly condition: string | null;
  readonly message: string;
};

/** A row of {@link SELECT_TRIGGERS}. */
export type TriggerRow = { readonly name: string; readonly tbl_name: string; readonly sql: string | null };

const defineTrigger = (
  name: string,
  table: string,
  event: 'INSERT' | 'UPDATE' | 'DELETE',
  condition: string | null,
  message: string,
): AuditTrigger => ({
  name,
  table,
  event,
  condition,
  message,
  sql: `CREATE TRIGGER "${name}" BEFORE ${event} ON "${table}"${condition === null ? '' : `\nWHEN ${condition}`}\nBEGIN\n  SELECT RAISE(ABORT, '${message}');\nEND`,
});

/**
 * The triggers that the migrations must produce (a test compares them). {@link checkTriggers} refuses to
 * start without them. After a change here, run `npm run migrate -- create NAME`, which writes the new SQL
 * into a migration.
 *
 * - A record's `seq` is the highest so far plus one. This also stops `INSERT OR REPLACE`, which deletes
 * without
 *   firing delete triggers (https://www.sqlite.org/lang_conflict.html).
 * - Its `previousHash` is the `hash` of the previous record. The first record may have any value.
 * - Nothing is ever updated. Only sealed records can be deleted, because they are stored in a file.
 * - A seal starts where the last one ended, matches the hashes at both ends, and excludes the newest record.
 */
export const AUDIT_TRIGGERS: readonly AuditTrigger[] = [
  defineTrigger(
    'AuditRecord_in_order',
    'AuditRecord',
    'INSERT',
    'NEW."seq" IS NOT (SELECT coalesce(max("seq"), 0) + 1 FROM "AuditRecord")',
    'AuditRecord: seq must follow the last record',
  ),
  defineTrigger(
    'AuditRecord_chained',
    'AuditRecord',
    'INSERT',
    'EXISTS (SELECT 1 FROM "AuditRecord")' +
      ' AND NEW."previousHash" IS NOT (SELECT "hash" FROM "AuditRecord" ORDER BY "seq" DESC LIMIT 1)',
    'AuditRecord: previousHash must be the hash of the last record',
  ),
  defineTrigger('AuditRecord_no_update', 'AuditRecord', 'UPDATE', null, 'AuditRecord is append-only'),
  defineTrigger(
    'AuditRecord_no_delete',
    'AuditRecord',
    'DELETE',
    'OLD."seq" > (SELECT coalesce(max("toSeq"), 0) FROM "AuditSeal")',
    'AuditRecord is append-only above the last seal',
  ),
  defineTrigger(
    'AuditTarget_no_replace',
    'AuditTarget',
    'INSERT',
    'EXISTS (SELECT 1 FROM "AuditTarget" WHERE "rowid" = NEW."rowid"' +
      ' OR ("seq" = NEW."seq" AND "kind" = NEW."kind" AND "targetId" = NEW."targetId"))',
    'AuditTarget is append-only',
  ),
  defineTrigger('AuditTarget_no_update', 'AuditTarget', 'UPDATE', null, 'AuditTarget is append-only'),
  defineTrigger(
    'AuditTarget_no_delete',
    'AuditTarget',
    'DELETE',
    'OLD."seq" > (SELECT coalesce(max("toSeq"), 0) FROM "AuditSeal")',
    'AuditTarget is append-only above the last seal',
  ),
  defineTrigger(
    'AuditSeal_in_order',
    'AuditSeal',
    'INSERT',
    'NEW."fromSeq" IS NOT (SELECT coalesce(max("toSeq"), 0) + 1 FROM "AuditSeal")' +
      ' OR NEW."count" IS NOT NEW."toSeq" - NEW."fromSeq" + 1 OR NEW."count" < 1',
    'AuditSeal: it must go on where the last seal ended',
  ),
  defineTrigger(
    'AuditSeal_of_history',
    'AuditSeal',
    'INSERT',
    'NEW."toSeq" >= (SELECT coalesce(max("seq"), 0) FROM "AuditRecord")' +
      ' OR NEW."lastHash" IS NOT (SELECT "hash" FROM "AuditRecord" WHERE "seq" = NEW."toSeq")' +
      ' OR NEW."firstPreviousHash" IS NOT (SELECT "previousHash" FROM "AuditRecord" WHERE "seq" = NEW."fromSeq")',
    'AuditSeal: it must be of the history, and leave the last record',
  ),
  defineTrigger('AuditSeal_no_update', 'AuditSeal', 'UPDATE', null, 'AuditSeal is append-only'),
  defineTrigger('AuditSeal_no_delete', 'AuditSeal', 'DELETE', null, 'AuditSeal is append-only'),
];

/**
 * Compares a database's triggers on the audit tables with {@link AUDIT_TRIGGERS}.
 *
 * @param found - all triggers; in SQLite, the rows of `sqlite_schema` with `type = 'trigger'`.
 * @returns the expected triggers that are missing or differ, and the names of unexpected ones.
 */
export const compareTriggers = (
  found: readonly TriggerRow[],
  expected: readonly Trigger[] = AUDIT_TRIGGERS,
) => ({
  missing: expected.filter(
    (trigger) => !found.some((row) => row.name === trigger.name && row.sql === trigger.sql),
  ),
  unexpected: found
    .filter((row) => expected.some(({ table }) => table === row.tbl_name))
    .map(({ name }) => name)
    .filter((name) => !expected.some((trigger) => trigger.name === name)),
});

/** The query whose rows {@link compareTriggers} takes. */
export const SELECT_TRIGGERS = `SELECT name, tbl_name, sql FROM sqlite_schema WHERE type = 'trigger'`;

/** The part of `Database` that {@link checkTriggers} needs. */
type TriggerSource = {
  readonly read: { $queryRawUnsafe<T>(query: string): Promise<T> };
};

/**
 * Rejects a database whose audit log could be modified. `createDatabase` calls it, so no server starts
 * without the check.
 *
 * @throws {DatabaseError} `TRIGGER_MISSING` if a trigger is missing, differs or is unexpected.
 */
export const checkTriggers = async (db: TriggerSource): Promise<void> =>
  assertTriggersIntact(compareTriggers(await db.read.$queryRawUnsafe<TriggerRow[]>(SELECT_TRIGGERS)));

/** @throws {DatabaseError} as {@link checkTriggers}. */
export const assertTriggersIntact = ({ missing, unexpected }: ReturnType<typeof compareTriggers>): void => {
  if (missing.length === 0 && unexpected.length === 0) return;
  const faults = [
    ...missing.map(({ name }) => `${name} is missing or differs`),
    ...unexpected.map((name) => `${name} is unknown`),
  ];
  throw new DatabaseError(
    'TRIGGER_MISSING',
    `The audit log is not protected: ${faults.join(', ')}. In a new file, run applyMigrations first. In an older one, ` +
      'someone changed the schema by hand: keep a copy to investigate, then restore a backup.',
  );
};
