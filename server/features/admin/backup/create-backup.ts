// Creates a backup of a data folder, whether or not its server is running, and verifies it before reporting
// success.
import {
  accessSync,
  constants,
  createWriteStream,
  existsSync,
  mkdirSync,
  readdirSync,
  renameSync,
  statSync,
  symlinkSync,
} from 'node:fs';
import { dirname, join, resolve } from 'node:path';
import type { Writable } from 'node:stream';
import { syncPath } from '../../../../shared/sync-path.ts';
import { findSealedFile } from '../../../audit/sealed-file.ts';
import { backUpDatabase } from '../../../platform/database/back-up.ts';
import { openSqlite } from '../../../platform/database/open-sqlite.ts';
import { failpoint } from '../../../platform/failpoints.ts';
import { decryptFile, packBackup, verifyArchive } from './archive.ts';
import { cannotProceed, toBackupError } from './backup-error.ts';
import { assertHasData } from './check-database.ts';
import { copyKeyFile } from './copy-key-file.ts';
import {
  databaseFileName,
  isKeyFile,
  isMovedToPostgres,
  listUnexpectedFiles,
  sealedFolderName,
  serverKeyFileName,
} from './data-folder.ts';
import { createEncryption } from './encryption.ts';
import { formatBackupName } from './file-names.ts';
import { withPostgresSnapshot, writeSqliteFolder } from './from-postgres.ts';
import { formatVersion, type Manifest } from './manifest.ts';
import { withScratchFolder } from './scratch.ts';
import { readPostgresState, readSqliteState } from './stored-state.ts';
import { verifyDataFolder } from './verify-data-folder.ts';

export type BackupResult = {
  manifest: Manifest;
  /** Null if the backup was written to a stream. */
  file: string | null;
  /** Entries of the data folder that no rule covers. They are not in the backup. */
  skippedFiles: readonly string[];
};

/**
 * A rotation changes the database, then the TLS files, then the server's key. A backup copies them in the opposite
 * order, so the only possible mismatch is a retired key, which the verification refuses.
 */
const stageKeys = (dataDir: string, folder: string): void => {
  const names = readdirSync(dataDir).filter(isKeyFile);
  names.sort((a, b) => Number(b === serverKeyFileName) - Number(a === serverKeyFileName));
  for (const name of names) copyKeyFile(join(dataDir, name), join(folder, name));
};

/**
 * Copies the database first: every sealed file that the copy references already exists by then and never
 * changes.
 */
const stageDatabase = (dataDir: string, folder: string): void => {
  const db = openSqlite(join(dataDir, databaseFileName), { readonly: true, timeoutMs: 10_000 });
  try {
    backUpDatabase(db, join(folder, databaseFileName));
  } finally {
    db.close();
  }
  const copy = openSqlite(join(folder, databaseFileName), { readonly: true });
  try {
    const names = copy.prepare<string>('SELECT file FROM AuditSeal').pluck().all();
    if (names.length > 0) mkdirSync(join(folder, sealedFolderName), { mode: 0o700 });
    for (const name of names) {
      const path = findSealedFile(resolve(dataDir, sealedFolderName), name);
      if (path !== null) symlinkSync(path, join(folder, sealedFolderName, name));
    }
  } finally {
    copy.close();
  }
};

/** A path with a trailing slash, such as `/backup/`, is a folder even if it does not exist yet. */
const resolveOutputFile = (to: string, name: string): string => {
  try {
    if (to.endsWith('/')) mkdirSync(to, { recursive: true, mode: 0o700 });
  } catch (error) {
    throw toBackupError(error, to);
  }
  return existsSync(to) && statSync(to).isDirectory() ? join(to, name) : to;
};

/**
 * @param to a file, a folder or a stream. A file gets its final name only after it is complete, verified and
 * synced to disk.
 * @param force replaces an existing file.
 * @throws BackupError
 */
