// Helpers for actions that return a value to their caller.
import { interrupted } from '../platform/failure.ts';
import type { Run } from './action.ts';
import type { Target } from './operation.ts';

/**
 * Runs `work` for the operation's only target and returns its result. Returns null if the work failed or had
 * no result, for example after a restart, when the caller is gone.
 */
export const runSingleTarget = async <T>(
  run: Run,
  work: (target: Target) => Promise<T | null>,
): Promise<T | null> => {
  let result: T | null = null;
  await run.forEachTarget(async (target) => {
    result = await work(target);
  });
  return result;
};

/**
 * Guards an action that returns a secret that only its caller may see.
 * @throws Failure INTERRUPTED after a restart, because the caller is gone.
 */
export const assertCallerPresent = ({ recovered }: Run, secretName: string): void => {
  if (recovered) throw interrupted(`the server restarted before it could return the ${secretName}`);
};
