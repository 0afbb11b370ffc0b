// Reads the database that a restore replaces, and decides how much it knows about the time since the backup.
import { lstatSync } from 'node:fs';
import { join } from 'node:path';
import { findRestoreReason, readGenerationFile } from '../../../platform/database/generation.ts';
import { openSqlite, type Sqlite } from '../../../platform/database/open-sqlite.ts';
import { databaseFileName } from './data-folder.ts';
import type { Manifest } from './manifest.ts';

type ReplacedData = {
  db: Sqlite;
  /** It is a later state of the backup. Data of another installation, or from before the backup, is not. */
  continuesBackup: boolean;
  /** It is no old copy, and a server has handled its last restore. */
  isCurrent: boolean;
};

export const withDatabase = <T>(folder: string, read: (db: Sqlite) => T): T => {
  const db = openSqlite(join(folder, databaseFileName), { readonly: true });
  try {
    return read(db);
  } finally {
    db.close();
  }
};

const readSetting = (db: Sqlite, key: string): string | undefined =>
  db.prepare<string>('SELECT value FROM Setting WHERE key = ?').pluck().get(key);

const isCurrent = (db: Sqlite, folder: string): boolean => {
  const reason = findRestoreReason(
    readSetting(db, 'generation') ?? '',
    JSON.parse(readSetting(db, 'formerGenerations') ?? '[]'),
    db.prepare<number | null>('SELECT max(seq) FROM Event').pluck().get() ?? 0,
    readGenerationFile(join(folder, 'generation.json')),
  );
  return reason === null && readSetting(db, 'restored') === undefined;
};

/** It has the backup's newest audit record, or has moved that record to a sealed file in the same generation. */
const continuesBackup = (db: Sqlite, { head, generation }: Manifest): boolean => {
  if (head === null) return false;
  const hash = db.prepare<string>('SELECT hash FROM AuditRecord WHERE seq = ?').pluck().get(head.seq);
  if (hash !== undefined) return hash === head.hash;
  const sealedSeq = db.prepare<number | null>('SELECT max(toSeq) FROM AuditSeal').pluck().get() ?? 0;
  return sealedSeq >= head.seq && readSetting(db, 'generation') === generation;
};

/** @returns null if the database is missing or damaged, which is a common reason for a restore. */
export const readReplacedData = <T>(
  data: string,
  manifest: Manifest,
  read: (replaced: ReplacedData) => T,
): T | null => {
  try {
    // SQLite creates files next to the target of a link, and a restore as root must write nothing outside the folder.
    if (!lstatSync(join(data, databaseFileName)).isFile()) return null;
    return withDatabase(data, (db) =>
      read({ db, continuesBackup: continuesBackup(db, manifest), isCurrent: isCurrent(db, data) }),
    );
  } catch {
    return null;
  }
};
