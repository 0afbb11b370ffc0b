// Drafts the next migration from the changes in schema.prisma, plus the triggers that would be missing
// afterwards.
import {
  compareTriggers,
  SELECT_TRIGGERS,
  type TriggerRow,
} from '../server/platform/database/audit-triggers.ts';
import { openSqlite } from '../server/platform/database/open-sqlite.ts';
import { diffSchema, type SchemaDifferenceOptions } from './schema-difference.ts';

/**
 * Drafts a migration. Prisma changes a column by rebuilding its table, which silently drops the table's
 * triggers. The draft is therefore applied to an in-memory database, and any missing `AUDIT_TRIGGERS` are
 * added to it.
 *
 * @returns `sql`, which is empty if there is nothing to do, and `droppedTriggers`, which the change itself
 * dropped.
 */
export const draftMigration = async (
  options: SchemaDifferenceOptions,
): Promise<{ sql: string; droppedTriggers: readonly string[] }> => {
  const difference = await diffSchema(options);
  const before = listTriggersAfter(options.migrations.map(({ sql }) => sql));
  // SQLite refuses to rename a table while a trigger on another table refers to a name that is temporarily
  // missing.
  const rebuilt = [...difference.matchAll(/RENAME TO ("\w+")/g)].map(([, table]) => table ?? '');
  const blockingTriggers = before.filter(({ sql }) => rebuilt.some((table) => sql?.includes(table)));
  const change = [...blockingTriggers.map(({ name }) => `DROP TRIGGER "${name}";\n`), difference].join('');
  const after = listTriggersAfter([...options.migrations.map(({ sql }) => sql), change]);
  const { missing, unexpected } = compareTriggers(after);
  const triggers = [
    ...unexpected.map((name) => `DROP TRIGGER "${name}";\n`),
    ...missing.map(({ name, sql }) => `DROP TRIGGER IF EXISTS "${name}";\n${sql};\n`),
  ];
  return {
    sql: [change, triggers.length > 0 ? `-- Triggers\n${triggers.join('\n')}` : '']
      .filter(Boolean)
      .join('\n'),
    droppedTriggers: before
      .map(({ name }) => name)
      .filter((name) => !after.some((trigger) => trigger.name === name)),
  };
};

const listTriggersAfter = (scripts: readonly string[]): TriggerRow[] => {
  const db = openSqlite(':memory:');
  for (const script of scripts) db.exec(script);
  return db.prepare<TriggerRow>(SELECT_TRIGGERS).all();
};
