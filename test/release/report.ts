// Prints the checks that have not passed on the current code, and the counts of each suite.
import { printTable } from '../../lab/print-table.ts';
import { getCheckId } from './plan.ts';
import type { CheckState, CheckStatus } from './status.ts';

const headings: Readonly<Record<Exclude<CheckState, 'passed'>, string>> = {
  'not-run': 'Not run',
  earlier: 'Passed only on earlier code',
  'sqlite-only': 'Skipped on PostgreSQL, and passed on SQLite',
  skipped: 'Not passed, because all tests were skipped',
  failed: 'Failed',
};

const columns: readonly CheckState[] = ['passed', 'sqlite-only', 'earlier', 'skipped', 'failed', 'not-run'];

const formatStatus = ({ check, fingerprint, result }: CheckStatus): string => {
  const notes = result && [
    result.endedAt.slice(0, 16),
    result.product !== fingerprint.product && `on product ${result.product}`,
    result.test !== fingerprint.test && 'before the test changed',
    result.skippedTests && `${result.skippedTests} skipped`,
    result.error,
  ];
  return `  ${getCheckId(check)}${notes ? `  (${notes.filter(Boolean).join(', ')})` : ''}`;
};

/** @param isBrief leaves out the long lists, which the table counts. */
export const printReport = (
  statuses: readonly CheckStatus[],
  isBrief: boolean,
  print: (line: string) => void,
): void => {
  const printList = (heading: string, listed: readonly CheckStatus[]): void => {
    if (listed.length > 0) print([`${heading}:`, ...listed.map(formatStatus), ''].join('\n'));
  };
  const passed = statuses.filter(({ state }) => state === 'passed');
  if (!isBrief)
    printList(
      'Passed with skipped tests',
      passed.filter(({ result }) => result?.skippedTests),
    );
  printList(
    'Passed after a failure on the same code',
    passed.filter(({ failureCount }) => failureCount > 0),
  );
  for (const [name, heading] of Object.entries(headings))
    if (!isBrief || name === 'skipped' || name === 'failed')
      printList(
        heading,
        statuses.filter(({ state }) => state === name),
      );

  const suites = Map.groupBy(statuses, ({ check }) => check.suite).set('total', [...statuses]);
  const rows = [...suites].map(([suite, members]) => [
    suite,
    ...columns.map((column) => String(members.filter(({ state }) => state === column).length)),
    (members.reduce((sum, { result }) => sum + (result?.durationMs ?? 0), 0) / 60_000).toFixed(1),
  ]);
  printTable(['suite', ...columns, 'minutes'], rows, print);
};
