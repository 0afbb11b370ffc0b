// Tracks the running write, so that queries from other code cannot join its transaction.
import { AsyncLocalStorage } from 'node:async_hooks';
import { DatabaseError } from './database-error.ts';

/** Determines whether a query may run now, and receives its failure. */
export type QueryGuard = { isOpen(): boolean; failed(error: unknown): void };

/** @throws DatabaseError WRITE_CLOSED. */
export const assertWriteOpen = ({ isOpen }: QueryGuard): void => {
  if (!isOpen())
    throw new DatabaseError('WRITE_CLOSED', 'A query came outside its write, or after it had ended.');
};

export const createWriteScope = () => {
  const scopes = new AsyncLocalStorage<object>();
  let current: object | null = null;
  return {
    /** Whether the caller runs, at any depth, inside the current write. */
    isCurrent: (): boolean => current !== null && scopes.getStore() === current,
    /**
     * Runs a write.
     * @param work receives a function that returns whether this write is still running.
     */
    run: async <T>(work: (isOpen: () => boolean) => Promise<T>): Promise<T> => {
      const scope = {};
      current = scope;
      try {
        return await scopes.run(scope, () => work(() => current === scope));
      } finally {
        current = null;
      }
    },
  };
};