export const createBackup = async ({
  data,
  postgres,
  to,
  force,
  recipients,
  migrations,
  version,
  now,
}: {
  data: string;
  /** The URL of the PostgreSQL database, or null if the data is in SQLite in the data folder. */
  postgres: string | null;
  to: string | Writable;
  force: boolean;
  /** The age public keys to encrypt to. Without any, the backup is not encrypted. */
  recipients: readonly string[];
  /** The folder with this version's migrations. */
  migrations: string;
  version: string;
  now: Date;
}): Promise<BackupResult> => {
  try {
    accessSync(join(data, postgres === null ? databaseFileName : serverKeyFileName), constants.R_OK);
  } catch (error) {
    if (error instanceof Error && 'code' in error && error.code === 'ENOENT')
      throw cannotProceed(
        isMovedToPostgres(data)
          ? `the data of ${data} was moved to PostgreSQL; set SKEP_DATABASE or --database`
          : `there is no ${postgres === null ? databaseFileName : serverKeyFileName} in ${data}; set the server’s data folder with --data or SKEP_DATA_DIR`,
      );
    throw toBackupError(error, data);
  }
  if (postgres === null && statSync(join(data, databaseFileName)).size === 0)
    assertHasData(data, readSqliteState(data));
  const encryption = recipients.length > 0 ? await createEncryption(recipients) : null;
  const file =
    typeof to === 'string' ? resolveOutputFile(to, formatBackupName(now, encryption !== null)) : null;
  if (file !== null && existsSync(file) && !force)
    throw cannotProceed(`${file} already exists; use another name, or --force to replace it`);
  if (file !== null && !existsSync(dirname(file)))
    throw cannotProceed(`the folder ${dirname(file)} does not exist`);
  /** The copy is made in `scratch`. The file is written in `outputDir`, on its final file system. */
  const write = async (scratch: string, outputDir: string): Promise<BackupResult> => {
    let currentDir = scratch;
    const folder = join(scratch, 'data');
    mkdirSync(folder, { mode: 0o700 });
    try {
      stageKeys(data, folder);
      await failpoint('backup.keysCopied');
      if (postgres === null) stageDatabase(data, folder);
      else {
        const exportDir = join(scratch, 'rows');
        mkdirSync(exportDir, { mode: 0o700 });
        await withPostgresSnapshot(postgres, async (session) => {
          assertHasData(data, await readPostgresState(session.query));
          await writeSqliteFolder(session, exportDir, migrations);
        });
        stageDatabase(exportDir, folder);
      }
      await failpoint('backup.staged');
      const contents = await verifyDataFolder(folder, migrations);
      const metadata = {
        format: 'skep-backup' as const,
        formatVersion,
        skepVersion: version,
        madeAt: now.toISOString(),
        ...contents,
      };
      const leftOut = listUnexpectedFiles(data);
      if (typeof to !== 'string')
        return {
          manifest: await packBackup(folder, metadata, to, encryption?.encrypt),
          file: null,
          skippedFiles: leftOut,
        };
      currentDir = outputDir;
      const partialFile = join(outputDir, 'backup.part');
      const manifest = await packBackup(
        folder,
        metadata,
        createWriteStream(partialFile, { mode: 0o600, flush: true }),
        encryption?.encrypt,
      );
      currentDir = scratch;
      const archive = encryption ? join(scratch, 'decrypted.part') : partialFile;
      if (encryption) await decryptFile(partialFile, archive, encryption.decrypt);
      await verifyArchive(archive, manifest);
      await failpoint('backup.packed');
      renameSync(partialFile, file ?? to);
      syncPath(dirname(file ?? to));
      return { manifest, file, skippedFiles: leftOut };
    } catch (error) {
      throw toBackupError(error, dirname(currentDir));
    }
  };
  // The folder of encrypted backups may be readable by others, so nothing unencrypted is ever written there.
  return withScratchFolder(file === null ? null : dirname(file), (outputDir) =>
    encryption && file !== null
      ? withScratchFolder(null, (scratch) => write(scratch, outputDir))
      : write(outputDir, outputDir),
  );
};
