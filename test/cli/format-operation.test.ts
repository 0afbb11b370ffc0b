// What the command line prints about the guards of an operation that did not succeed.
import { expect, it } from 'vitest';
import type { OperationFieldsFragment } from '../../cli/generated/documents.ts';
import { describeFailure } from '../../cli/output/format-operation.ts';

const failed: OperationFieldsFragment = {
  id: 'op',
  action: 'rollMaintenance',
  state: 'FAILED',
  dryRun: false,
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
  expect(text.match(/^Guard .*/gm)).toEqual(['Guard local-data: db moves']);
  expect(text).toContain('--override manager-outage,local-data');
});
