// Fails a request when the database stops confirming writes, so that the caller gets a response. The change
// itself keeps waiting for the database.
import type { Database } from '../platform/database/database.ts';
import { Failure } from '../platform/failure.ts';

const pollIntervalMs = 500;

/** @throws Failure DATABASE_UNAVAILABLE */
export const failIfDatabaseStalls = <T>(
  { term, problem }: Pick<Database, 'term' | 'problem'>,
  work: () => Promise<T>,
): Promise<T> => {
  // SQLite always responds immediately, if only with an error.
  if (term === null) return work();
  const initialProblem = problem();
  if (initialProblem !== null)
    return Promise.reject(
      new Failure(
        'DATABASE_UNAVAILABLE',
        `the server did nothing: ${initialProblem.why}`,
        'try again in a few seconds',
      ),
    );
  return new Promise((resolve, reject) => {
    const timer = setInterval(() => {
      const currentProblem = problem();
      if (currentProblem !== null)
        reject(
          new Failure(
            'DATABASE_UNAVAILABLE',
            `the server does not know yet whether the change was saved: ${currentProblem.why}`,
            'check the result, or repeat the request with the same idempotency key',
          ),
        );
    }, pollIntervalMs);
    work()
      .then(resolve, reject)
      .finally(() => clearInterval(timer));
  });
};
