// Verifies an existing backup: unpacks it into a temporary folder, runs the same checks as at its creation,
// and removes the folder.
import { existsSync } from 'node:fs';
import { isDeepStrictEqual } from 'node:util';
import { unpackBackup } from './archive.ts';
import { BackupError, toBackupError } from './backup-error.ts';
import type { Manifest } from './manifest.ts';
import { withScratchFolder } from './scratch.ts';
import { verifyDataFolder } from './verify-data-folder.ts';

/**
 * Unpacks a backup into an empty folder.
 * @throws BackupError if the backup is invalid or there is not enough space.
 */
export const unpackAndVerify = async (
  file: string,
  folder: string,
  migrations: string,
): Promise<Manifest> => {
  const manifest = await unpackBackup(file, folder);
  const { format: _, formatVersion: __, madeAt: ___, files: ____, skepVersion, ...expected } = manifest;
  const actual = await verifyDataFolder(folder, migrations).catch((error: unknown) => {
    if (error instanceof BackupError)
      throw new BackupError('bad', `${error.message} (it was made by Skep ${skepVersion})`);
    throw error;
  });
  if (!isDeepStrictEqual(actual, expected))
    throw new BackupError('bad', 'its database does not match its manifest');
  return manifest;
};

/** @throws BackupError */
export const verifyBackup = (file: string, migrations: string): Promise<Manifest> => {
  if (!existsSync(file)) throw new BackupError('cannot', `the file ${file} does not exist`);
  return withScratchFolder(null, async (folder) => {
    try {
      return await unpackAndVerify(file, folder, migrations);
    } catch (error) {
      throw toBackupError(error, folder);
    }
  });
};
