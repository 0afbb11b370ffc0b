// What the command line prints about warnings, guards and failures.
import { expect, it } from 'vitest';
import type { OperationFieldsFragment } from '../../cli/generated/documents.ts';
import { describeFailure } from '../../cli/output/format-failure.ts';
import { formatJson } from '../../cli/output/format-json.ts';
import { renderRowsWithTemplate } from '../../cli/output/template-rows.ts';
import { listWarningsToPrint, printWarnings } from '../../cli/output/warnings.ts';
import { getQuestion } from '../../cli/review-change.ts';
import { reportResult } from '../../cli/run-action.ts';
import type { Session } from '../../cli/session.ts';

const failed: OperationFieldsFragment = {
  id: 'op',
  action: 'rollMaintenance',
  state: 'FAILED',
  dryRun: false,
  unchanged: false,
  reason: 'patch',
  overrides: ['MANAGER_OUTAGE'],
  startedAt: '2026-01-01T00:00:00Z',
  endedAt: null,
  observedAt: null,
  actor: { name: 'admin' },
  cluster: null,
  guards: [{ guard: 'MANAGER_OUTAGE', message: 'the only manager restarts' }],
  warnings: [],
  failure: { code: 'NOT_BACK', message: 'w1 is not back', hint: 'check the machine', retryable: false },
  impact: null,
  progress: null,
  targets: [],
  steps: [],
};

it('prints the hint of a failure instead of a guard that was overridden', () => {
  expect(describeFailure(failed)).toMatch(/check the machine/i);
  expect(describeFailure(failed)).not.toContain('manager-outage');
});

it('lists only the blocking guards, but keeps earlier overrides in the flag', () => {
  const text = describeFailure({
    ...failed,
    guards: [...failed.guards, { guard: 'LOCAL_DATA', message: 'db moves' }],
  });
  expect(text.match(/^Error: .*/gm)).toEqual(['Error: w1 is not back', 'Error: db moves']);
  expect(text).toContain('--override manager-outage,local-data');
});

const step = (text: string, command: string | null, ask: string | null = null) => ({ text, command, ask });
const subject = (name: string) => ({ kind: 'SERVICE', name, detail: 'leaves its volume', nextStep: null });
const risk = {
  message: 'a long sentence',
  title: 'services leave their data',
  nextSteps: [step('Keep the data', 'skep maintenance roll w1', 'an operator')],
};
const guards = [{ ...risk, guard: 'LOCAL_DATA' as const, subjects: [subject('db')] }];
const warnings = ['db', 'cache', 'queue'].map((name) => ({
  ...risk,
  code: 'LOCAL_DATA',
  target: name,
  subjects: [subject(name)],
}));
const refused: OperationFieldsFragment = {
  ...failed,
  state: 'REFUSED',
  overrides: [],
  guards,
  warnings,
  failure: { code: 'LOCAL_DATA', message: risk.message, hint: 'use override', retryable: false },
};

it('prints the cause, a line for each subject, the steps with whom to ask, and the code last', () => {
  expect(describeFailure(refused).split('\n')).toEqual([
    'Error: services leave their data',
    '  db leaves its volume',
    'Hint: Keep the data. Ask an operator to run: skep maintenance roll w1',
    "To do it anyway: --override local-data --reason '…'",
    'Operation: op',
    'Code: LOCAL_DATA (REFUSED)',
  ]);
});

it('warns once, and only of the risks that no guard states', () => {
  const lines: string[] = [];
  const printed = new Set<string>();
  const output = { err: (line: string) => void lines.push(line) };
  printWarnings(output, listWarningsToPrint(refused), printed);
  printWarnings(output, listWarningsToPrint(refused), printed);
  expect(lines).toEqual([
    'Warning: services leave their data (LOCAL_DATA)',
    '  cache leaves its volume',
    '  queue leaves its volume',
  ]);
});

it('states once what several warnings say about a service, with all their codes', () => {
  const subjects = [{ ...subject('web'), detail: 'stops and stays down: no node fits' }];
  const titles = { SERVICE_GAP: 'web would be interrupted', SERVICE_STOPS: 'web stops and stays down' };
  const lines: string[] = [];
  printWarnings(
    { err: (line) => void lines.push(line) },
    Object.entries(titles).map(([code, title]) => ({ code, title, message: 'a sentence', subjects })),
  );
  expect(lines).toEqual(['Warning: web stops and stays down: no node fits (SERVICE_STOPS, SERVICE_GAP)']);
});

