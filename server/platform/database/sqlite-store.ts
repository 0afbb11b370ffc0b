// SQLite as the server's database: one connection that writes and one that reads, for the only process that has the file.
import { LRUCache } from 'lru-cache';
import { PrismaClient } from '../../../prisma/generated/client.ts';
import { checkTriggers } from './audit-triggers.ts';
import { lockFile } from './lock-file.ts';
import type { Sqlite, SqliteStatement, SqliteValue } from './open-sqlite.ts';
import type { ColumnValue, Statements } from './prepared-sql.ts';
import { createReaderAdapter, createWriterAdapter } from './prisma-adapters.ts';
import { connect } from './sqlite-connection.ts';
import { createQueries, maxStatements, timeText } from './sqlite-queries.ts';
import { createGroupTransaction } from './sqlite-transaction.ts';
import type { Store } from './store.ts';

const bound = (value: ColumnValue): SqliteValue => {
  if (value instanceof Date) return timeText(value);
  return typeof value === 'boolean' ? Number(value) : value;
};

const statementsOf = (handle: Sqlite): Statements => {
  const statements = new LRUCache<string, SqliteStatement<unknown>>({ max: maxStatements });
  const prepared = (text: string): SqliteStatement<unknown> => {
    const known = statements.get(text);
    if (known) return known;
    const made = handle.prepare<unknown>(text);
    statements.set(text, made);
    return made;
  };
  return {
    all: async (text, values) => prepared(text).all(...values.map(bound)),
    run: (text, values) => void prepared(text).run(...values.map(bound)),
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
  const closing: (() => unknown)[] = [() => lock.release()];
  const close = async (): Promise<void> => {
    for (const each of closing.reverse()) await each();
  };
  try {
    const written = connect(file, { readonly: false });
    closing.push(() => written.close());
    const seen = connect(file, { readonly: true });
    closing.push(() => seen.close());
    const read = new PrismaClient({ adapter: createReaderAdapter(seen, file) });
    closing.push(() => read.$disconnect());
    await checkTriggers({ read });
    return {
      term: null,
      transaction: createGroupTransaction(written, lockedTimeoutMs),
      writer: (guard) => {
        const client = new PrismaClient({ adapter: createWriterAdapter(createQueries(written), guard) });
        closing.push(() => client.$disconnect());
        return { client, statements: statementsOf(written) };
      },
      reader: { client: read, statements: statementsOf(seen) },
      problem: () => null,
      close,
    };
  } catch (error) {
    await close();
    throw error;
  }
};
