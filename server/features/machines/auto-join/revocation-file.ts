// Keeps the ids of revoked lines in a file that no backup contains, so that restoring the database does not reopen them.
import { existsSync, readdirSync, readFileSync, renameSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { systemActor } from '../../../audit/actor.ts';
import type { Enrolments } from '../../../hosts/enrolments.ts';
import type { JoinLines } from '../../../hosts/join-lines.ts';
import type { Operations } from '../../../operations/operations.ts';
import { uuidv7 } from '../../../platform/ids.ts';
import type { Log } from '../../../platform/log.ts';
import { previousContentPrefix, revokedLinesFileName } from '../../admin/backup/data-folder.ts';

/** A restore moves the file aside with the rest of the folder, and writes a new one from the database that it replaces. */
const readRevokedIds = (dataDir: string): string[] =>
  ['.', ...readdirSync(dataDir).filter((name) => name.startsWith(previousContentPrefix))]
    .map((folder) => join(dataDir, folder, revokedLinesFileName))
    .filter((path) => existsSync(path))
    .flatMap((path) => readFileSync(path, 'utf8').split('\n').filter(Boolean));

/** Revokes the lines that the file lists, and adds those that are revoked from now on. Call it before agents connect. */
export const preserveRevocations = async (
  {
    dataDir,
    enrolments,
    joinLines,
    log,
  }: { dataDir: string; enrolments: Enrolments; joinLines: JoinLines; log: Log },
  operations: Operations,
): Promise<void> => {
  const ids = new Set(readRevokedIds(dataDir));
  for (const id of ids) {
    if ((await enrolments.find(id))?.revokedAt !== null) continue;
    const requester = { actor: systemActor, requestId: uuidv7(), sourceAddress: null };
    await operations.perform(requester, 'revokeEnrolment', {
      id,
      reason: 'it was revoked before the restore',
    });
  }
  let writtenCount = 0;
  const write = (): void => {
    for (const { id, revokedAt } of joinLines.list()) if (revokedAt) ids.add(id);
    if (ids.size === writtenCount) return;
    const path = join(dataDir, revokedLinesFileName);
    try {
      writeFileSync(`${path}.new`, `${[...ids].join('\n')}\n`, { mode: 0o600 });
      renameSync(`${path}.new`, path);
      writtenCount = ids.size;
    } catch (error) {
      log.warn({ err: error }, 'the list of revoked install commands could not be written');
    }
  };
  write();
  joinLines.onChange(write);
};
