// Restores a backup into a data folder. The folder itself stays in place, because it may be a mount point.
// Its previous content is moved into a subfolder and the restored files are moved in. After a crash, the next
// restore completes the move.
import {
  chmodSync,
  existsSync,
  lchownSync,
  mkdirSync,
  readdirSync,
  realpathSync,
  renameSync,
  rmdirSync,
  rmSync,
  statSync,
} from 'node:fs';
import { dirname, join } from 'node:path';
import { createFolder } from '../../../../shared/create-folder.ts';
import { syncPath } from '../../../../shared/sync-path.ts';
import { DatabaseError } from '../../../platform/database/database-error.ts';
import { markAsRestored } from '../../../platform/database/generation.ts';
import { lockFile } from '../../../platform/database/lock-file.ts';
import { openSqlite } from '../../../platform/database/open-sqlite.ts';
import { failpoint } from '../../../platform/failpoints.ts';
import { cannotProceed, toBackupError } from './backup-error.ts';
import {
  databaseFileName,
  isHalfRestored,
  manifestFileName,
  previousContentPrefix,
  restoreMovingFolder,
  restoreReadyFolder,
  restoreStagingFolder,
} from './data-folder.ts';
import type { Manifest } from './manifest.ts';
import { type PendingRevocations, readPendingRevocations } from './pending-revocations.ts';
import { carryOverAccess } from './replaced-access.ts';
import { carryOverEnrolments } from './replaced-enrolments.ts';
import { type ReadOptions, unpackAndVerify } from './verify.ts';

/** Entries that a restore does not count as content and never moves. */
const isIgnored = (name: string): boolean =>
  name.startsWith(`${databaseFileName}.lock`) ||
  name === 'lost+found' ||
  [restoreStagingFolder, restoreReadyFolder, restoreMovingFolder].includes(name) ||
  name.startsWith(previousContentPrefix);

const listContent = (data: string): string[] => readdirSync(data).filter((name) => !isIgnored(name));

const moveAll = (names: readonly string[], from: string, to: string): void => {
  // The database is moved last: without it, a partial folder cannot be mistaken for a complete one.
  const rank = (name: string): number => Number(name === databaseFileName);
  for (const name of [...names].sort((a, b) => rank(a) - rank(b)))
    renameSync(join(from, name), join(to, name));
  if (names.length > 0) for (const folder of [to, from]) syncPath(folder);
};

/**
 * The server's user owns the data folder and must also own the files that root creates in it. Symbolic links
 * are not followed.
 */
export const chownToFolderOwner = (data: string, path: string): void => {
  const { uid, gid } = statSync(data);
  if (process.getuid?.() === 0) lchownSync(path, uid, gid);
};

export const formatTimestamp = (time: Date): string =>
  `${time.toISOString().slice(0, 19).replaceAll(/[-:]/g, '')}Z`;

/** @returns the folder that holds the previous content, or null if there was none. */
const finishRestore = async (data: string): Promise<string | null> => {
  let previousContentDir: string | null = null;
  if (existsSync(join(data, restoreReadyFolder))) {
    // The name is the same on every retry, because the unpacked folder does not change until its files are
    // moved.
    const folder = join(
      data,
      previousContentPrefix + formatTimestamp(statSync(join(data, restoreReadyFolder)).mtime),
    );
    const previousFiles = listContent(data);
    if (previousFiles.length > 0) {
      mkdirSync(folder, { recursive: true, mode: 0o700 });
      chownToFolderOwner(data, folder);
    }
    moveAll(previousFiles, data, folder);
    if (existsSync(folder)) previousContentDir = folder;
    await failpoint('restore.oldMoved');
    renameSync(join(data, restoreReadyFolder), join(data, restoreMovingFolder));
    syncPath(data);
  }
  const from = join(data, restoreMovingFolder);
  moveAll(readdirSync(from), from, data);
  rmdirSync(from);
  syncPath(data);
  return previousContentDir;
};

