// Writes outages and gaps in the background, and deletes them after the retention period.
import type { Database } from '../../platform/database/database.ts';
import type { ColumnValue, PreparedWrite } from '../../platform/database/prepared-sql.ts';
import type { ObservationGap, Outage } from './period.ts';

export type PeriodStore = ReturnType<typeof createPeriodStore>;

const tables = ['Outage', 'ObservationGap'] as const;
type Table = (typeof tables)[number];
type Row = { id: string } & Record<string, ColumnValue>;

/** 13 months, so that a month can be compared with the same month of the previous year. */
const retentionMs = 397 * 86_400_000;
/** Other writes wait for each batch. */
const batchSize = 200;

const upsert = (sql: PreparedWrite, table: Table, row: Row): void => {
  const columns = Object.keys(row).map((column) => `"${column}"`);
  const assignments = columns.map((column) => `${column} = excluded.${column}`);
  sql.run(
    `INSERT INTO "${table}" (${columns.join()}) VALUES (${columns.map(() => '?').join()}) ON CONFLICT ("id") DO UPDATE SET ${assignments.join()}`,
    Object.values(row),
  );
};

/** @param onSave is called when there is something to flush. */
export const createPeriodStore = ({ db, onSave }: { db: Database; onSave: () => void }) => {
  const unsaved = new Map<string, { table: Table; row: Row }>();
  const save = (table: Table, row: Row): void => {
    unsaved.set(row.id, { table, row });
    onSave();
  };
  return {
    saveOutage: (outage: Outage): void => save('Outage', outage),
    saveGap: (gap: ObservationGap): void => save('ObservationGap', gap),
    /** Rows that could not be written are retried by the next call. */
    flush: async (): Promise<void> => {
      while (unsaved.size > 0) {
        const batch = [...unsaved.values()].slice(0, batchSize);
        await db.write(async ({ $sql }) => {
          for (const { table, row } of batch) upsert($sql, table, row);
        });
        for (const entry of batch) if (unsaved.get(entry.row.id) === entry) unsaved.delete(entry.row.id);
      }
    },
    deleteExpired: async (now: Date, signal: AbortSignal): Promise<void> => {
      const values = [new Date(now.getTime() - retentionMs), batchSize];
      for (const table of tables) {
        const selectSql = `SELECT "id" FROM "${table}" WHERE "endedAt" < ? LIMIT ?`;
        while (!signal.aborted && (await db.sql.all(selectSql, values)).length > 0)
          await db.write(async ({ $sql }) =>
            $sql.run(`DELETE FROM "${table}" WHERE "id" IN (${selectSql})`, values),
          );
      }
    },
  };
};
