// Defines the layout of a data folder and which of its files a backup needs.
import { existsSync, readdirSync } from 'node:fs';
import { join } from 'node:path';

export const databaseFileName = 'skep.db';
/** The SQLite database as it was when the data was moved to PostgreSQL. */
export const movedDatabaseFileName = 'skep.db.before-move';
export const serverKeyFileName = 'server-key.pem';
export const generationFileName = 'generation.json';
export const sealedFolderName = 'sealed';
export const gitCacheFolderName = 'git-cache';
export const revokedLinesFileName = 'revoked-lines';
/** Lists the enrolments that a restore need not suspend, until the server starts. */
export const confirmedEnrolmentsFileName = 'confirmed-enrolments';
/** Lists what was revoked after the backup, until the server starts. */
export const pendingRevocationsFileName = 'pending-revocations.json';
export const manifestFileName = 'manifest.json';

/** Matches the keys and certificates of any subsystem. If one is lost, so is the data that it protects. */
export const isKeyFile = (name: string): boolean => /^[\w-]+\.(pem|key)$/.test(name);

/** Whether a backup may contain the path. A restore never writes any other path. */
export const isBackupPath = (path: string): boolean =>
  path === manifestFileName || path === databaseFileName || isKeyFile(path) || /^sealed\/[\w.-]+$/.test(path);

/**
 * Files that are deliberately not backed up: the live database files, which the copy replaces;
 * `generation.json`, which the server uses to detect an older database; the lists of revocations and confirmed install
 * commands, which must outlast a restore; copies from before a migration, a restore, a fresh start or a rotation; the cache of git repositories; and the socket.
 */
const isExcluded = (name: string): boolean =>
  /^skep\.db(-wal|-shm|\.lock.*|\.before-.*)?$/.test(name) ||
  name.startsWith(`${serverKeyFileName}.before-`) ||
  name === generationFileName ||
  name === revokedLinesFileName ||
  name === confirmedEnrolmentsFileName ||
  name === pendingRevocationsFileName ||
  name === 'lost+found' ||
  name === gitCacheFolderName ||
  /\.(new|part|sock)$/.test(name) ||
  /^(before-restore|before-fresh-start|restore)[-.]/.test(name);

/** @returns the entries of a data folder that no rule covers. They must be backed up separately. */
export const listUnexpectedFiles = (folder: string): string[] =>
  readdirSync(folder).filter((name) => !isKeyFile(name) && !isExcluded(name) && name !== sealedFolderName);

/** A backup is unpacked here. After a crash the content is discarded. */
export const restoreStagingFolder = 'restore.part';
/**
 * The unpacked backup is complete and verified, so the restore can only roll forward. The previous content is
 * being moved aside.
 */
export const restoreReadyFolder = 'restore.ready';
/** All previous content has been moved aside, and the restored files are being moved into the data folder. */
export const restoreMovingFolder = 'restore.moving';
export const previousContentPrefix = 'before-restore-';
export const freshStartPrefix = 'before-fresh-start-';

/**
 * Whether the data was moved to PostgreSQL, in which case a server must not continue without that database.
 */
export const isMovedToPostgres = (dataDir: string): boolean =>
  existsSync(join(dataDir, movedDatabaseFileName)) && !existsSync(join(dataDir, databaseFileName));

/** An interrupted restore must be finished before the folder is used for anything else. */
export const isHalfRestored = (dataDir: string): boolean =>
  existsSync(join(dataDir, restoreReadyFolder)) || existsSync(join(dataDir, restoreMovingFolder));
