// Manages the transaction of a group of writes, and a savepoint for each write, on SQLite's write connection.
import { setTimeout } from 'node:timers/promises';
import type { DatabaseError } from './database-error.ts';
import type { Sqlite, SqliteStatement } from './open-sqlite.ts';
import { toSqliteFault } from './sqlite-connection.ts';
import type { GroupTransaction } from './store.ts';

/** The pause between attempts to start a transaction while another program holds a lock on the file. */
const BUSY_PAUSE_MS = 100;

/** @param lockedTimeoutMs how long to retry while another program holds a lock on the file. */
export const createGroupTransaction = (handle: Sqlite, lockedTimeoutMs: number): GroupTransaction => {
  // With IMMEDIATE, a lock held elsewhere surfaces here, where retrying loses nothing.
  const begin = handle.prepare('BEGIN IMMEDIATE');
  const commit = handle.prepare('COMMIT');
  const savepoint = handle.prepare('SAVEPOINT "write"');
  const release = handle.prepare('RELEASE "write"');
  const undo = handle.prepare('ROLLBACK TO "write"');
  let fault: DatabaseError | undefined;

  const failed = (error: unknown): void => {
    fault ??= toSqliteFault(error);
  };
  const run = (statement: SqliteStatement<unknown>): void => {
    try {
      statement.run();
    } catch (error) {
      failed(error);
      throw error;
    }
  };
  const rollback = (): void => {
    try {
      // SQLite rolls back by itself on some faults, but not after a failed COMMIT (prisma/orm#29933).
      if (handle.inTransaction) handle.exec('ROLLBACK');
    } catch {
      // The rollback is retried before the next transaction starts.
    }
  };

  return {
    // Waits while another program holds a lock on the file.
    begin: async (): Promise<void> => {
      fault = undefined;
      rollback();
      for (const deadlineMs = performance.now() + lockedTimeoutMs; ; await setTimeout(BUSY_PAUSE_MS))
        try {
          begin.run();
          return;
        } catch (error) {
          if (toSqliteFault(error)?.code === 'LOCKED' && performance.now() <= deadlineMs) continue;
          failed(error);
          throw error;
        }
    },
    savepoint: () => run(savepoint),
    settled: () => undefined,
    release: () => run(release),
    undo: () => {
      run(undo);
      run(release);
    },
    commit: () => run(commit),
    rollback,
    isOpen: () => handle.inTransaction && fault === undefined,
    failed,
    fault: () => fault,
  };
};
