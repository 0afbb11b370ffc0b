// The interface that hides the differences between SQLite and PostgreSQL.
import type { PrismaClient } from '../../../prisma/generated/client.ts';
import type { DamageMonitor } from './damage.ts';
import type { DatabaseError } from './database-error.ts';
import type { Statements } from './prepared-sql.ts';
import type { QueryGuard } from './write-scope.ts';

/** One connection, accessible through Prisma and through raw SQL. */
type StoreConnection = { readonly client: PrismaClient; readonly statements: Statements };

/** The transaction of a group of writes, with a savepoint for each write. */
export type GroupTransaction = {
  /** @throws the database's error if the transaction cannot start. */
  begin(): Promise<void>;
  /** Starts one write of the group. */
  savepoint(): void | Promise<void>;
  /**
   * Waits for the statements of the write that were not awaited.
   * @throws the first failure.
   */
  settled(): void | Promise<void>;
  /** Accepts the current write into the group. */
  release(): void | Promise<void>;
  /** Rolls back only the current write. */
  undo(): void | Promise<void>;
  /** Once this completes, the group is durable. */
  commit(): void | Promise<void>;
  /** Rolls back the entire group. Never throws. */
  rollback(): void | Promise<void>;
  /** Whether queries may run: the transaction has started, and the database has not failed since. */
  isOpen(): boolean;
  /** Remembers the error if it is a fault of the database itself. After that, only a rollback is possible. */
  failed(error: unknown): void;
  /** Returns the first such fault since the transaction started. */
  fault(): DatabaseError | undefined;
};

/** `canRead` means that committed data can still be read. */
export type StoreProblem = { why: string; canRead: boolean };

export type Store = {
  /** The number of takeovers so far, or null if no other server can take over. */
  readonly term: number | null;
  /** The transaction on the connection of `writer`. */
  readonly transaction: GroupTransaction;
  /** @param guard determines whether a query may run now, and receives its failure. */
  writer(guard: QueryGuard): StoreConnection;
  /** A read-only connection that sees committed data. */
  readonly reader: StoreConnection;
  /** Already observes the Prisma client of `reader`. */
  readonly damage: DamageMonitor;
  /** Returns why writes are currently blocked, or null if no problem is known. */
  problem(): StoreProblem | null;
  /** Whether another server waits to take over. It is absent if none can. */
  hasStandby?: () => Promise<boolean>;
  close(): Promise<void>;
};
