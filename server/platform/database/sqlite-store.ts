// The SQLite store: one connection for writes and one for reads, in the only process that has the file open.
import { LRUCache } from 'lru-cache';
import { PrismaClient } from '../../../prisma/generated/client.ts';
import { checkTriggers } from './audit-triggers.ts';
import { createDamageMonitor } from './damage.ts';
import { lockFile } from './lock-file.ts';
import type { Sqlite, SqliteStatement, SqliteValue } from './open-sqlite.ts';
import type { ColumnValue, Statements } from './prepared-sql.ts';
import { createReaderAdapter, createWriterAdapter } from './prisma-adapters.ts';
import { connect } from './sqlite-connection.ts';
import { createQueries, formatTimestamp, maxStatements } from './sqlite-queries.ts';
import { createGroupTransaction } from './sqlite-transaction.ts';
import type { Store } from './store.ts';

const toSqliteValue = (value: ColumnValue): SqliteValue => {
  if (value instanceof Date) return formatTimestamp(value);
  return typeof value === 'boolean' ? Number(value) : value;
};

const createStatements = (handle: Sqlite): Statements => {
  const statements = new LRUCache<string, SqliteStatement<unknown>>({ max: maxStatements });
  const prepare = (text: string): SqliteStatement<unknown> => {
    const cached = statements.get(text);
    if (cached) return cached;
    const statement = handle.prepare<unknown>(text);
    statements.set(text, statement);
    return statement;
  };
  return {
    all: async (text, values) => prepare(text).all(...values.map(toSqliteValue)),
    run: (text, values) => void prepare(text).run(...values.map(toSqliteValue)),
    // RETURNING would create a temporary table for each row.
    insertNext: async (text, values) =>
      Number(prepare(text).run(...values.map(toSqliteValue)).lastInsertRowid),
  };
};

/**
 * Takes the file's lock for the life of the process.
 *
 * @param file migrated by `applyMigrations`. @param lockedTimeoutMs see `createDatabase`.
 * @throws {DatabaseError} `DATABASE_IN_USE`, `DATABASE_UNUSABLE` or `TRIGGER_MISSING`.
 */
export const openSqliteStore = async (file: string, lockedTimeoutMs: number): Promise<Store> => {
  const lock = lockFile(file);
  const cleanups: (() => unknown)[] = [() => lock.release()];
  const close = async (): Promise<void> => {
    for (const cleanup of cleanups.reverse()) await cleanup();
  };
  try {
    const writeConnection = connect(file, { readonly: false });
    cleanups.push(() => writeConnection.close());
    const readConnection = connect(file, { readonly: true });
    cleanups.push(() => readConnection.close());
    const damage = createDamageMonitor();
    const read = new PrismaClient({
      adapter: damage.observeAdapter(createReaderAdapter(readConnection, file)),
    });
    cleanups.push(() => read.$disconnect());
    await checkTriggers({ read });
    return {
      term: null,
      transaction: createGroupTransaction(writeConnection, lockedTimeoutMs),
      writer: (guard) => {
        const client = new PrismaClient({
          adapter: createWriterAdapter(createQueries(writeConnection), guard),
        });
        cleanups.push(() => client.$disconnect());
        return { client, statements: createStatements(writeConnection) };
      },
      reader: { client: read, statements: createStatements(readConnection) },
      damage,
      problem: () => null,
      close,
    };
  } catch (error) {
    await close();
    throw error;
  }
};
