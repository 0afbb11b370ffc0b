// Connects Prisma's clients to a connection: writes run inside the write queue's transaction, and each snapshot is separate.
import type {
  SqlDriverAdapter,
  SqlDriverAdapterFactory,
  SqlQueryable,
  Transaction,
} from '@prisma/driver-adapter-utils';
import { DatabaseError } from './database-error.ts';
import type { Sqlite } from './open-sqlite.ts';
import { connect } from './sqlite-connection.ts';
import { createQueries } from './sqlite-queries.ts';
import { assertWriteOpen, type QueryGuard } from './write-scope.ts';

/**
 * The writer's adapter. The transaction belongs to the write queue: queries outside the current write are refused, and
 * transactions that Prisma starts are part of that write.
 */
export const createWriterAdapter = (
  connection: SqlQueryable & Pick<SqlDriverAdapter, 'getConnectionInfo'>,
  guard: QueryGuard,
): SqlDriverAdapterFactory => {
  const { provider, adapterName } = connection;
  const info = connection.getConnectionInfo?.();
  const queries = guardQueries(connection, guard);
  return {
    provider,
    adapterName,
    connect: async () => ({
      ...queries,
      ...(info && { getConnectionInfo: () => info }),
      executeScript: () => Promise.reject(new DatabaseError('WRITE_CLOSED', 'The writer runs no scripts.')),
      startTransaction: async () => {
        assertWriteOpen(guard);
        return { ...queries, options: transactionOptions, commit: async () => {}, rollback: async () => {} };
      },
      dispose: async () => {},
    }),
  };
};

/** The readers' adapter: plain queries share a read-only connection, and each read transaction has its own. */
export const createReaderAdapter = (handle: Sqlite, file: string): SqlDriverAdapterFactory => ({
  provider: 'sqlite',
  adapterName: 'skep',
  connect: async () => ({
    ...createQueries(handle),
    startTransaction: () => startSnapshot(file),
    dispose: async () => {},
  }),
});

/** With this option, Prisma calls `commit` and `rollback` instead of sending them as queries. */
const transactionOptions = { usePhantomQuery: true };

const guardQueries = (connection: SqlQueryable, guard: QueryGuard) => {
  const guarded = async <T>(run: () => Promise<T>): Promise<T> => {
    assertWriteOpen(guard);
    try {
      return await run();
    } catch (error) {
      guard.failed(error);
      throw error;
    }
  };
  return {
    provider: connection.provider,
    adapterName: connection.adapterName,
    queryRaw: (query: Query) => guarded(() => connection.queryRaw(query)),
    executeRaw: (query: Query) => guarded(() => connection.executeRaw(query)),
  };
};

type Query = Parameters<SqlQueryable['queryRaw']>[0];

const startSnapshot = async (file: string): Promise<Transaction> => {
  const handle = connect(file, { readonly: true });
  handle.exec('BEGIN');
  const guard: QueryGuard = { isOpen: () => handle.isOpen, failed: () => {} };
  const end = async (): Promise<void> => handle.close();
  return {
    ...guardQueries(createQueries(handle), guard),
    options: transactionOptions,
    commit: end,
    rollback: end,
  };
};
