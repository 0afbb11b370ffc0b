// Measures how many bytes the rows of a server's database gain, in all tables.
import { postgresLacks, type Query } from './database.ts';

/** Rows of these tables are added in this order. Skipping the earlier ones keeps a measurement fast. */
const orderColumns: Readonly<Record<string, string>> = {
  AuditRecord: 'seq',
  AuditTarget: 'seq',
  Event: 'seq',
  EventBlock: 'lastSeq',
  Operation: 'id',
};

const listColumns = (query: Query): Promise<{ tableName: string; columnName: string }[]> =>
  query(
    postgresLacks('sqlite_master')
      ? `SELECT table_name::text AS "tableName", column_name::text AS "columnName" FROM information_schema.columns WHERE table_schema = current_schema()`
      : `SELECT t.name AS "tableName", c.name AS "columnName" FROM sqlite_master t, pragma_table_info(t.name) c WHERE t.type = 'table'`,
  );

const formatSize = (column: string): string =>
  postgresLacks('BLOB')
    ? `COALESCE(octet_length("${column}"::text), 0)`
    : `COALESCE(length(CAST("${column}" AS BLOB)), 0)`;

/** @returns a function that runs `work` and returns its result, and the bytes that were added meanwhile. */
export const createGrowthMeter = async (query: Query) => {
  const columns = await listColumns(query);
  const tables = [...new Set(columns.map(({ tableName }) => tableName))];
  const ordered = tables.filter((table) => table in orderColumns);
  const lastRowsSql = `SELECT ${ordered
    .map((table) => `(SELECT MAX("${orderColumns[table]}") FROM "${table}") AS "${table}"`)
    .join(', ')}`;
  const sizeSql = `SELECT CAST(${tables
    .map((table) => {
      const sizes = columns
        .filter(({ tableName }) => tableName === table)
        .map(({ columnName }) => formatSize(columnName));
      const filter = table in orderColumns ? `WHERE "${orderColumns[table]}" > ?` : '';
      return `(SELECT COALESCE(SUM(${sizes.join(' + ')}), 0) FROM "${table}" ${filter})`;
    })
    .join(' + ')} AS INTEGER) AS bytes`;

  return async <Result>(work: () => Promise<Result>): Promise<{ result: Result; bytes: number }> => {
    const [lastRows] = await query(lastRowsSql);
    const floors = ordered.map((table) => lastRows?.[table] ?? 0);
    const readSize = async (): Promise<number> => Number((await query(sizeSql, ...floors))[0]?.bytes);
    const before = await readSize();
    const result = await work();
    return { result, bytes: (await readSize()) - before };
  };
};
