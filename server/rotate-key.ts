// `skep-server rotate-key`: replaces the key of a stopped server, and its self-signed TLS key.
import { existsSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import { computePin } from '../shared/certificate-pin.ts';
import { createClock } from '../shared/clock.ts';
import { sh } from '../shared/shell-quote.ts';
import { generateReplacement, readSelfSigned } from './api/certificate.ts';
import { toBackupError } from './features/admin/backup/backup-error.ts';
import { assertHasData } from './features/admin/backup/check-database.ts';
import { serverKeyFileName } from './features/admin/backup/data-folder.ts';
import { readStoredState } from './features/admin/backup/stored-state.ts';
import { finishKeyRotation, stageKeyFiles } from './features/admin/key-rotation/key-files.ts';
import {
  isKeyOfDatabase,
  type RotationCounts,
  rotateDatabase,
} from './features/admin/key-rotation/rotate-database.ts';
import { assertKeyMatches } from './features/admin/startup/check-key.ts';
import { generateServerKey, parseServerKey } from './hosts/agents/server-identity.ts';
import type { Database } from './platform/database/database.ts';
import { failpoint } from './platform/failpoints.ts';
import { type DataOptions, openExclusively } from './wiring/exclusive-database.ts';

/** Opening a database creates it, so a wrong folder or address is refused first. */
const assertDataExists = async ({ data, postgresUrl }: DataOptions): Promise<void> => {
  if (!existsSync(join(data, serverKeyFileName)))
    throw new Error(
      `cannot read ${serverKeyFileName} in ${data}; run this as root or as the server’s user, and set its data folder with --data`,
    );
  assertHasData(data, await readStoredState(data, postgresUrl));
};

const rotate = async (db: Database, data: string): Promise<RotationCounts> => {
  const keyFile = join(data, serverKeyFileName);
  const oldKey = parseServerKey(readFileSync(keyFile));
  if (!(await isKeyOfDatabase(db, oldKey)))
    throw new Error(`${keyFile} is not the key of this database; put the server’s current key there first`);
  const pem = generateServerKey();
  const selfSigned = readSelfSigned(data);
  const tls = selfSigned === null ? null : await generateReplacement(selfSigned);
  stageKeyFiles(data, {
    [serverKeyFileName]: pem,
    ...(tls && { 'tls.pem': tls.key + tls.cert, 'tls-certificate.pem': tls.cert }),
  });
  await failpoint('rotateKey.staged');
  const counts = await rotateDatabase({ db, oldKey, newKey: parseServerKey(pem), clock: createClock() });
  await failpoint('rotateKey.committed');
  return counts;
};

const formatReport = (
  { data, postgresUrl }: DataOptions,
  counts: RotationCounts | null,
  oldKeyFile: string,
): string => {
  const { publicKey } = parseServerKey(readFileSync(join(data, serverKeyFileName)));
  const selfSigned = readSelfSigned(data);
  const pin = selfSigned && computePin(selfSigned);
  const rows = [
    ['public key', publicKey],
    ['TLS fingerprint', pin],
    ['encrypted', counts && `${counts.reencrypted} values`],
    ['unreadable', counts?.unreadable && `${counts.unreadable} values of an earlier key, left as they were`],
    ['sessions', counts && `${counts.sessions} ended`],
    ['old key', oldKeyFile],
  ].filter(([, value]) => value);
  const steps = [
    postgresUrl === null
      ? 'Start the server.'
      : `Copy ${join(data, '*.pem')} to every other server, then start them all.`,
    pin && sh`If skep connects with a fingerprint: skep context update NAME --pin ${pin}`,
    'Agents refuse the server until you paste a new install command on each host: skep host add',
    'Make a new backup. Older ones restore the old key.',
    'If a backup leaked, change the passwords and tokens in it: see docs/troubleshooting/leaks.md.',
  ].filter(Boolean);
  return [
    counts
      ? 'The server has a new key:'
      : 'Finished an earlier, interrupted rotation. The server has a new key:',
    ...rows.map(([name, value]) => `  ${String(name).padEnd(12)} ${value}`),
    '\nNext:',
    ...steps.map((step, index) => `  ${index + 1}. ${step}`),
  ].join('\n');
};

/**
 * After an error or a kill, either nothing was changed, or the next run or server start finishes the rotation.
 * @returns the text for the operator.
 */
export const rotateKey = async (options: DataOptions): Promise<string> => {
  const { data } = options;
  await assertDataExists(options);
  const db = await openExclusively('skep-server rotate-key', options, (state) =>
    assertKeyMatches(data, state),
  );
  try {
    const interrupted = await finishKeyRotation(db, data);
    if (interrupted !== null) return formatReport(options, null, interrupted);
    const counts = await rotate(db, data);
    const oldKeyFile = await finishKeyRotation(db, data);
    if (oldKeyFile === null) throw new Error('the database does not show the rotation; run this again');
    return formatReport(options, counts, oldKeyFile);
  } catch (error) {
    throw toBackupError(error, data);
  } finally {
    await db.close();
  }
};
