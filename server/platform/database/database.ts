// The server's database: direct reads, and one queue of writes that are committed in groups.
import type { Prisma, PrismaClient } from '../../../prisma/generated/client.ts';
import type { Log } from '../log.ts';
import type { DamageMonitor } from './damage.ts';
import { DatabaseError } from './database-error.ts';
import { createPreparedSql, type PreparedRead, type PreparedWrite } from './prepared-sql.ts';
import { openSqliteStore } from './sqlite-store.ts';
import type { Store, StoreProblem } from './store.ts';
import { createWriteQueue } from './write-queue.ts';
import { createWriteScope } from './write-scope.ts';

/** The client of a write: Prisma, plus `$sql` for the few kinds of rows that are written very often. */
export type Transaction = Prisma.TransactionClient & { readonly $sql: PreparedWrite };

/** See {@link createDatabase}. */
export type Database = {
  /**
   * Increases each time one of the servers that share a PostgreSQL takes over. Null if the database is not
   * shared.
   */
  readonly term: number | null;
  /** Returns why writes are blocked, such as an unresponsive PostgreSQL, or null if they are not. */
  problem(): StoreProblem | null;
  /** Whether a read or a write has met damaged data. */
  readonly damage: Pick<DamageMonitor, 'getCode' | 'onDetected'>;
  /** Counts the transactions that the database has failed. An error that a write throws itself does not count. */
  countFailures(): number;
  /** Whether another server waits to take over. It is absent if the database is not shared. */
  readonly hasStandby?: Store['hasStandby'];
  /**
   * Reads on a separate read-only connection. They see only committed data, and writes through it fail.
   * `read.$transaction` reads from one snapshot.
   */
  readonly read: PrismaClient;
  /** Raw SQL reads on the same connection, for the most frequent queries. */
  readonly sql: PreparedRead;
  /**
   * Runs `run` exclusively, after all writes that were queued earlier. If it resolves, the write is durable
   * (`synchronous=FULL`); if it rejects, nothing was stored. Queued writes are committed together: one that
   * throws rolls back only itself, and if the COMMIT fails, all of them reject. Errors that `run` throws pass
   * through unchanged, as do Prisma's (a unique constraint violation). SQLite failures become a {@link
   * DatabaseError}.
   *
   * @param run - must query only through `tx` and do nothing slow: no network call, no timer, no `write`.
   * @param onCommit - runs right after the COMMIT and before the next write starts. Use it to advance
   * projections that a later `run` reads. It reduces batching, because the group is committed after this
   * write. If it throws, the error is logged and the write still succeeds.
   * @param afterCommit - also runs right after the COMMIT, in write order, but later writes of the group may
   * have run by then. Use it for state that no `run` reads, such as the head of a sequence.
   * @param isIndependent - the write reads nothing that an `onCommit` changes, so it may be committed
   * together with an earlier write that has one.
   */
  write<T>(
    run: (tx: Transaction) => Promise<T>,
    onCommit?: (value: T) => void,
    afterCommit?: (value: T) => void,
    isIndependent?: boolean,
  ): Promise<T>;
  /** Waits for the queued writes, rejects later ones with `CLOSED`, and releases the lock. */
  close(): Promise<void>;
};

type WriteOptions = {
  /** Logs errors that commit callbacks throw. */
  readonly log?: Pick<Log, 'error'>;
  /** How long `run` may take before its write is rolled back, so that one hung write cannot stop all. Default 5,000. */
  readonly writeTimeoutMs?: number;
  /** How long a group accepts further writes before it is committed. Default 5. */
  readonly maxGroupMs?: number;
};

export type DatabaseOptions = WriteOptions & {
  /** The path of the SQLite file, which `applyMigrations` has migrated. */
  readonly file: string;
  /** How long a write waits for a lock that another program holds on the file. Default 2,000. */
  readonly lockedTimeoutMs?: number;
};

/**
 * Opens an SQLite file and takes its lock for the life of the process.
 *
 * @throws {DatabaseError} `DATABASE_IN_USE`, `DATABASE_UNUSABLE` or `TRIGGER_MISSING`.
 */
export const createDatabase = async ({
  file,
  lockedTimeoutMs = 2_000,
  ...options
}: DatabaseOptions): Promise<Database> =>
  createDatabaseFromStore(await openSqliteStore(file, lockedTimeoutMs), options);

/** @param store an open SQLite or PostgreSQL store. Closing the database closes it too. */
export const createDatabaseFromStore = (
  store: Store,
  { log, writeTimeoutMs = 5_000, maxGroupMs = 5 }: WriteOptions,
): Database => {
  const { transaction, reader, damage } = store;
  const scope = createWriteScope();
  const guard = { isOpen: () => scope.isCurrent() && transaction.isOpen(), failed: transaction.failed };
  const writer = store.writer(guard);
  const sql = createPreparedSql(writer.statements, guard);
  const queue = createWriteQueue({
    transaction,
    maxGroupMs,
    onCallbackError: (error) => log?.error({ err: error }, 'A callback failed after its write was committed'),
  });
  let closing: Promise<void> | undefined;
  const close = async (): Promise<void> => {
    await queue.idle();
    await store.close();
  };
  return {
    term: store.term,
    problem: store.problem,
    damage,
    countFailures: queue.countFailures,
    hasStandby: store.hasStandby,
    read: reader.client,
    sql: createPreparedSql(reader.statements, { isOpen: () => true, failed: damage.observe }),
    write: (run, onCommit, afterCommit, isIndependent) => {
      if (closing) return Promise.reject(new DatabaseError('CLOSED', 'The database is closed.'));
      if (scope.isCurrent()) return Promise.reject(nestedWriteError());
      const work = async (isOpen: () => boolean) => {
        const value = await run(createTransactionProxy(writer.client, sql, isOpen));
        await transaction.settled();
        return value;
      };
      return queue.push({
        run: () =>
          scope.run((isOpen) => withDeadline(work(isOpen).catch(damage.observeAndThrow), writeTimeoutMs)),
        onCommit,
        afterCommit,
        isIndependent,
      });
    },
    close: () => {
      closing ??= close();
      return closing;
    },
  };
};

/** Replaces `tx` once its write has ended, so that a retained `tx` can never join another write. */
const rejectClosedWrite = (): Promise<never> =>
  Promise.reject(
    new DatabaseError('WRITE_CLOSED', 'A query came through the tx of a write after it had ended.'),
  );
const closedClient = new Proxy(rejectClosedWrite, { get: () => rejectClosedWrite });

const createTransactionProxy = (
  writer: PrismaClient,
  sql: PreparedWrite,
  isOpen: () => boolean,
): Transaction =>
  new Proxy(writer, {
    get: (client, name) => {
      if (name === '$sql') return sql;
      if (!isOpen()) return closedClient;
      const value = Reflect.get(client, name);
      return typeof value === 'function' ? value.bind(client) : value;
    },
  }) as PrismaClient & { $sql: PreparedWrite };

const nestedWriteError = () =>
  new DatabaseError(
    'NESTED_WRITE',
    'A write inside the callback of a write would wait for itself: use its tx.',
  );

/** Settles as `work` does, or rejects when that takes too long. */
const withDeadline = <T>(work: Promise<T>, timeoutMs: number): Promise<T> =>
  new Promise((resolve, reject) => {
    const message = `A write took more than ${timeoutMs} ms and was rolled back. Do slow work before it, not in it.`;
    const timer = setTimeout(() => reject(new DatabaseError('WRITE_TIMEOUT', message)), timeoutMs);
    work.then(resolve, reject).finally(() => clearTimeout(timer));
  });
