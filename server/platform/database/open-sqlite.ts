// Opens SQLite files.
import { statSync } from 'node:fs';
import { DatabaseSync, type StatementSync } from 'node:sqlite';
import { DatabaseError } from './database-error.ts';

/** What a statement takes and returns. Integers are numbers. */
export type SqliteValue = string | number | null;

export type SqliteStatement<Row> = {
  all(...values: readonly SqliteValue[]): Row[];
  get(...values: readonly SqliteValue[]): Row | undefined;
  iterate(...values: readonly SqliteValue[]): Iterable<Row>;
  run(...values: readonly SqliteValue[]): { changes: number; lastInsertRowid: number | bigint };
  /** Returns the name and declared type of each column, or none for a statement that returns no rows. */
  columns(): readonly { name: string; type: string | null }[];
  /** Returns each row as the value of its first column. */
  pluck<Value = Row>(): SqliteStatement<Value>;
  /** Returns each row as an array of values. */
  asArrays(): SqliteStatement<SqliteValue[]>;
};

/** A connection. */
export type Sqlite = ReturnType<typeof openSqlite>;

export type SqliteOptions = {
  /** Default false: the file is created if it does not exist. */
  readonly readonly?: boolean;
  /** How long a statement blocks this thread while another connection holds a lock. Default 5,000. */
  readonly timeoutMs?: number;
};

/** SQLite's text functions end a string at its first NUL character, so such a string is stored as a blob. */
const toDriver = (value: SqliteValue): SqliteValue | Uint8Array =>
  typeof value === 'string' && value.includes('\0') ? Buffer.from(value) : value;

/** The schema has no blob columns, so every blob is a string that contains NUL. */
const fromDriver = (value: SqliteValue | Uint8Array): SqliteValue =>
  value instanceof Uint8Array ? Buffer.from(value).toString() : value;

type DriverRow = (SqliteValue | Uint8Array)[];

const toValues = (row: DriverRow): SqliteValue[] => {
  for (let index = 0; index < row.length; index += 1) {
    const value = row[index];
    if (value instanceof Uint8Array) row[index] = fromDriver(value);
  }
  return row as SqliteValue[];
};

/** Building row objects here is faster than using the driver's, which also lack a prototype. */
const toObject = (row: DriverRow, names: readonly string[]): Record<string, SqliteValue> => {
  const object: Record<string, SqliteValue> = {};
  for (let index = 0; index < names.length; index += 1)
    object[names[index] ?? ''] = fromDriver(row[index] ?? null);
  return object;
};

/** The types of node:sqlite do not reflect `setReturnArrays`. */
const asArray = (row: unknown): DriverRow => row as DriverRow;

const wrapStatement = <Row>(
  statement: StatementSync,
  read: (row: DriverRow) => unknown,
): SqliteStatement<Row> => ({
  all: (...values) => statement.all(...values.map(toDriver)).map((row) => read(asArray(row)) as Row),
  get: (...values) => {
    const row = statement.get(...values.map(toDriver));
    return row === undefined ? undefined : (read(asArray(row)) as Row);
  },
  *iterate(...values) {
    for (const row of statement.iterate(...values.map(toDriver))) yield read(asArray(row)) as Row;
  },
  run: (...values) => {
    const { changes, lastInsertRowid } = statement.run(...values.map(toDriver));
    return { changes: Number(changes), lastInsertRowid };
  },
  columns: () => statement.columns(),
  pluck: <Value>() => wrapStatement<Value>(statement, ([value = null]) => fromDriver(value)),
  asArrays: () => wrapStatement<SqliteValue[]>(statement, toValues),
});

const getSize = (path: string): number => statSync(path, { throwIfNoEntry: false })?.size ?? 0;

/** SQLite deletes the write-ahead log of an empty database, even on a read-only connection. */
const assertLogIsKept = (file: string): void => {
  if (getSize(file) === 0 && getSize(`${file}-wal`) > 0)
    throw new DatabaseError(
      'CORRUPT',
      `${file} is empty or missing, but ${file}-wal has data. Put the database file back, or restore a backup`,
    );
};

/** @throws a SQLite error, whose code `getSqliteCode` returns, or {@link DatabaseError} `CORRUPT`. */
export const openSqlite = (file: string, { readonly = false, timeoutMs = 5_000 }: SqliteOptions = {}) => {
  if (!file.startsWith('file:')) assertLogIsKept(file);
  const driver = new DatabaseSync(file, { readOnly: readonly, timeout: timeoutMs });
  const prepare = <Row>(sql: string): SqliteStatement<Row> => {
    const statement = driver.prepare(sql);
    statement.setReturnArrays(true);
    const names = statement.columns().map(({ name }) => name);
    return wrapStatement(statement, (row) => toObject(row, names));
  };
  return {
    /** The path that it was opened with. */
    name: file,
    get isOpen() {
      return driver.isOpen;
    },
    get inTransaction() {
      return driver.isOpen && driver.isTransaction;
    },
    prepare,
    /** Runs one statement or several. */
    exec: (sql: string): void => driver.exec(sql),
    /** Runs `PRAGMA …` and returns the first column of its first row. */
    pragma: (text: string): SqliteValue | undefined => prepare<SqliteValue>(`PRAGMA ${text}`).pluck().get(),
    close: (): void => {
      if (driver.isOpen) driver.close();
    },
  };
};
