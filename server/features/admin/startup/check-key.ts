// Refuses a key file that is not the key of the database. With another key, the server would sign audit records that
// never verify, and all agents would refuse it.
import { existsSync } from 'node:fs';
import { join } from 'node:path';
import { sh } from '../../../../shared/shell-quote.ts';
import { selectRetiredKeys } from '../../../audit/signing-keys.ts';
import { computeKeyPin, readKeyFile } from '../../../hosts/agents/server-identity.ts';
import { formatRefusal } from '../backup/check-database.ts';
import { serverKeyFileName } from '../backup/data-folder.ts';
import { readStoredState, type StoredState } from '../backup/stored-state.ts';
import { findUnfinishedRotation } from '../key-rotation/key-files.ts';

export type KeyProblem = {
  kind: 'missing' | 'invalid' | 'unreadable' | 'retired' | 'mismatch';
  message: string;
};

/** Returns null if the server may use the key file, or create it. */
export const findKeyProblem = (folder: string, state: StoredState): KeyProblem | null => {
  const { isUsed, publicKey: expected, retiredKeys, givenUpKeys } = state;
  if (findUnfinishedRotation(folder, retiredKeys) !== null) return null;
  const file = join(folder, serverKeyFileName);
  const found = readKeyFile(file);
  if (found.kind !== 'valid') return found.kind === 'missing' && !isUsed ? null : found;
  const { publicKey, pin } = found.key;
  if (retiredKeys.some((key) => key.publicKey === publicKey) && !givenUpKeys.includes(publicKey))
    return {
      kind: 'retired',
      message: `${file} is not the key of this database: it was replaced by skep-server rotate-key`,
    };
  if (!isUsed || expected === null || expected === publicKey) return null;
  // After a downgrade, an older release rotates the key without recording the new one.
  if (selectRetiredKeys(publicKey, retiredKeys).some((key) => key.publicKey === expected)) return null;
  return {
    kind: 'mismatch',
    message: `${file} is not the key of this database: its fingerprint is ${pin}, but the database needs ${computeKeyPin(expected)}`,
  };
};

/** @throws Error that names the file and the ways out. */
export const assertKeyMatches = (folder: string, state: StoredState): void => {
  const problem = findKeyProblem(folder, state);
  if (problem === null) return;
  const { kind, message } = problem;
  if (kind === 'unreadable')
    throw new Error(`${message}. Nothing was changed. Make it a file that the server’s user can read`);
  if (!state.isUsed)
    throw new Error(`${message}. Put a key there, or remove the file so that the server creates a key`);
  const unpackCommand = sh`tar -xzf BACKUP -C ${folder} server-key.pem`;
  const giveUpCommand = sh`skep-server give-up-key --data ${folder}`;
  throw new Error(
    formatRefusal(message, [
      ...(state.isPostgres ? [`Copy ${serverKeyFileName} from another server of this database.`] : []),
      `Put the right file back, owned by the server’s user, for example from a backup: ${unpackCommand}`,
      `Give up the old key${kind === 'mismatch' ? ' and continue with this file' : ''}. Each host then needs a new install command, and stored credentials become unreadable: ${giveUpCommand}${state.isPostgres ? ' --database "$SKEP_DATABASE"' : ''}`,
    ]),
  );
};

/** For a subcommand that reports a folder without a key by itself, because that is usually the wrong folder. */
export const assertExistingKeyMatches = async (folder: string, postgresUrl: string | null): Promise<void> => {
  if (existsSync(join(folder, serverKeyFileName)))
    assertKeyMatches(folder, await readStoredState(folder, postgresUrl));
};
