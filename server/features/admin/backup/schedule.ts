// Makes a backup at an interval, retries a failed one, and deletes old ones.
import { mkdir } from 'node:fs/promises';
import { join } from 'node:path';
import { getErrorMessage } from '../../../../shared/error-message.ts';
import { createLoop } from '../../../platform/loop.ts';
import type { Platform } from '../../../platform/platform.ts';
import { toBackupError } from './backup-error.ts';
import { runBackupProcess } from './backup-process.ts';
import { deleteOldBackups, formatBackupName } from './file-names.ts';
import type { BackupHistory } from './history.ts';

/** The settings from `server/config/config.ts`. */
export type BackupSettings = {
  dataDir: string;
  database: string | null;
  backupDir: string | null;
  backupHours: number;
  backupRecipient: readonly string[] | null;
  maxBackups: number;
};

export type BackupSchedule = ReturnType<typeof createBackupSchedule>;

/** The date is read again after this time, because it can jump. */
const pollIntervalMs = 10_000;
const minRetryMs = 60_000;
const maxRetryMs = 3_600_000;

/** @param program the script of `skep-server`. */
export const createBackupSchedule = ({
  settings,
  history,
  serverId,
  publicKey,
  program,
  listAdoptionTimes,
  clock,
  log,
}: Pick<Platform, 'clock' | 'log'> & {
  settings: BackupSettings;
  history: BackupHistory;
  serverId: string;
  publicKey: string;
  program: string;
  /** When Skep created or adopted each of its clusters. */
  listAdoptionTimes: () => Date[];
}) => {
  const { backupDir, dataDir, database, maxBackups } = settings;
  const recipients = settings.backupRecipient ?? [];
  const intervalMs = settings.backupHours * 3_600_000;
  const destination = [backupDir, publicKey, ...recipients].join(' ');
  const logUnrecorded = (err: unknown): void => log.error({ err }, 'a backup could not be recorded');

  /**
   * A backup is also due at once with another folder, recipient or server key, and after the clock was set back. So it is
   * after an adoption, because a new server's first backup has no hosts.
   */
  const isDue = (): boolean => {
    if (backupDir === null) return false;
    const last = history.getStatus().lastScheduled;
    if (last?.destination !== destination) return true;
    const now = clock.now();
    if (Math.abs(now.getTime() - last.at.getTime()) >= intervalMs) return true;
    // An adoption with a future date would otherwise replace all backups within minutes.
    return listAdoptionTimes().some((time) => time > last.at && time <= now);
  };

  const backUp = async (folder: string): Promise<void> => {
    const at = clock.now();
    const name = formatBackupName(at, recipients.length > 0, serverId);
    const file = join(folder, name);
    await mkdir(folder, { recursive: true, mode: 0o700 });
    const report = await runBackupProcess({ program, dataDir, database, file, recipients }, loop.signal);
    await deleteOldBackups(folder, { serverId, newest: name, maxCount: maxBackups });
    log.info({ file }, 'a backup is saved and verified');
    await history.recordSuccess(report, { at, destination }).catch(logUnrecorded);
  };

  let retryMs = minRetryMs;
  /** @returns the milliseconds until the next attempt. */
  const recordFailure = async (cause: unknown): Promise<number> => {
    const reason = getErrorMessage(toBackupError(cause, backupDir ?? ''));
    log.error({ reason }, 'a backup failed');
    await history.recordFailure(reason).catch(logUnrecorded);
    const delayMs = Math.min(retryMs, intervalMs);
    retryMs = Math.min(2 * retryMs, maxRetryMs);
    return delayMs;
  };
  const firstRun = Promise.withResolvers<void>();
  const onError = (cause: unknown): Promise<number> => recordFailure(cause).finally(firstRun.resolve);
  const loop = createLoop({ intervalMs: pollIntervalMs, onError, clock });

  return {
    /** Null if no backups are scheduled. */
    folder: backupDir,
    isDue,
    /** Returns null if no backups are scheduled, or one is due. */
    getNextAt: (): Date | null => {
      const last = history.getStatus().lastScheduled;
      return backupDir === null || !last || isDue() ? null : new Date(last.at.getTime() + intervalMs);
    },
    getStatus: history.getStatus,
    /** Resolves once a backup that was due at the start has been made or has failed. */
    firstRun: firstRun.promise,
    start: (): void => {
      if (backupDir === null) {
        firstRun.resolve();
        return;
      }
      loop.start(async () => {
        if (isDue()) await backUp(backupDir);
        retryMs = minRetryMs;
        firstRun.resolve();
      });
    },
    stop: loop.stop,
  };
};
