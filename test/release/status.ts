// Decides from the recorded results which checks have passed on the current code, and which run next.
import type { Fingerprint } from './fingerprint.ts';
import { type Check, getCheckId } from './plan.ts';
import type { CheckResult } from './results.ts';

export type CheckState = 'passed' | 'sqlite-only' | 'earlier' | 'skipped' | 'failed' | 'not-run';

export type CheckStatus = {
  check: Check;
  state: CheckState;
  fingerprint: Fingerprint;
  /** The last result on the current code, or else the last one on any code. */
  result?: CheckResult;
  /** The failures on the current code, which a later pass does not erase. */
  failureCount: number;
};

export const isSameCode = (a: Fingerprint, b: Fingerprint): boolean =>
  a.product === b.product && a.test === b.test;

export const listStatuses = (
  checks: readonly Check[],
  results: readonly CheckResult[],
  getFingerprint: (check: Check) => Fingerprint,
): CheckStatus[] => {
  const resultsById = Map.groupBy(results, ({ id }) => id);
  const getStatus = (check: Check): CheckStatus => {
    const fingerprint = getFingerprint(check);
    const history = resultsById.get(getCheckId(check)) ?? [];
    const current = history.filter((result) => isSameCode(result, fingerprint));
    const result = current.at(-1) ?? history.at(-1);
    const failureCount = current.filter(({ state }) => state === 'failed').length;
    const status = { check, fingerprint, result, failureCount };
    if (!result) return { ...status, state: 'not-run' };
    // The PostgreSQL suite repeats all quick files, also those that test only SQLite.
    const { SKEP_TEST_DATABASE, ...env } = check.env;
    const onSqlite = result.state === 'skipped' && SKEP_TEST_DATABASE && getStatus({ ...check, env }).state;
    if (onSqlite === 'passed' && current.length > 0) return { ...status, state: 'sqlite-only' };
    if (onSqlite === 'passed' || onSqlite === 'earlier') return { ...status, state: 'earlier' };
    return { ...status, state: result.state === 'passed' && current.length === 0 ? 'earlier' : result.state };
  };
  return checks.map(getStatus);
};

export const isOpen = ({ state }: CheckStatus, acceptsEarlier: boolean): boolean =>
  state !== 'passed' && state !== 'sqlite-only' && !(acceptsEarlier && state === 'earlier');

/**
 * Groups checks into batches, each for one process. Within a batch, files without any pass come first, then those
 * that guard a promise, then the quickest.
 */
export const toBatches = (open: readonly CheckStatus[], promiseFiles: ReadonlySet<string>): Check[][] => {
  const batches = Map.groupBy(open, ({ check }) =>
    check.command ? check.name : getCheckId({ ...check, name: check.suite }),
  );
  const getRank = ({ state, check }: CheckStatus): number =>
    (state === 'earlier' ? 2 : 0) + (promiseFiles.has(check.name) ? 0 : 1);
  const getDurationMs = ({ result }: CheckStatus): number => result?.durationMs ?? 0;
  return [...batches.values()].map((batch) =>
    batch
      .toSorted((a, b) => getRank(a) - getRank(b) || getDurationMs(a) - getDurationMs(b))
      .map(({ check }) => check),
  );
};
