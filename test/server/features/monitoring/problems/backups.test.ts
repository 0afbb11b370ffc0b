// The backup findings that need a hanging disk or weeks of waiting.
import { expect, it } from 'vitest';
import { detectBackupProblems } from '../../../../../server/features/monitoring/problems/detect-backups.ts';

const last = { at: new Date('2027-01-01T03:00Z'), file: null, isEncrypted: false, auditFault: null };
const detect = (folder: string | null, isDue: boolean, now: string, failures = 0) => {
  const failure = failures > 0 ? { since: last.at, count: failures, message: 'no space left' } : null;
  const getStatus = () => ({ last, lastScheduled: null, failure });
  return detectBackupProblems({ folder, isDue: () => isDue, getStatus }, new Date(now));
};

it('gives a due backup an hour, and one retry', () => {
  expect(detect('/backup', false, '2027-01-02')).toEqual([]);
  const overdue = [{ kind: 'BACKUP_OVERDUE', severity: 'WARNING', since: null, graceMs: 3_600_000 }];
  expect(detect('/backup', true, '2027-01-03')).toMatchObject(overdue);
  expect(detect('/backup', true, '2027-01-03', 1)).toMatchObject(overdue);
  expect(detect('/backup', true, '2027-01-03', 2)).toMatchObject([{ kind: 'BACKUP_FAILED', graceMs: 0 }]);
});

it('notes a manual backup that is a week old', () => {
  expect(detect(null, false, '2027-01-08')).toEqual([]);
  expect(detect(null, false, '2027-01-09')).toMatchObject([
    { kind: 'NO_BACKUP', severity: 'NOTE', what: 'the last backup is from 2027-01-01 03:00 UTC' },
  ]);
});