const makePrivate = (data: string, folder: string): void => {
  for (const name of readdirSync(folder, { recursive: true }).map(String)) {
    const path = join(folder, name);
    const isFolder = statSync(path).isDirectory();
    chmodSync(path, isFolder ? 0o700 : name === 'tls-certificate.pem' ? 0o644 : 0o600);
    chownToFolderOwner(data, path);
    syncPath(path);
  }
  chownToFolderOwner(data, folder);
  syncPath(folder);
};

const readFormerGenerations = (file: string): string[] => {
  const db = openSqlite(file, { readonly: true });
  try {
    const text = db
      .prepare<string>(`SELECT value FROM Setting WHERE key = 'formerGenerations'`)
      .pluck()
      .get();
    return JSON.parse(text ?? '[]');
  } finally {
    db.close();
  }
};

export type RestoreResult = {
  /** Null if an interrupted restore was finished instead, and this backup was not read. */
  manifest: Manifest | null;
  /** The folder that holds the previous content, or null if there was none. */
  previousContentDir: string | null;
  /** Whether the server may suspend enrolments, because it is unknown if they were revoked after the backup. */
  maySuspendEnrolments: boolean;
  /** Null if an earlier version began the interrupted restore. */
  pendingRevocations: PendingRevocations | null;
};

const restoreInto = async (
  data: string,
  { from, force, ...options }: ReadOptions & { from: string; force: boolean },
): Promise<RestoreResult> => {
  if (isHalfRestored(data)) {
    const previousContentDir = await finishRestore(data);
    const pendingRevocations = readPendingRevocations(data);
    return { manifest: null, previousContentDir, maySuspendEnrolments: true, pendingRevocations };
  }
  if (listContent(data).length > 0 && !force)
    throw cannotProceed(
      `${data} is not empty; use another folder, or --force to move its content aside (nothing is deleted)`,
    );
  const folder = join(data, restoreStagingFolder);
  rmSync(folder, { recursive: true, force: true });
  mkdirSync(folder, { mode: 0o700 });
  try {
    const manifest = await unpackAndVerify(from, folder, options);
    rmSync(join(folder, manifestFileName));
    const generationFile = join(data, 'generation.json');
    markAsRestored({
      folder,
      database: { ...manifest, former: readFormerGenerations(join(folder, databaseFileName)) },
      replaced: existsSync(generationFile) ? generationFile : null,
      why: `restored from the backup of ${manifest.madeAt}`,
    });
    const maySuspendEnrolments = carryOverEnrolments(data, folder, manifest);
    const pendingRevocations = carryOverAccess(data, folder, manifest);
    makePrivate(data, folder);
    await failpoint('restore.unpacked');
    renameSync(folder, join(data, restoreReadyFolder));
    syncPath(data);
    await failpoint('restore.whole');
    return {
      manifest,
      previousContentDir: await finishRestore(data),
      maySuspendEnrolments,
      pendingRevocations,
    };
  } finally {
    rmSync(folder, { recursive: true, force: true });
  }
};

/**
 * @param data the data folder, which is created if it is missing.
 * @param force moves existing content aside.
 * @throws BackupError if the restore fails; nothing was changed. After a crash, the restore must be run
 * again.
 */
export const restoreBackup = async ({
  from,
  data,
  ...options
}: ReadOptions & { from: string; data: string; force: boolean }): Promise<RestoreResult> => {
  if (!existsSync(from)) throw cannotProceed(`the file ${from} does not exist`);
  if (!existsSync(dirname(data))) throw cannotProceed(`the folder ${dirname(data)} does not exist`);
  try {
    createFolder(data);
    const lock = lockFile(join(data, databaseFileName));
    try {
      if (dirname(lock.path) === realpathSync(data)) chownToFolderOwner(data, lock.path);
      return await restoreInto(data, { from, ...options });
    } finally {
      lock.release();
    }
  } catch (error) {
    if (error instanceof DatabaseError && error.code === 'DATABASE_IN_USE')
      throw cannotProceed(`a server is running on ${data}; stop it first`);
    throw toBackupError(
      error instanceof DatabaseError && error.cause !== undefined ? error.cause : error,
      data,
    );
  }
};
