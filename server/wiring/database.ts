// Creates the data folder, then migrates and opens the database.
import { chmodSync, existsSync } from 'node:fs';
import { join } from 'node:path';
import { createFolder } from '../../shared/create-folder.ts';
import { isHalfRestored, isMovedToPostgres } from '../features/admin/backup/data-folder.ts';
import {
  readPostgresState,
  readSqliteState,
  type StoredState,
} from '../features/admin/backup/stored-state.ts';
import { applyMigrations } from '../platform/database/apply-migrations.ts';
import { createDatabase, createDatabaseFromStore, type Database } from '../platform/database/database.ts';
import type { DatabaseError } from '../platform/database/database-error.ts';
import { assertLocalDisk } from '../platform/database/network-disk.ts';
import type { StandbyState } from '../platform/database/postgres/lease.ts';
import type { Log } from '../platform/log.ts';

/**
 * @param postgresUrl null for SQLite in the data folder.
 * @param validate called before anything is written. It throws to refuse the database.
 * @param onWaiting called while another server holds the lease on PostgreSQL.
 * @throws Error if the folder cannot be created, or a restore into it was interrupted.
 */
export const openDatabase = async ({
  folder,
  postgresUrl,
  migrations,
  validate,
  onWaiting,
  onLeaseLost,
  log,
  ...writeOptions
}: {
  folder: string;
  postgresUrl: string | null;
  migrations: string;
  validate: (state: StoredState) => void;
  onWaiting: (state: StandbyState) => void;
  onLeaseLost: (error: DatabaseError) => void;
  log: Log;
  writeTimeoutMs?: number;
}): Promise<Database> => {
  try {
    createFolder(folder);
  } catch (cause) {
    throw new Error(
      `cannot create the data folder ${folder}: set SKEP_DATA_DIR to a folder that this user can create`,
      { cause },
    );
  }
  if (isHalfRestored(folder))
    throw new Error(`a restore of ${folder} was interrupted; to finish it, run skep-server restore again`);
  const file = join(folder, 'skep.db');
  if (postgresUrl !== null) {
    if (existsSync(file))
      log.warn(
        {},
        `${file} is not used, because SKEP_DATABASE is set. To use its data, move it to an empty PostgreSQL database: skep-server move`,
      );
    const { openPostgres } = await import('../platform/database/postgres/open.ts');
    return createDatabaseFromStore(
      await openPostgres({
        url: postgresUrl,
        migrations,
        validate: async ({ query }) => validate(await readPostgresState(query)),
        onWaiting,
        onLost: onLeaseLost,
        warn: (text) => log.warn({}, text),
      }),
      { log, ...writeOptions },
    );
  }
  if (isMovedToPostgres(folder))
    throw new Error(
      `the data of ${folder} was moved to PostgreSQL: set SKEP_DATABASE, or move it back with skep-server move --from`,
    );
  assertLocalDisk(folder);
  validate(readSqliteState(folder));
  await applyMigrations({
    file,
    folder: migrations,
    onUpdate: (backup) =>
      log.info(
        { backup },
        'updating the database to this version, after a copy of it; a large one takes minutes: do not stop the server',
      ),
  });
  const db = await createDatabase({ file, log, ...writeOptions });
  chmodSync(file, 0o600);
  return db;
};
