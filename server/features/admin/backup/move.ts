// Moves a server's data from SQLite to PostgreSQL and back. The audit log is verified on both sides before
// the switch.
import { existsSync, mkdirSync, readdirSync, readFileSync, renameSync, rmSync } from 'node:fs';
import { join } from 'node:path';
import { isDeepStrictEqual } from 'node:util';
import { syncPath } from '../../../../shared/sync-path.ts';
import { applyMigrations } from '../../../platform/database/apply-migrations.ts';
import { eraseUnlockKeys } from '../../../platform/database/back-up.ts';
import { readGenerationFile, writeGenerationFile } from '../../../platform/database/generation.ts';
import { lockFile } from '../../../platform/database/lock-file.ts';
import type { Session } from '../../../platform/database/postgres/connect.ts';
import { BackupError, cannotProceed } from './backup-error.ts';
import { assertHasData } from './check-database.ts';
import { copyKeyFile } from './copy-key-file.ts';
import {
  databaseFileName,
  isHalfRestored,
  movedDatabaseFileName,
  sealedFolderName,
  serverKeyFileName,
} from './data-folder.ts';
import { writeSqliteFolder } from './from-postgres.ts';
import type { BackupContents } from './manifest.ts';
import { chownToFolderOwner } from './restore.ts';
import { withScratchFolder } from './scratch.ts';
import { readPostgresState, readSqliteState } from './stored-state.ts';
import { verifyDataFolder } from './verify-data-folder.ts';

export type MoveOptions = {
  /** The server's data folder. */
  data: string;
  /** The PostgreSQL connection URL. */
  url: string;
  /** The folder with this version's migrations. */
  migrations: string;
  /** Moves the data although its audit log fails the check. */
  force: boolean;
};

const verifyForMove = async (folder: string, { migrations, force }: MoveOptions): Promise<BackupContents> => {
  const contents = await verifyDataFolder(folder, migrations);
  if (contents.auditFault !== undefined && !force)
    throw new BackupError('bad', `${contents.auditFault}; to move the data anyway, add --force`);
  return contents;
};

/** Runs `work` while holding the lease, so that no server uses the database in the meantime. */
const withLease = async <T>(url: string, work: (session: Session) => Promise<T>): Promise<T> => {
  const { connectToPrimary } = await import('../../../platform/database/postgres/connect.ts');
  const { tryAcquireLease } = await import('../../../platform/database/postgres/lease.ts');
  const session = await connectToPrimary(url);
  try {
    if (!(await tryAcquireLease(session)))
      throw cannotProceed('a server uses this PostgreSQL database; stop all its servers first');
    return await work(session);
  } finally {
    await session.client.end();
  }
};

/** Exports the current content of PostgreSQL and verifies it like a backup. */
const withVerifiedCopy = (
  session: Session,
  options: MoveOptions,
  onVerified: (folder: string, contents: BackupContents) => Promise<void>,
): Promise<void> =>
  withScratchFolder(options.data, async (folder) => {
    await writeSqliteFolder(session, folder, options.migrations);
    copyKeyFile(join(options.data, serverKeyFileName), join(folder, serverKeyFileName));
    await onVerified(folder, await verifyForMove(folder, options));
  });

/** @throws BackupError or DatabaseError, in which case nothing was changed. */
export const moveToPostgres = async (options: MoveOptions): Promise<BackupContents> => {
  const { data, url, migrations } = options;
  const file = join(data, databaseFileName);
  if (!existsSync(file))
    throw cannotProceed(
      `there is no ${databaseFileName} in ${data}; set the server’s data folder with --data`,
    );
  if (isHalfRestored(data)) throw cannotProceed(`a restore of ${data} was interrupted; run it again first`);
  assertHasData(data, readSqliteState(data));
  const { copyFromSqlite } = await import('../../../platform/database/postgres/copy.ts');
  const { migratePostgres } = await import('../../../platform/database/postgres/migrations.ts');
  await applyMigrations({ file, folder: migrations });
  const lock = lockFile(file);
  try {
    const contents = await verifyForMove(data, options);
    await withLease(url, async (session) => {
      const { query } = session;
      await migratePostgres(session, migrations);
      if ((await query('SELECT 1 FROM "Setting" LIMIT 1')).rows.length > 0)
        throw cannotProceed('this PostgreSQL database has the data of a server already; create an empty one');
      await query('BEGIN');
      await copyFromSqlite(file, query);
      const sealed = join(data, sealedFolderName);
      for (const name of existsSync(sealed) ? readdirSync(sealed) : [])
        await query({
          text: 'INSERT INTO "SealedFile" ("file", "content") VALUES ($1, $2)',
          values: [name, readFileSync(join(sealed, name), 'base64')],
        });
      await withVerifiedCopy(session, options, async (_, copied) => {
        if (!isDeepStrictEqual(copied, contents))
          throw cannotProceed('PostgreSQL gives back other rows than it was given');
      });
      // `doubt` is set in a restored folder. It makes the next start create a new generation.
      const doubt = readGenerationFile(join(data, 'generation.json'))?.doubt;
      if (doubt)
        await query({ text: `INSERT INTO "Setting" ("key", "value") VALUES ('doubt', $1)`, values: [doubt] });
      await query('COMMIT');
    });
    renameSync(file, join(data, movedDatabaseFileName));
    syncPath(data);
    eraseUnlockKeys(join(data, movedDatabaseFileName));
    return contents;
  } finally {
    lock.release();
  }
};

/** @throws BackupError or DatabaseError, in which case nothing was changed. */
export const moveToSqlite = async (options: MoveOptions): Promise<BackupContents> => {
  const { data, url } = options;
  const file = join(data, databaseFileName);
  if (existsSync(file)) throw cannotProceed(`${data} has a ${databaseFileName} already; move it away first`);
  if (!existsSync(join(data, serverKeyFileName)))
    throw cannotProceed(
      `there is no ${serverKeyFileName} in ${data}; set the server’s data folder with --data`,
    );
  let moved: BackupContents | null = null;
  await withLease(url, async (session) => {
    const { query } = session;
    await query('BEGIN ISOLATION LEVEL REPEATABLE READ');
    assertHasData(data, await readPostgresState(query));
    const { rows } = await query(`SELECT "value" FROM "Setting" WHERE "key" = 'doubt'`);
    await withVerifiedCopy(session, options, async (folder, contents) => {
      const sealed = join(data, sealedFolderName);
      mkdirSync(sealed, { recursive: true, mode: 0o700 });
      const from = join(folder, sealedFolderName);
      for (const name of existsSync(from) ? readdirSync(from) : [])
        renameSync(join(from, name), join(sealed, name));
      const { generation, lastEvent } = contents;
      writeGenerationFile(join(data, 'generation.json'), {
        generation,
        seq: lastEvent,
        doubt: rows[0]?.value ?? null,
      });
      // From now on, servers that use this PostgreSQL database refuse to start.
      await query(`INSERT INTO "Setting" ("key", "value") VALUES ('movedAway', now()::text)`);
      await query('COMMIT');
      syncPath(join(folder, databaseFileName));
      renameSync(join(folder, databaseFileName), file);
      rmSync(join(data, movedDatabaseFileName), { force: true });
      for (const path of [
        sealed,
        file,
        join(data, 'generation.json'),
        ...readdirSync(sealed).map((name) => join(sealed, name)),
      ])
        chownToFolderOwner(data, path);
      syncPath(data);
      // No server will delete these from the database that was left behind.
      await query('DELETE FROM "StoredUnlockKey"');
      moved = contents;
    });
  });
  if (moved === null) throw cannotProceed('nothing was moved');
  return moved;
};
