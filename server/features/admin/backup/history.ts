// Records each backup in the audit log, and remembers the last one.
import * as z from 'zod';
import { systemActor } from '../../../audit/actor.ts';
import type { AuditDeps } from '../../../audit/deps.ts';
import { readSetting, writeSetting } from '../../../platform/database/metadata.ts';

/** What `skep-server backup` reports to the running server. */
export const backupReportSchema = z.object({
  /** Null if the backup went to standard output. */
  file: z.string().nullable(),
  isEncrypted: z.boolean(),
  auditFault: z.string().nullable(),
});
export type BackupReport = z.infer<typeof backupReportSchema>;

const statusSchema = z.object({
  last: backupReportSchema.extend({ at: z.coerce.date() }).nullable(),
  /** `destination` identifies the folder, the server's key and the recipients. */
  lastScheduled: z.object({ at: z.coerce.date(), destination: z.string() }).nullable(),
  /** The scheduled attempts that failed since the last success. */
  failure: z.object({ since: z.coerce.date(), count: z.number(), message: z.string() }).nullable(),
});
export type BackupStatus = z.infer<typeof statusSchema>;

export type BackupHistory = Awaited<ReturnType<typeof openBackupHistory>>;

const settingKey = 'backupStatus';

export const openBackupHistory = async ({ db, events, audit, clock }: Omit<AuditDeps, 'log'>) => {
  const stored = await readSetting(db, settingKey);
  // The status changes in memory first, because backups matter most when the database cannot be written.
  let status: BackupStatus =
    stored === null
      ? { last: null, lastScheduled: null, failure: null }
      : statusSchema.parse(JSON.parse(stored));
  return {
    getStatus: (): BackupStatus => status,
    /** @param scheduled is left out for a manual backup. */
    recordSuccess: async (report: BackupReport, scheduled?: BackupStatus['lastScheduled']): Promise<void> => {
      const last = { ...report, at: clock.now() };
      status = scheduled ? { last, lastScheduled: scheduled, failure: null } : { ...status, last };
      await events.transact(async (tx, emit) => {
        writeSetting(tx.$sql, settingKey, JSON.stringify(status));
        const input = { ...report, isScheduled: scheduled !== undefined };
        await audit.append(tx, emit, { phase: 'OBSERVED', action: 'backup', actor: systemActor, input });
      });
    },
    recordFailure: async (message: string): Promise<void> => {
      const { since = clock.now(), count = 0 } = status.failure ?? {};
      status = { ...status, failure: { since, count: count + 1, message } };
      await db.write(async (tx) => writeSetting(tx.$sql, settingKey, JSON.stringify(status)));
    },
  };
};
