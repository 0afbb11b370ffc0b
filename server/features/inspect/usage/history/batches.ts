// Splits the writes of the usage history into small transactions, so that other callers are served in between.
import type { Database, Transaction } from '../../../../platform/database/database.ts';
import type { ColumnValue } from '../../../../platform/database/prepared-sql.ts';
import { yieldToEventLoop } from '../../../../platform/time-slices.ts';

const itemsPerWrite = 10;
const rowsPerDelete = 100;

export const formatPlaceholders = (values: readonly unknown[]): string => values.map(() => '?').join();

export const writeInBatches = async <Item>(
  db: Database,
  items: readonly Item[],
  write: (tx: Transaction, batch: readonly Item[]) => Promise<void>,
  onStored: (item: Item) => void,
): Promise<void> => {
  for (let start = 0; start < items.length; start += itemsPerWrite) {
    const batch = items.slice(start, start + itemsPerWrite);
    await db.write((tx) => write(tx, batch));
    for (const item of batch) onStored(item);
    await yieldToEventLoop();
  }
};

/** `key` and `where` are SQL. Without matching rows, nothing is written. */
export const deleteInBatches = async (
  db: Database,
  { table, key, where, values }: { table: string; key: string; where: string; values: ColumnValue[] },
  signal?: AbortSignal,
): Promise<void> => {
  const select = `SELECT ${key} FROM "${table}" WHERE ${where}`;
  while (!signal?.aborted && (await db.sql.all(`${select} LIMIT 1`, values)).length > 0) {
    await db.write(async ({ $sql }) =>
      $sql.run(`DELETE FROM "${table}" WHERE (${key}) IN (${select} LIMIT ${rowsPerDelete})`, values),
    );
    await yieldToEventLoop();
  }
};
