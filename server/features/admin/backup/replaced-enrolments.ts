// Carries over what the data that a restore replaces knows about enrolments: which were revoked after the backup, and
// which were not. The server suspends all others when it starts.
import { lstatSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { findRestoreReason, readGenerationFile } from '../../../platform/database/generation.ts';
import { openSqlite, type Sqlite } from '../../../platform/database/open-sqlite.ts';
import { confirmedEnrolmentsFileName, databaseFileName, revokedLinesFileName } from './data-folder.ts';
import type { Manifest } from './manifest.ts';

/** The databases of earlier versions lack the optional columns. */
type EnrolmentRow = { id: string; revokedAt?: string | null; suspendedAt?: string | null };
type KnownEnrolments = { revokedIds: string[]; confirmedIds: string[] };

const withDatabase = <T>(folder: string, read: (db: Sqlite) => T): T => {
  const db = openSqlite(join(folder, databaseFileName), { readonly: true });
  try {
    return read(db);
  } finally {
    db.close();
  }
};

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

/** Whether the database is no old copy, and a server has handled its last restore. */
const isCurrent = (db: Sqlite, folder: string): boolean => {
  const readSetting = (key: string): string | undefined =>
    db.prepare<string>('SELECT value FROM Setting WHERE key = ?').pluck().get(key);
  const reason = findRestoreReason(
    readSetting('generation') ?? '',
    JSON.parse(readSetting('formerGenerations') ?? '[]'),
    db.prepare<number | null>('SELECT max(seq) FROM Event').pluck().get() ?? 0,
    readGenerationFile(join(folder, 'generation.json')),
  );
  return reason === null && readSetting('restored') === undefined;
};

/** Data of another installation, or from before the backup, lacks the backup's newest audit record. */
const continuesBackup = (db: Sqlite, { head }: Manifest): boolean =>
  head !== null &&
  db.prepare<string>('SELECT hash FROM AuditRecord WHERE seq = ?').pluck().get(head.seq) === head.hash;

const readKnownEnrolments = (data: string, manifest: Manifest): KnownEnrolments => {
  const unknown = { revokedIds: [], confirmedIds: [] };
  try {
    // SQLite creates files next to the target of a link, and a restore as root must write nothing outside the folder.
    if (!lstatSync(join(data, databaseFileName)).isFile()) return unknown;
    return withDatabase(data, (db) => {
      const rows = listEnrolments(db);
      const revokedIds = toIds(rows.filter(({ revokedAt }) => revokedAt));
      if (!continuesBackup(db, manifest)) return { revokedIds, confirmedIds: [] };
      const confirmedIds = isCurrent(db, data)
        ? toIds(rows.filter(({ revokedAt, suspendedAt }) => !revokedAt && !suspendedAt))
        : readConfirmedIds(data);
      return { revokedIds, confirmedIds };
    });
  } catch {
    // A missing or damaged database is a common reason for a restore.
    return unknown;
  }
};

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