it('prints the cause of a refusal and its steps before other warnings', async () => {
  const lines: string[] = [];
  const session = {
    isPretty: { out: false, err: false },
    err: (text: string) => void lines.push(...text.split('\n')),
  };
  await reportResult(session as Session, { operation: refused, payload: refused });
  expect(lines.flatMap((line) => /^[A-Z]\w+(?=:)/.exec(line) ?? [])).toEqual([
    'Error',
    'Hint',
    'Warning',
    'Operation',
    'Code',
  ]);
});

it('says of a restored service only that it was rolled back', () => {
  const failure = { code: 'ROLLED_BACK', message: 'was rolled back, because api failed', hint: null };
  const targets = ['web', 'db'].map((name) => ({
    kind: 'SERVICE',
    id: name,
    name,
    state: 'SKIPPED' as const,
    unchanged: false,
    failure,
  }));
  expect(describeFailure({ ...failed, targets })).toContain('\n  web was rolled back, because api failed\n');
});

it('starts with the cause of a partial failure, also if an older server sends only a count', () => {
  const target = (name: string, message: string | null) => ({
    kind: 'NODE',
    id: name,
    name,
    unchanged: false,
    state: message === null ? ('SUCCEEDED' as const) : ('FAILED' as const),
    failure: message === null ? null : { code: 'NOT_BACK', message, hint: null },
  });
  const text = describeFailure({
    ...failed,
    failure: { code: 'PARTIAL', message: '2 of 3 targets failed: w1 is off', hint: null, retryable: false },
    targets: [target('w1', 'w1 is off'), target('w2', null), target('w3', 'it does not answer')],
  });
  expect(text).toBe(
    'Error: w1 is off\n  w3 failed: it does not answer\nOperation: op\nCode: PARTIAL, NOT_BACK (FAILED)',
  );
});

it('keeps titles, subjects and steps out of the JSON', () => {
  expect(JSON.parse(formatJson(refused)).guards).toEqual([{ guard: 'LOCAL_DATA', message: risk.message }]);
});

it('keeps the template field .Targets of 0.3.0 for the column OBJECTS', () => {
  const columns = [['OBJECTS', (name: string) => name]] as const;
  const lines = renderRowsWithTemplate(
    '{{.Targets}}',
    ['w1'],
    columns,
    () => ({}),
    () => '',
  );
  expect(lines).toEqual(['w1']);
});

const toImpact = (stoppedServices: string[], isCertain = true) =>
  ({
    servicesWithGap: ['web'],
    stoppedServices,
    services: stoppedServices.map((name) => ({ name, isCertain })),
  }) as OperationFieldsFragment['impact'];
const stopWarning = { code: 'SERVICE_STOPS', message: '', target: null, subjects: [subject('db')] };

it.each<[string, Partial<OperationFieldsFragment>, string | null]>([
  ['a restart', { impact: toImpact([]) }, null],
  ['a removal', { impact: toImpact(['web', 'db']) }, 'This stops db, web. Continue?'],
  ['a possible stop', { impact: toImpact(['db'], false) }, 'This may stop db. Continue?'],
  ['a stop that only a warning names', { warnings: [stopWarning] }, 'This stops db. Continue?'],
  [
    'an overridden stop',
    {
      impact: toImpact(['db']),
      warnings: [stopWarning],
      guards: [{ guard: 'PROTECTED_SERVICE', message: '' }],
    },
    'This stops db. Continue?',
  ],
  ['a risk to data', { warnings: [{ code: 'LOCAL_DATA', message: '', target: null }] }, 'Continue?'],
])('chooses the question before %s', (_, dryRun, question) => {
  expect(getQuestion({ ...failed, ...dryRun })).toBe(question);
});

it('leaves the stopped services out of the JSON for scripts', () => {
  expect(formatJson({ ...failed, impact: toImpact(['db']) })).not.toContain('stoppedServices');
});
