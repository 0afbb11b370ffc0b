// Prepared statements for rows that are read or written so often that Prisma would cost more than the database does.
import { assertWriteOpen, type QueryGuard } from './write-scope.ts';

export type ColumnValue = string | number | boolean | Date | null;

/** Runs SQL that both SQLite and PostgreSQL understand. Each `?` is a placeholder for a value. */
export type Statements = {
  all(text: string, values: readonly ColumnValue[]): Promise<unknown[]>;
  /**
   * Does not wait for the result. A failure may surface only at the end of the write, which is then rolled
   * back.
   */
  run(text: string, values: readonly ColumnValue[]): void;
  /** Runs an INSERT of one row, and returns its auto-incremented `seq`. */
  insertNext(text: string, values: readonly ColumnValue[]): Promise<number>;
};

/** Table and column names are those of the Prisma schema. */
export type PreparedRead = {
  /** Returns all rows at once, so use LIMIT. Integers are returned as numbers and times as strings. */
  all<Row>(text: string, values?: readonly ColumnValue[]): Promise<Row[]>;
};

/**
 * Prepared statements within a write.
 * @throws DatabaseError WRITE_CLOSED if the write has ended, or the database's own errors.
 */
export type PreparedWrite = PreparedRead & {
  insert(table: string, row: Readonly<Record<string, ColumnValue>>): void;
  /**
   * Inserts a row with an auto-incremented `seq`.
   * @returns its `seq`.
   */
  insertNext(table: string, row: Readonly<Record<string, ColumnValue>>): Promise<number>;
  /**
   * Updates these columns of the row with this `id`, if it exists.
   * @param before the stored row. Unchanged columns are skipped, so their indexes are not rewritten.
   */
  update(
    table: string,
    id: string,
    columns: Readonly<Record<string, ColumnValue>>,
    before?: Readonly<Record<string, ColumnValue>>,
  ): void;
  /** Any other statement. */
  run(text: string, values: readonly ColumnValue[]): void;
};

const quoteIdentifier = (name: string): string => `"${name}"`;

const buildInsert = (table: string, row: Readonly<Record<string, ColumnValue>>): string => {
  const columns = Object.keys(row);
  return `INSERT INTO ${quoteIdentifier(table)} (${columns.map(quoteIdentifier).join()}) VALUES (${columns.map(() => '?').join()})`;
};

const isSameValue = (a: ColumnValue, b: ColumnValue | undefined): boolean =>
  a instanceof Date && b instanceof Date ? a.getTime() === b.getTime() : a === b;

/**
 * @param guard determines whether queries may run now, and receives their failures. By default they always
 * may.
 */
export const createPreparedSql = (
  statements: Statements,
  guard: QueryGuard = { isOpen: () => true, failed: () => {} },
): PreparedWrite => {
  const reportAndThrow = (error: unknown): never => {
    guard.failed(error);
    throw error;
  };
  const run = (text: string, values: readonly ColumnValue[]): void => {
    assertWriteOpen(guard);
    try {
      statements.run(text, values);
    } catch (error) {
      reportAndThrow(error);
    }
  };
  const all = async <Row>(text: string, values: readonly ColumnValue[] = []): Promise<Row[]> => {
    assertWriteOpen(guard);
    return (await statements.all(text, values).catch(reportAndThrow)) as Row[];
  };
  return {
    all,
    run,
    insert: (table, row) => run(buildInsert(table, row), Object.values(row)),
    insertNext: async (table, row) => {
      assertWriteOpen(guard);
      return statements.insertNext(buildInsert(table, row), Object.values(row)).catch(reportAndThrow);
    },
    update: (table, id, columns, before = {}) => {
      const changed = Object.entries(columns).filter(
        ([column, value]) => !isSameValue(value, before[column]),
      );
      if (changed.length === 0) return;
      const assignments = changed.map(([column]) => `${quoteIdentifier(column)} = ?`);
      const values = changed.map(([, value]) => value);
      run(`UPDATE ${quoteIdentifier(table)} SET ${assignments.join()} WHERE "id" = ?`, [...values, id]);
    },
  };
};
