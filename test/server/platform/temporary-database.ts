// Creates a migrated database for a single test, in a new folder that is removed afterwards.
import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { onTestFinished } from 'vitest';
import { prepareDatabaseEnv } from '../../../lab/test-database.ts';
import { applyMigrations } from '../../../server/platform/database/apply-migrations.ts';
import {
  createDatabase,
  createDatabaseFromStore,
  type DatabaseOptions,
} from '../../../server/platform/database/database.ts';
import { openPostgres } from '../../../server/platform/database/postgres/open.ts';

/** The folder of the real migrations. */
export const MIGRATIONS = fileURLToPath(new URL('../../../prisma/migrations', import.meta.url));

/** Creates an empty folder that is removed when the test ends. */
export const createTemporaryFolder = (): string => {
  const folder = mkdtempSync(join(tmpdir(), 'skep-platform-'));
  onTestFinished(() => rmSync(folder, { recursive: true, force: true }));
  return folder;
};

/** Creates a migrated database file without opening it. */
export const createTemporaryDatabaseFile = async (): Promise<string> => {
  const file = join(createTemporaryFolder(), 'skep.db');
  await applyMigrations({ file, folder: MIGRATIONS });
  return file;
};

/** Creates and opens a migrated database. */
export const createTemporaryDatabase = async (options: Omit<DatabaseOptions, 'file'> = {}) => {
  const folder = createTemporaryFolder();
  const file = join(folder, 'skep.db');
  const { SKEP_DATABASE: url } = await prepareDatabaseEnv(folder);
  const open = async () => {
    if (url !== undefined) {
      const noop = () => undefined;
      const db = createDatabaseFromStore(
        await openPostgres({
          url,
          migrations: MIGRATIONS,
          onWaiting: noop,
          onLost: noop,
          warn: noop,
        }),
        options,
      );
      // Opening the PostgreSQL store writes a `term` counter to the settings table, so the table is cleared.
      await db.write((tx) => tx.setting.deleteMany());
      return db;
    }
    await applyMigrations({ file, folder: MIGRATIONS });
    return createDatabase({ ...options, file });
  };
  const db = await open();
  onTestFinished(() => db.close());
  return { db, file };
};

/** Builds the row of an audit record. The caller is responsible for `seq` and the hash chain. */
export const buildAuditRecord = (seq: number, previousHash: string) => ({
  seq,
  at: new Date(),
  phase: 'INTENT',
  action: 'promoteNodes',
  actorKind: 'API_KEY',
  actorId: 'key-1',
  actorName: 'ops',
  targetsJson: '[]',
  changesJson: '[]',
  previousHash,
  hash: `hash-${seq}`,
});
