// On a terminal, a wait that needs the user gets a line of its own.
import { expect, it } from 'vitest';
import type { OperationFieldsFragment } from '../../cli/generated/documents.ts';
import { createProgressReporter } from '../../cli/output/progress.ts';
import type { Session } from '../../cli/session.ts';

const withCommand = 'w1 is drained; run: skep maintenance proceed w1';

it.each([
  ['that the server marks, whatever its words', 'w1 needs you', 'PROCEED', 1],
  ['that only mentions a command', withCommand, null, 0],
  ['with a command, from a server up to 0.5.0', withCommand, undefined, 1],
  ['without a command, from a server up to 0.5.0', 'w1 is down', undefined, 0],
])('handles a wait %s', (_, detail, awaitedAction, lineCount) => {
  const lines: unknown[] = [];
  const session = { isTerminal: true, quiet: false, err: (line: unknown) => lines.push(line) };
  const reporter = createProgressReporter(session as unknown as Session, new Set());
  const operation = {
    action: 'rollMaintenance',
    state: 'RUNNING',
    warnings: [],
    guards: [],
    overrides: [],
    targets: [],
    progress: null,
    steps: [{ name: 'go-ahead', state: 'RUNNING', detail, awaitedAction }],
  } as unknown as OperationFieldsFragment;
  reporter.show(operation);
  reporter.show(operation);
  reporter.end();
  expect(lines).toEqual(Array(lineCount).fill(detail));
});
