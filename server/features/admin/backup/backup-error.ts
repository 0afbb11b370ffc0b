// Errors that explain to the operator why a backup or restore failed.
import { toSqliteFault } from '../../../platform/database/sqlite-connection.ts';

/**
 * Kind `bad` means that the input is not a valid backup. Kind `cannot` means that the state of this machine
 * prevents the task.
 */
export class BackupError extends Error {
  override readonly name = 'BackupFault';
  readonly kind: 'bad' | 'cannot';

  constructor(kind: 'bad' | 'cannot', message: string, options?: ErrorOptions) {
    super(message, options);
    this.kind = kind;
  }
}

export const cannotProceed = (message: string, cause?: unknown): BackupError =>
  new BackupError('cannot', message, cause === undefined ? {} : { cause });

const getErrorCode = (error: unknown): string =>
  error instanceof Error && 'code' in error && typeof error.code === 'string' ? error.code : '';

/**
 * @param folder the folder that was being written.
 * @returns a {@link BackupError} for known causes, such as a full disk or missing permissions, and otherwise
 * the original error.
 */
export const toBackupError = (error: unknown, folder: string): unknown => {
  if (error instanceof BackupError) return error;
  const code = getErrorCode(error);
  const path = error instanceof Error && 'path' in error ? String(error.path) : folder;
  if (code === 'ENOSPC' || code === 'EDQUOT' || toSqliteFault(error)?.code === 'DISK_FULL')
    return cannotProceed(
      `no space left in ${folder}; free some or use another folder. Nothing was saved`,
      error,
    );
  if (code === 'EACCES' || code === 'EPERM')
    return cannotProceed(`no permission to read or write ${path}; run this as the server’s user`, error);
  if (code === 'EROFS') return cannotProceed(`${path} is on a read-only file system`, error);
  if (code === 'ENOTDIR') return cannotProceed(`${path} is not a folder`, error);
  if (code === 'EISDIR') return cannotProceed('the backup is a folder; name the file in it', error);
  if (code === 'ENOENT') return cannotProceed(`${path} does not exist`, error);
  const fault = toSqliteFault(error);
  return fault ? cannotProceed(fault.message, error) : error;
};
