// Names backup files, and deletes old scheduled ones.
import { readdir, rm } from 'node:fs/promises';
import { join } from 'node:path';
import { encryptedSuffix } from './encryption.ts';

/** The end of an id is its random part. */
const toTag = (serverId: string): string => `-${serverId.slice(-8)}`;

/** @param serverId marks a scheduled backup of this installation. */
export const formatBackupName = (time: Date, isEncrypted: boolean, serverId?: string): string => {
  const timestamp = time.toISOString().slice(0, 19).replaceAll(/[-:]/g, '');
  return `skep-${timestamp}Z${serverId ? toTag(serverId) : ''}.tar.gz${isEncrypted ? encryptedSuffix : ''}`;
};

/**
 * Deletes only scheduled backups of this installation. A server that lost its data has a new id, so its empty
 * backups never replace the good ones.
 * @param newest always stays, even if the clock was set back.
 */
export const deleteOldBackups = async (
  folder: string,
  { serverId, newest, maxCount }: { serverId: string; newest: string; maxCount: number },
): Promise<void> => {
  const older = (await readdir(folder))
    .filter((name) => /^skep-\d{8}T\d{6}Z(-\w+)\.tar\.gz(?:\.age)?$/.exec(name)?.[1] === toTag(serverId))
    .filter((name) => name !== newest)
    .sort()
    .reverse();
  for (const name of older.slice(maxCount - 1)) await rm(join(folder, name), { force: true });
};
