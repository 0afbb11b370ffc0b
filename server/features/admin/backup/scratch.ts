// Provides a private temporary folder for a backup. The next backup removes whatever a killed one left
// behind.
import { existsSync, mkdirSync, mkdtempSync, readdirSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { DatabaseError } from '../../../platform/database/database-error.ts';
import { lockFile } from '../../../platform/database/lock-file.ts';
import { BackupError, toBackupError } from './backup-error.ts';

/**
 * The folder is created next to the output file, because the final rename works only within one file system.
 */
const scratchFolderName = '.skep-backup.part';

/** Removes the folder after `work`, and also if the process exits or receives SIGINT or SIGTERM. */
const withCleanup = async <T>(folder: string, work: (folder: string) => Promise<T>): Promise<T> => {
  const remove = (): void => rmSync(folder, { recursive: true, force: true });
  const exit = (): never => process.exit(2);
  process.once('exit', remove);
  for (const signal of ['SIGINT', 'SIGTERM'] as const) process.once(signal, exit);
  try {
    return await work(folder);
  } finally {
    process.off('exit', remove);
    for (const signal of ['SIGINT', 'SIGTERM'] as const) process.off(signal, exit);
    remove();
  }
};

/**
 * @param parentDir where to create the folder; only one backup at a time can use it. Null selects the
 * system's temporary folder.
 */
export const withScratchFolder = async <T>(
  parentDir: string | null,
  work: (folder: string) => Promise<T>,
): Promise<T> => {
  if (parentDir === null) return withCleanup(mkdtempSync(join(tmpdir(), 'skep-backup-')), work);
  const folder = join(parentDir, scratchFolderName);
  try {
    if (!existsSync(folder)) mkdirSync(folder, { mode: 0o700 });
    const lock = lockFile(join(folder, 'one'));
    try {
      for (const leftover of readdirSync(folder))
        if (!leftover.startsWith('one.lock')) rmSync(join(folder, leftover), { recursive: true });
      return await withCleanup(folder, work);
    } finally {
      lock.release();
    }
  } catch (error) {
    if (error instanceof DatabaseError && error.code === 'DATABASE_IN_USE')
      throw new BackupError(
        'cannot',
        `another backup is being written to ${parentDir}; wait until it is done`,
      );
    throw toBackupError(
      error instanceof DatabaseError && error.cause !== undefined ? error.cause : error,
      parentDir,
    );
  }
};
