// Replaces the key files of a data folder. They are staged before the database is rotated and renamed afterwards, so
// the database decides whether an interrupted rotation happened.

import { existsSync, readFileSync, renameSync, rmSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { syncPath } from '../../../../shared/sync-path.ts';
import {
  parseRetiredKeys,
  type RetiredKey,
  retiredKeysSetting,
  selectRetiredKeys,
} from '../../../audit/signing-keys.ts';
import { generateServerKey, loadServerKey } from '../../../hosts/agents/server-identity.ts';
import type { Database } from '../../../platform/database/database.ts';
import { readSetting } from '../../../platform/database/metadata.ts';
import { failpoint } from '../../../platform/failpoints.ts';
import { serverKeyFileName } from '../backup/data-folder.ts';
import { chownToFolderOwner } from '../backup/restore.ts';

/** The modes by file name. The server's key is last, because its staged file marks the rotation as unfinished. */
const fileModes = { 'tls.pem': 0o600, 'tls-certificate.pem': 0o644, [serverKeyFileName]: 0o600 };
type KeyFileName = keyof typeof fileModes;
const fileNames = Object.keys(fileModes) as KeyFileName[];

const getStagedPath = (data: string, name: string): string => join(data, `${name}.rotation.new`);

/** The file is complete or absent after a crash. */
const writeFile = (data: string, path: string, content: string | Buffer, mode: number): void => {
  const tempPath = `${path}.part`;
  rmSync(tempPath, { force: true });
  writeFileSync(tempPath, content, { mode, flag: 'wx', flush: true });
  chownToFolderOwner(data, tempPath);
  renameSync(tempPath, path);
  syncPath(data);
};

export const createKeyFile = (data: string): void =>
  writeFile(data, join(data, serverKeyFileName), generateServerKey(), fileModes[serverKeyFileName]);

/** Their signatures are not checked yet. */
export const readRetiredKeys = async (db: Database): Promise<RetiredKey[]> =>
  parseRetiredKeys(await readSetting(db, retiredKeysSetting));

export const hasStagedKey = (data: string): boolean => existsSync(getStagedPath(data, serverKeyFileName));

export const stageKeyFiles = (data: string, contents: Partial<Record<KeyFileName, string>>): void => {
  for (const name of fileNames) {
    const [path, content] = [getStagedPath(data, name), contents[name]];
    if (content === undefined) rmSync(path, { force: true });
    else writeFile(data, path, content, fileModes[name]);
  }
};

/** Returns the key that the staged key has replaced in the database, or null if there is no rotation to finish. */
export const findUnfinishedRotation = (
  data: string,
  retiredKeys: readonly RetiredKey[],
): RetiredKey | null => {
  if (!hasStagedKey(data)) return null;
  const { publicKey } = loadServerKey(getStagedPath(data, serverKeyFileName));
  return selectRetiredKeys(publicKey, retiredKeys).at(-1) ?? null;
};

/**
 * Puts the staged files in place if the database was rotated to the staged key. The old key is retained, because it
 * decrypts the copies of the database that upgrades and moves have left in the folder.
 * @returns the path of the old key, or null if there was no rotation to finish.
 */
export const finishKeyRotation = async (db: Database, data: string): Promise<string | null> => {
  const retired = findUnfinishedRotation(data, await readRetiredKeys(db));
  if (!retired) return null;
  const keyFile = join(data, serverKeyFileName);
  const oldKeyFile = `${keyFile}.before-rotation-${retired.seq}`;
  if (existsSync(keyFile)) writeFile(data, oldKeyFile, readFileSync(keyFile), 0o600);
  for (const name of fileNames.filter((file) => existsSync(getStagedPath(data, file)))) {
    await failpoint('rotateKey.beforeRename');
    renameSync(getStagedPath(data, name), join(data, name));
    syncPath(data);
  }
  return oldKeyFile;
};
