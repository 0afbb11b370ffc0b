// Answers the queries of Prisma's client: converts values, names column types and translates errors.
import {
  type ArgType,
  type ColumnType,
  ColumnTypeEnum,
  DriverAdapterError,
  type MappedError,
  type SqlQuery,
  type SqlQueryable,
} from '@prisma/driver-adapter-utils';
import { LRUCache } from 'lru-cache';
import { type Sqlite, type SqliteStatement, type SqliteValue, sqliteCodeOf } from './open-sqlite.ts';

/** Prepared statements that are kept for each connection and use; preparing one costs about as much as running it. */
export const maxStatements = 300;

/** As Prisma writes times into SQLite. */
export const timeText = (time: Date): string => time.toISOString().replace('Z', '+00:00');

const toValue = (value: unknown, type: ArgType | undefined): SqliteValue => {
  if (value === null || value === undefined) return null;
  if (typeof value === 'boolean') return Number(value);
  if (value instanceof Date) return timeText(value);
  if (typeof value === 'number') return value;
  const text = String(value);
  switch (type?.scalarType) {
    case 'int':
    case 'bigint':
    case 'float':
    case 'decimal':
      return Number(text);
    case 'datetime':
      return timeText(new Date(text));
    default:
      return text;
  }
};

const declaredTypes: Readonly<Record<string, ColumnType>> = {
  INTEGER: ColumnTypeEnum.Int32,
  TEXT: ColumnTypeEnum.Text,
  DATETIME: ColumnTypeEnum.DateTime,
  BOOLEAN: ColumnTypeEnum.Boolean,
};

/** The type of an expression, such as `count(*)`, follows from its values. */
const typeOfValues = (rows: readonly SqliteValue[][], column: number): ColumnType => {
  const value = rows.find((row) => row[column] !== null)?.[column];
  if (typeof value === 'string') return ColumnTypeEnum.Text;
  if (typeof value === 'number')
    return Number.isInteger(value) ? ColumnTypeEnum.Int64 : ColumnTypeEnum.Double;
  return ColumnTypeEnum.Int32;
};

/** Names after `constraint failed: `, which come as `Table.column, Table.column`. */
const constraintOf = (message: string) => ({
  fields: (message.split('constraint failed: ')[1] ?? '')
    .split(', ')
    .map((name) => name.split('.').at(-1) ?? ''),
});

const mappedError = (code: number, message: string): MappedError => {
  switch (code) {
    case 1555: // SQLITE_CONSTRAINT_PRIMARYKEY
    case 2067: // SQLITE_CONSTRAINT_UNIQUE
      return { kind: 'UniqueConstraintViolation', constraint: constraintOf(message) };
    case 1299: // SQLITE_CONSTRAINT_NOTNULL
      return { kind: 'NullConstraintViolation', constraint: constraintOf(message) };
    case 787: // SQLITE_CONSTRAINT_FOREIGNKEY
    case 1811: // SQLITE_CONSTRAINT_TRIGGER
      return { kind: 'ForeignKeyConstraintViolation', constraint: { foreignKey: {} } };
    default:
      return { kind: 'sqlite', extendedCode: code, message };
  }
};

const adapterErrorOf = (error: unknown): unknown => {
  const originalCode = sqliteCodeOf(error);
  if (!(error instanceof Error) || originalCode === '') return error;
  const code = 'sqliteExtendedCode' in error ? Number(error.sqliteExtendedCode) : 1;
  return new DriverAdapterError({
    ...mappedError(code, error.message),
    originalCode,
    originalMessage: error.message,
  });
};

/** Prisma's queries on one connection; `executeScript` runs several statements. */
export type Queries = SqlQueryable & { executeScript(script: string): Promise<void> };

type Prepared = {
  statement: SqliteStatement<SqliteValue[]>;
  columns: readonly { name: string; type: string | null }[];
};

export const createQueries = (handle: Sqlite): Queries => {
  const statements = new LRUCache<string, Prepared>({ max: maxStatements });
  const prepared = (sql: string): Prepared => {
    const known = statements.get(sql);
    if (known) return known;
    const statement = handle.prepare(sql).lists();
    const made = { statement, columns: statement.columns() };
    // Some PRAGMAs take effect while they are prepared (https://www.sqlite.org/pragma.html).
    if (!/^\s*PRAGMA/i.test(sql)) statements.set(sql, made);
    return made;
  };
  const answer = async <T>(run: () => T): Promise<T> => {
    try {
      return run();
    } catch (error) {
      throw adapterErrorOf(error);
    }
  };
  const valuesOf = ({ args, argTypes }: SqlQuery): SqliteValue[] =>
    args.map((value, index) => toValue(value, argTypes[index]));
  return {
    provider: 'sqlite',
    adapterName: 'skep',
    queryRaw: (query) =>
      answer(() => {
        const { statement, columns } = prepared(query.sql);
        const rows = statement.all(...valuesOf(query));
        return {
          columnNames: columns.map(({ name }) => name),
          columnTypes: columns.map(
            ({ type }, index) => declaredTypes[type?.toUpperCase() ?? ''] ?? typeOfValues(rows, index),
          ),
          rows,
        };
      }),
    executeRaw: (query) => answer(() => prepared(query.sql).statement.run(...valuesOf(query)).changes),
    executeScript: (script) => answer(() => handle.exec(script)),
  };
};
