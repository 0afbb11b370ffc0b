// The transaction of a group of writes on the one PostgreSQL session that may write.
import { DatabaseError, toDatabaseError } from '../database-error.ts';
import type { GroupTransaction } from '../store.ts';
import type { QueryFunction } from './connect.ts';
import { isServerError } from './connection-errors.ts';

const getErrorCode = (error: unknown): string => {
  const cause = error instanceof Error ? error.cause : undefined;
  const originalCode =
    typeof cause === 'object' && cause !== null && 'originalCode' in cause ? cause.originalCode : null;
  return String(originalCode ?? (error instanceof Error && 'code' in error ? error.code : ''));
};

const toPostgresFault = (error: unknown): DatabaseError | undefined => {
  const code = getErrorCode(error);
  // The driver sets no code when the connection is lost.
  return code === '' && error instanceof Error && /connection|queryable/i.test(error.message)
    ? new DatabaseError('IO', `The connection to PostgreSQL is lost (${error.message})`, { cause: error })
    : toDatabaseError(code, error);
};

/** @returns the transaction, and the function that sends the queries of its writes. */
export const createGroupTransaction = (send: QueryFunction): GroupTransaction & { query: QueryFunction } => {
  let isStarted = false;
  let fault: DatabaseError | undefined;
  /** The first error since the savepoint. PostgreSQL rejects every later query of that write. */
  let failure: unknown = null;
  let last: Promise<unknown> = Promise.resolve();
  /** SQL that is sent together with the next statement, to save a network round trip. */
  let deferredSql = '';

  const failed = (error: unknown): void => {
    fault ??= toPostgresFault(error);
  };
  const sendControl = async (text: string): Promise<string> => {
    const sql = `${deferredSql}${text}`;
    deferredSql = '';
    try {
      return (await send(sql)).command;
    } catch (error) {
      failed(error);
      throw error;
    }
  };
  const rollback = async (): Promise<void> => {
    deferredSql = '';
    if (!isStarted) return;
    isStarted = false;
    // This fails if the session has ended, which also ends the transaction.
    await send('ROLLBACK').catch(() => undefined);
  };

  return {
    query: (query) => {
      const result = send(query);
      last = result.catch((error: unknown) => {
        failure ??= error;
        failed(error);
      });
      return result;
    },
    begin: async () => {
      await rollback();
      fault = undefined;
      isStarted = true;
      deferredSql = 'BEGIN; ';
    },
    savepoint: async () => {
      failure = null;
      await sendControl('SAVEPOINT "write"');
    },
    settled: async () => {
      await last;
      if (failure !== null) throw failure;
    },
    release: () => {
      deferredSql = 'RELEASE "write"; ';
    },
    undo: async () => {
      await last;
      await sendControl('ROLLBACK TO "write"');
      deferredSql = 'RELEASE "write"; ';
    },
    commit: async () => {
      // For a failed transaction, PostgreSQL responds to COMMIT with ROLLBACK instead of an error.
      const result = await sendControl('COMMIT').catch((error: unknown) => {
        if (isServerError(error)) throw error;
        // The commit may or may not have happened, so neither can be reported. The session has ended, and the
        // process exits with it (lease.ts).
        return new Promise<never>(() => undefined);
      });
      isStarted = false;
      if (result !== 'COMMIT') throw new DatabaseError('IO', `PostgreSQL answered COMMIT with ${result}`);
    },
    rollback,
    isOpen: () => isStarted && fault === undefined,
    failed,
    fault: () => fault,
  };
};
