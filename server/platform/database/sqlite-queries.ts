// Runs the queries of Prisma's client on SQLite: converts values, reports column types and translates errors.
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
import type { Sqlite, SqliteStatement, SqliteValue } from './open-sqlite.ts';
import { getExtendedSqliteCode, getSqliteCode } from './sqlite-code.ts';

/** The size of each prepared statement cache. Preparing a statement costs about as much as running it. */
export const maxStatements = 300;

/** Formats a time as Prisma stores it in SQLite. */
export const formatTimestamp = (time: Date): string => time.toISOString().replace('Z', '+00:00');

const toValue = (value: unknown, type: ArgType | undefined): SqliteValue => {
  if (value === null || value === undefined) return null;
  if (typeof value === 'boolean') return Number(value);
  if (value instanceof Date) return formatTimestamp(value);
  if (typeof value === 'number') return value;
  const text = String(value);
  switch (type?.scalarType) {
    case 'int':
    case 'bigint':
    case 'float':
    case 'decimal':
      return Number(text);
    case 'datetime':
      return formatTimestamp(new Date(text));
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
const inferColumnType = (rows: readonly SqliteValue[][], column: number): ColumnType => {
  const value = rows.find((row) => row[column] !== null)?.[column];
  if (typeof value === 'string') return ColumnTypeEnum.Text;
  if (typeof value === 'number')
    return Number.isInteger(value) ? ColumnTypeEnum.Int64 : ColumnTypeEnum.Double;
  return ColumnTypeEnum.Int32;
};

/** Parses the names after `constraint failed: `, which have the form `Table.column, Table.column`. */
const parseConstraint = (message: string) => ({
  fields: (message.split('constraint failed: ')[1] ?? '')
    .split(', ')
    .map((name) => name.split('.').at(-1) ?? ''),
});

const mapSqliteError = (code: number, message: string): MappedError => {
  switch (code) {
    case 1555: // SQLITE_CONSTRAINT_PRIMARYKEY
    case 2067: // SQLITE_CONSTRAINT_UNIQUE
      return { kind: 'UniqueConstraintViolation', constraint: parseConstraint(message) };
    case 1299: // SQLITE_CONSTRAINT_NOTNULL
      return { kind: 'NullConstraintViolation', constraint: parseConstraint(message) };
    case 787: // SQLITE_CONSTRAINT_FOREIGNKEY
    case 1811: // SQLITE_CONSTRAINT_TRIGGER
      return { kind: 'ForeignKeyConstraintViolation', constraint: { foreignKey: {} } };
    default:
      return { kind: 'sqlite', extendedCode: code, message };
  }
};

const toAdapterError = (error: unknown): unknown => {
  const code = getExtendedSqliteCode(error);
  if (!(error instanceof Error) || code === null) return error;
  return new DriverAdapterError({
    ...mapSqliteError(code, error.message),
    originalCode: getSqliteCode(error),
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
  const prepare = (sql: string): Prepared => {
    const cached = statements.get(sql);
    if (cached) return cached;
    const statement = handle.prepare(sql).asArrays();
    const entry = { statement, columns: statement.columns() };
    // Some PRAGMAs take effect while they are prepared (https://www.sqlite.org/pragma.html).
    if (!/^\s*PRAGMA/i.test(sql)) statements.set(sql, entry);
    return entry;
  };
  const withAdapterErrors = async <T>(run: () => T): Promise<T> => {
    try {
      return run();
    } catch (error) {
      throw toAdapterError(error);
    }
  };
  const bindArgs = ({ args, argTypes }: SqlQuery): SqliteValue[] =>
    args.map((value, index) => toValue(value, argTypes[index]));
  return {
    provider: 'sqlite',
    adapterName: 'skep',
    queryRaw: (query) =>
      withAdapterErrors(() => {
        const { statement, columns } = prepare(query.sql);
        const rows = statement.all(...bindArgs(query));
        return {
          columnNames: columns.map(({ name }) => name),
          columnTypes: columns.map(
            ({ type }, index) => declaredTypes[type?.toUpperCase() ?? ''] ?? inferColumnType(rows, index),
          ),
          rows,
        };
      }),
    executeRaw: (query) =>
      withAdapterErrors(() => prepare(query.sql).statement.run(...bindArgs(query)).changes),
    executeScript: (script) => withAdapterErrors(() => handle.exec(script)),
  };
};
