// Rewrites columns of all rows of a table within one transaction. It holds one row at a time, because rows can be large.
import type { Transaction } from '../../../platform/database/database.ts';

type Rows = {
  [Table in Exclude<
    keyof Transaction,
    symbol | `$${string}`
  > as Capitalize<Table>]: Transaction[Table] extends {
    findFirstOrThrow(): Promise<infer Row>;
  }
    ? Row
    : never;
};

export type TableRewrite<Context> = {
  table: string;
  /** The columns that it may change. */
  columns: readonly string[];
  run(tx: Transaction, context: Context): Promise<void>;
};

type Values = Record<string, string | number | null>;

const quote = (name: string): string => `"${name}"`;
const toAssignments = (columns: readonly string[]): string[] => columns.map((name) => `${quote(name)} = ?`);

/** Returns a function that defines the rewrite of one table. `keys` are the columns of its primary key. */
export const createTableRewriter =
  <Context>() =>
  <
    Table extends keyof Rows,
    Key extends keyof Rows[Table] & string,
    Column extends keyof Rows[Table] & string,
  >(
    table: Table,
    keys: readonly Key[],
    columns: readonly Column[],
    rewrite: (row: Pick<Rows[Table], Key | Column>, context: Context) => Pick<Rows[Table], Column>,
  ): TableRewrite<Context> => ({
    table,
    columns,
    run: async ({ $sql }, context) => {
      const where = `WHERE ${toAssignments(keys).join(' AND ')}`;
      const selectSql = `SELECT ${columns.map(quote).join()} FROM ${quote(table)} ${where}`;
      const updateSql = `UPDATE ${quote(table)} SET ${toAssignments(columns).join()} ${where}`;
      for (const key of await $sql.all<Values>(`SELECT ${keys.map(quote).join()} FROM ${quote(table)}`)) {
        const keyValues = keys.map((name) => key[name] ?? null);
        const [stored] = await $sql.all<Values>(selectSql, keyValues);
        const next = rewrite({ ...key, ...stored } as Pick<Rows[Table], Key | Column>, context) as Values;
        if (columns.some((name) => next[name] !== stored?.[name]))
          $sql.run(updateSql, [...columns.map((name) => next[name] ?? null), ...keyValues]);
      }
    },
  });
