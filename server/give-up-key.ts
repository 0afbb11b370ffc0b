// `skep-server give-up-key`: lets a server whose key is lost continue with another key. What the old key encrypted
// stays in the database, because that key may be found again.
import { renameSync } from 'node:fs';
import { join } from 'node:path';
import { createClock } from '../shared/clock.ts';
import { toBackupError } from './features/admin/backup/backup-error.ts';
import { assertHasData } from './features/admin/backup/check-database.ts';
import { serverKeyFileName } from './features/admin/backup/data-folder.ts';
import { formatTimestamp } from './features/admin/backup/restore.ts';
import {
  givenUpKeysSetting,
  readStoredState,
  type StoredState,
} from './features/admin/backup/stored-state.ts';
import { createKeyFile } from './features/admin/key-rotation/key-files.ts';
import { retireKey } from './features/admin/key-rotation/retire-key.ts';
import { assertKeyMatches, findKeyProblem, type KeyProblem } from './features/admin/startup/check-key.ts';
import { loadServerKey, type ServerKey } from './hosts/agents/server-identity.ts';
import type { Database } from './platform/database/database.ts';
import { readSetting, writeSetting } from './platform/database/metadata.ts';
import { createEvents } from './platform/events/events.ts';
import { type DataOptions, openExclusively } from './wiring/exclusive-database.ts';

/** @throws Error unless the key is lost. A file that is only unreadable may still be the right one. */
const requireLostKey = (data: string, state: StoredState): KeyProblem => {
  assertHasData(data, state);
  const problem = findKeyProblem(data, state);
  if (problem?.kind === 'unreadable' || !state.isUsed) assertKeyMatches(data, state);
  if (problem === null)
    throw new Error(
      'the server can start with its key, so nothing was changed. To replace the key, run skep-server rotate-key',
    );
  return problem;
};

const recordNewKey = async (db: Database, state: StoredState, newKey: ServerKey): Promise<void> => {
  const clock = createClock();
  const oldPublicKey = state.publicKey;
  const events = await createEvents({ db, clock, generation: (await readSetting(db, 'generation')) ?? '' });
  const givenUpKeys = [...state.givenUpKeys, oldPublicKey].filter((key) => key && key !== newKey.publicKey);
  await events.transact(async (tx, emit) => {
    await retireKey(tx, emit, { oldPublicKey, newKey, details: { isGivenUp: true }, clock });
    writeSetting(tx.$sql, givenUpKeysSetting, JSON.stringify(givenUpKeys));
  });
};

const formatReport = ({ publicKey, isPostgres }: StoredState, newKey: ServerKey, file: string): string =>
  [
    `The old key is given up. The server now uses ${file}:`,
    `  public key   ${newKey.publicKey}`,
    ...(publicKey === null
      ? ['The old key was not recorded, so skep audit verify reports its signatures as invalid.']
      : []),
    '\nNext:',
    `  1. ${isPostgres ? 'Copy that file to every other server, then start them all.' : 'Start the server.'}`,
    '  2. Agents refuse the server until you paste a new install command on each host: skep host add',
    '  3. Enter the credentials of registries, repositories, webhooks and channels again.',
    '  4. For each account with a second factor: skep-server reset-password ACCOUNT --remove-second-factor',
    '  5. Make a new backup.',
  ].join('\n');

/**
 * Keeps a valid key in the key file, and otherwise creates one. If it is interrupted, it can be run again.
 * @returns the text for the operator.
 */
export const giveUpKey = async (options: DataOptions): Promise<string> => {
  const { data, postgresUrl } = options;
  let state = await readStoredState(data, postgresUrl);
  let problem = requireLostKey(data, state);
  const db = await openExclusively('skep-server give-up-key', options, (current) => {
    state = current;
    problem = requireLostKey(data, current);
  });
  try {
    const file = join(data, serverKeyFileName);
    if (problem.kind === 'invalid' || problem.kind === 'retired')
      renameSync(file, `${file}.before-give-up-${formatTimestamp(createClock().now())}`);
    if (problem.kind !== 'mismatch') createKeyFile(data);
    const newKey = loadServerKey(file);
    await recordNewKey(db, state, newKey);
    return formatReport(state, newKey, file);
  } catch (error) {
    throw toBackupError(error, data);
  } finally {
    await db.close();
  }
};
