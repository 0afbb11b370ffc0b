// Verifies an existing backup: unpacks it into a temporary folder, runs the same checks as at its creation,
// and removes the folder.
import { existsSync } from 'node:fs';
import { isDeepStrictEqual } from 'node:util';
import { unpackBackup } from './archive.ts';
import { BackupError, cannotProceed, toBackupError } from './backup-error.ts';
import type { Manifest } from './manifest.ts';
import { withScratchFolder } from './scratch.ts';
import { verifyDataFolder } from './verify-data-folder.ts';

export type ReadOptions = {
  /** The folder with this version's migrations. */
  migrations: string;
  /** The file with the private key of an encrypted backup. */
  identity?: string | undefined;
};

/**
 * Unpacks a backup into an empty folder.
 * @throws BackupError if the backup is invalid or there is not enough space.
 */
export const unpackAndVerify = async (
  file: string,
  folder: string,
  { migrations, identity }: ReadOptions,
): Promise<Manifest> => {
  const { auditFault: recordedFault, ...manifest } = await unpackBackup(file, folder, identity);
  const { format: _, formatVersion: __, madeAt: ___, files: ____, skepVersion, ...expected } = manifest;
  const invalidBackup = (message: string): BackupError =>
    new BackupError('bad', `${message} (it was made by Skep ${skepVersion})`);
  const { auditFault, ...actual } = await verifyDataFolder(folder, migrations).catch((error: unknown) => {
    throw error instanceof BackupError ? invalidBackup(error.message) : error;
  });
  // A log that was valid when the backup was made has been changed in the backup.
  if (auditFault !== undefined && recordedFault === undefined) throw invalidBackup(auditFault);
  if (!isDeepStrictEqual(actual, expected))
    throw new BackupError('bad', 'its database does not match its manifest');
  return { ...manifest, auditFault };
};

/** @throws BackupError */
export const verifyBackup = (file: string, options: ReadOptions): Promise<Manifest> => {
  if (!existsSync(file)) throw cannotProceed(`the file ${file} does not exist`);
  return withScratchFolder(null, async (folder) => {
    try {
      return await unpackAndVerify(file, folder, options);
    } catch (error) {
      throw toBackupError(error, folder);
    }
  });
};
