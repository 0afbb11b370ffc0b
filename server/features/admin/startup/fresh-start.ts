// `skep-server fresh-start`: moves aside what is left of a lost installation, so that the next start is a first start.
// It stores no permission, so a later loss is refused again.
import { existsSync, mkdtempSync, readdirSync, renameSync } from 'node:fs';
import { join } from 'node:path';
import { syncPath } from '../../../../shared/sync-path.ts';
import { DatabaseError } from '../../../platform/database/database-error.ts';
import { lockFile } from '../../../platform/database/lock-file.ts';
import { findEarlierData } from '../backup/check-database.ts';
import {
  confirmedEnrolmentsFileName,
  databaseFileName,
  freshStartPrefix,
  generationFileName,
  pendingRevocationsFileName,
  revokedLinesFileName,
  sealedFolderName,
} from '../backup/data-folder.ts';
import { chownToFolderOwner, formatTimestamp } from '../backup/restore.ts';
import { readStoredState } from '../backup/stored-state.ts';

/** Keys and certificates stay, because other servers may share them, or they may be mounted. */
const belongsToDatabase = (name: string): boolean =>
  /^skep\.db(-wal|-shm|-journal|\.before-.*)?$/.test(name) ||
  [
    sealedFolderName,
    revokedLinesFileName,
    confirmedEnrolmentsFileName,
    pendingRevocationsFileName,
    generationFileName,
  ].includes(name);

/** A file that SQLite cannot open counts as lost. */
const hasUsableData = (data: string, postgresUrl: string | null): Promise<boolean> =>
  readStoredState(data, postgresUrl).then(
    ({ hasData }) => hasData,
    (error: unknown) => {
      if (error instanceof DatabaseError && error.code === 'CORRUPT') return false;
      throw error;
    },
  );

/**
 * @returns the text for the operator.
 * @throws Error if the database has data.
 */
export const prepareFreshStart = async (
  data: string,
  postgresUrl: string | null,
  now: Date,
): Promise<string> => {
  if (await hasUsableData(data, postgresUrl))
    throw new Error(
      'the database has data, so nothing was changed. For a new installation, use an empty data folder and database',
    );
  const file = join(data, databaseFileName);
  if (findEarlierData(data, postgresUrl !== null) === null && !existsSync(file))
    return `${data} has nothing of an earlier installation, so nothing was changed.`;
  const lock = lockFile(file);
  try {
    chownToFolderOwner(data, lock.path);
    const folder = mkdtempSync(join(data, `${freshStartPrefix}${formatTimestamp(now)}-`));
    chownToFolderOwner(data, folder);
    // The generation file is last, so that the server still refuses to start if this is interrupted.
    const rank = (name: string): number => Number(name === generationFileName);
    const names = readdirSync(data).filter(belongsToDatabase);
    for (const name of names.sort((a, b) => rank(a) - rank(b)))
      renameSync(join(data, name), join(folder, name));
    for (const path of [folder, data]) syncPath(path);
    return `The previous files are in ${folder}.\nNext: start the server. It prints a new admin key, unless skep-server install set it up: then run that command again, with --owner NAME. On each host, uninstall the agent and run a new install command.`;
  } finally {
    lock.release();
  }
};
