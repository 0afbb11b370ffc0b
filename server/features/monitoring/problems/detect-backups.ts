// Detects backups that are missing, fail or are late, and a changed audit log that a backup has found.

import { formatTime } from '../../../../shared/format-time.ts';
import { sh } from '../../../../shared/shell-quote.ts';
import { nextStep, viewStep } from '../../../platform/next-step.ts';
import { skep } from '../../../platform/steps/skep.ts';
import type { BackupSchedule } from '../../admin/backup/schedule.ts';
import type { DetectedProblem } from './problem.ts';

export type BackupSource = Pick<BackupSchedule, 'folder' | 'isDue' | 'getStatus'>;

const maxManualAgeMs = 7 * 86_400_000;
const maxDelayMs = 3_600_000;

const common = {
  severity: 'WARNING',
  clusterId: null,
  subject: { kind: 'SERVER', id: 'backup', name: 'backups' },
  since: null,
  graceMs: 0,
} as const;

const detectMissingBackup = (
  { folder, isDue, getStatus }: BackupSource,
  now: Date,
): DetectedProblem | null => {
  const { last, failure } = getStatus();
  const lastBackup = last ? `the last backup is from ${formatTime(last.at)}` : 'the server has no backup';
  if (folder === null)
    return last && now.getTime() - last.at.getTime() < maxManualAgeMs
      ? null
      : {
          ...common,
          kind: 'NO_BACKUP',
          severity: 'NOTE',
          what: lastBackup,
          cause: 'no backups are scheduled',
          next: nextStep('Set SKEP_BACKUP_DIR on the server and restart it'),
        };
  if (!isDue()) return null;
  const next = nextStep('On the server, check the backup folder', sh`df -h ${folder}; ls -la ${folder}`);
  // One failure can be a collision with a manual backup, and is retried after a minute.
  if (failure && failure.count > 1)
    return {
      ...common,
      kind: 'BACKUP_FAILED',
      topic: 'BACKUP',
      what: `backups fail, and ${lastBackup}`,
      since: failure.since,
      cause: failure.message,
      next,
    };
  return {
    ...common,
    kind: 'BACKUP_OVERDUE',
    topic: 'BACKUP',
    what: `a backup is overdue, and ${lastBackup}`,
    cause: 'it has not ended within an hour; its disk may hang',
    next,
    graceMs: maxDelayMs,
  };
};

export const detectBackupProblems = (backups: BackupSource, now: Date): DetectedProblem[] => {
  const missing = detectMissingBackup(backups, now);
  const auditFault = backups.getStatus().last?.auditFault;
  const findings = missing ? [missing] : [];
  if (auditFault)
    findings.push({
      ...common,
      kind: 'AUDIT_CHECK_FAILED',
      what: 'the audit log failed its check during the last backup',
      cause: auditFault,
      next: viewStep('Keep your older backups, and check the log', skep.verifyAudit()),
    });
  return findings;
};
