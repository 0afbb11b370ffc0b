// Carries over what the data that a restore replaces knows about enrolments: which were revoked after the backup, and
// which were not. The server suspends all others when it starts.
import { readFileSync, rmSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import type { Sqlite } from '../../../platform/database/open-sqlite.ts';
import { confirmedEnrolmentsFileName, revokedLinesFileName } from './data-folder.ts';
import type { Manifest } from './manifest.ts';
import { readReplacedData, withDatabase } from './replaced-data.ts';

/** The databases of earlier versions lack the optional columns. */
type EnrolmentRow = { id: string; revokedAt?: string | null; suspendedAt?: string | null };
type KnownEnrolments = { revokedIds: string[]; confirmedIds: string[] };

const listEnrolments = (db: Sqlite): EnrolmentRow[] =>
  db.prepare<EnrolmentRow>('SELECT * FROM Enrolment').all();

const toIds = (rows: readonly EnrolmentRow[]): string[] => rows.map(({ id }) => id);

/** Returns the ids that the last restore into this folder has left for the next start of the server. */
export const readConfirmedIds = (folder: string): string[] => {
  try {
    return readFileSync(join(folder, confirmedEnrolmentsFileName), 'utf8').split('\n').filter(Boolean);
  } catch {
    return [];
  }
};

/** The list is valid for one start only, because it does not know the revocations that follow. */
export const removeConfirmedIds = (folder: string): void =>
  rmSync(join(folder, confirmedEnrolmentsFileName), { force: true });

const readKnownEnrolments = (data: string, manifest: Manifest): KnownEnrolments =>
  readReplacedData(data, manifest, ({ db, continuesBackup, isCurrent }) => {
    const rows = listEnrolments(db);
    const revokedIds = toIds(rows.filter(({ revokedAt }) => revokedAt));
    if (!continuesBackup) return { revokedIds, confirmedIds: [] };
    const confirmedIds = isCurrent
      ? toIds(rows.filter(({ revokedAt, suspendedAt }) => !revokedAt && !suspendedAt))
      : readConfirmedIds(data);
    return { revokedIds, confirmedIds };
  }) ?? { revokedIds: [], confirmedIds: [] };

/**
 * Writes what the data folder knows into the unpacked backup.
 * @returns whether the backup has enrolments of which it is unknown if they were revoked since.
 */
export const carryOverEnrolments = (data: string, unpacked: string, manifest: Manifest): boolean => {
  const { revokedIds, confirmedIds } = readKnownEnrolments(data, manifest);
  const writeIds = (name: string, ids: readonly string[]): void => {
    if (ids.length > 0) writeFileSync(join(unpacked, name), `${ids.join('\n')}\n`);
  };
  writeIds(revokedLinesFileName, revokedIds);
  writeIds(confirmedEnrolmentsFileName, confirmedIds);
  const knownIds = new Set([...revokedIds, ...confirmedIds]);
  return withDatabase(unpacked, listEnrolments).some(({ id, revokedAt }) => !revokedAt && !knownIds.has(id));
};
