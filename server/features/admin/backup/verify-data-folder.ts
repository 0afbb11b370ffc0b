// Verifies a copy of a data folder: the database is intact, its migrations are known, and its audit log
// matches its signatures.
import { createPrivateKey } from 'node:crypto';
import { existsSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import { exportPublicKey } from '../../../../shared/signature.ts';
import { createAuditChecker } from '../../../audit/offline/check.ts';
import {
  InvalidExportError,
  readExport,
  readRetiredKeyRows,
  readRows,
} from '../../../audit/offline/read-lines.ts';
import type { AuditSeal } from '../../../audit/seal.ts';
import { findSealedFile, hashFile } from '../../../audit/sealed-file.ts';
import { checkIntegrity } from '../../../platform/database/back-up.ts';
import { DatabaseError } from '../../../platform/database/database-error.ts';
import { readMigrations } from '../../../platform/database/migration-folder.ts';
import { findPendingMigrations, readHistory } from '../../../platform/database/migration-history.ts';
import { openSqlite, type Sqlite } from '../../../platform/database/open-sqlite.ts';
import { getSqliteCode } from '../../../platform/database/sqlite-code.ts';
import { BackupError } from './backup-error.ts';
import { databaseFileName, sealedFolderName, serverKeyFileName } from './data-folder.ts';
import type { BackupContents } from './manifest.ts';

const invalidBackup = (message: string): BackupError => new BackupError('bad', message);

/** Returns the public key as SPKI DER, encoded in base64url. */
const readPublicKey = (folder: string): string => {
  const file = join(folder, serverKeyFileName);
  if (!existsSync(file))
    throw invalidBackup(`${serverKeyFileName} is missing; without it, all agents reject the restored server`);
  try {
    return exportPublicKey(createPrivateKey(readFileSync(file)));
  } catch (cause) {
    if (cause instanceof Error && 'code' in cause && cause.code === 'EACCES') throw cause;
    throw invalidBackup(`${serverKeyFileName} is not a private key`);
  }
};

const readSetting = (db: Sqlite, key: string): string =>
  db.prepare<string>('SELECT value FROM Setting WHERE key = ?').pluck().get(key) ?? '';

const countRows = (db: Sqlite, table: string): number =>
  db.prepare<number>(`SELECT count(*) FROM "${table}"`).pluck().get() ?? 0;

const readContents = (db: Sqlite, publicKey: string, lastMigration: string): BackupContents => {
  const tables = db
    .prepare<string>(
      `SELECT name FROM sqlite_schema WHERE type = 'table' AND name NOT LIKE 'sqlite%' AND name NOT LIKE '\\_%' ESCAPE '\\' ORDER BY name`,
    )
    .pluck()
    .all();
  const head = db
    .prepare<{ seq: number; hash: string }>('SELECT seq, hash FROM AuditRecord ORDER BY seq DESC LIMIT 1')
    .get();
  return {
    server: readSetting(db, 'id'),
    generation: readSetting(db, 'generation'),
    publicKey,
    lastMigration,
    head: head ?? null,
    lastEvent: db.prepare<number | null>('SELECT max(seq) FROM Event').pluck().get() ?? 0,
    records: Object.fromEntries(tables.map((table) => [table, countRows(db, table)])),
  };
};

/** @throws BackupError if the hash chain, a signature, a seal or a sealed file was modified. */
const verifyAuditLog = async (db: Sqlite, folder: string, publicKey: string): Promise<void> => {
  const seals = db.prepare<AuditSeal>('SELECT * FROM AuditSeal ORDER BY toSeq').all();
  const check = createAuditChecker({ savedHeads: [], publicKey, retiredKeys: readRetiredKeyRows(db) });
  for (const { file, digest } of seals) {
    const path = findSealedFile(join(folder, sealedFolderName), file);
    if (path === null) throw invalidBackup(`${file}, a sealed part of the audit log, is missing`);
    if ((await hashFile(path)) !== digest)
      throw invalidBackup(`${file}, a sealed part of the audit log, was changed`);
    for await (const line of readExport(path)) check.take(line);
  }
  // If the deletion of sealed records was interrupted, they are still in the database. They were already read
  // from the sealed file, so they are skipped.
  const sealedUpTo = seals.at(-1)?.toSeq ?? 0;
  let skipped = 0;
  for (const line of readRows(db, publicKey)) {
    if ((line.kind === 'record' || line.kind === 'head') && line.seq <= sealedUpTo) {
      if (line.kind === 'record') skipped += 1;
    } else check.take(line.kind === 'end' ? { ...line, records: line.records - skipped } : line);
  }
  const { ok, faults } = check.end();
  if (ok) return;
  const [first] = faults;
  throw invalidBackup(`the audit log was changed: record ${first?.seq}: ${first?.message}`);
};

/** A changed audit log cannot be repaired, so it must not prevent all later backups. */
const toAuditFault = (error: unknown): string => {
  if (error instanceof InvalidExportError) return 'a sealed part of the audit log is not valid';
  if (error instanceof BackupError) return error.message.replace(/[^ -~]/g, '?').slice(0, 500);
  throw error;
};

/**
 * A failed check of the audit log is returned as `auditFault`.
 * @param folder contains `skep.db`, `server-key.pem` and `sealed/`. It is not modified.
 * @param migrations the folder with this version's migrations.
 * @throws BackupError of kind `bad` that describes the problem.
 */
export const verifyDataFolder = async (folder: string, migrations: string): Promise<BackupContents> => {
  const publicKey = readPublicKey(folder);
  let db: Sqlite | null = null;
  try {
    db = openSqlite(join(folder, databaseFileName), { readonly: true });
    checkIntegrity(db);
    const appliedMigrations = readHistory(db);
    findPendingMigrations(appliedMigrations, readMigrations(migrations));
    const lastMigration = appliedMigrations.at(-1)?.migration_name;
    if (lastMigration === undefined) throw invalidBackup('the database is empty: no server has used it yet');
    if (readRetiredKeyRows(db).some((retired) => retired.publicKey === publicKey))
      throw invalidBackup(
        `${serverKeyFileName} is a retired key; if skep-server rotate-key was interrupted, run it again. If it ran at the same time, repeat this command`,
      );
    const auditFault = await verifyAuditLog(db, folder, publicKey).then(() => null, toAuditFault);
    return { ...readContents(db, publicKey, lastMigration), ...(auditFault !== null && { auditFault }) };
  } catch (error) {
    if (error instanceof Error && getSqliteCode(error) !== '')
      throw invalidBackup(`the database is damaged or not from Skep: ${error.message}`);
    if (error instanceof DatabaseError) throw invalidBackup(error.message);
    throw error;
  } finally {
    db?.close();
  }
};
