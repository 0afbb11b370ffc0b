// Exports a PostgreSQL database in the layout of a SQLite data folder, so that backups and moves work the
// same way for both.
import { mkdirSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { applyMigrations } from '../../../platform/database/apply-migrations.ts';
import type { Session } from '../../../platform/database/postgres/connect.ts';
import { BackupError } from './backup-error.ts';
import { databaseFileName, sealedFolderName } from './data-folder.ts';

/**
 * The copy has the same migrations as the original, so that a new version can back up before it migrates.
 * @param session must be in a transaction with a consistent snapshot.
 * @param folder an empty folder, where `skep.db` and `sealed/` are written.
 */
export const writeSqliteFolder = async (
  session: Session,
  folder: string,
  migrations: string,
): Promise<void> => {
  const { copyToSqlite } = await import('../../../platform/database/postgres/copy.ts');
  const { findPendingPostgresMigrations } = await import('../../../platform/database/postgres/migrations.ts');
  const [firstPending] = await findPendingPostgresMigrations(session, migrations);
  const file = join(folder, databaseFileName);
  await applyMigrations({ file, folder: migrations, before: firstPending?.name });
  await copyToSqlite(session.query, file);
  const { rows } = await session.query('SELECT "file" FROM "SealedFile"');
  if (rows.length > 0) mkdirSync(join(folder, sealedFolderName), { mode: 0o700 });
  for (const { file: name } of rows) {
    if (!/^\w[\w.-]*$/.test(name))
      throw new BackupError('bad', 'a sealed file in the database has a forbidden name');
    const result = await session.query({
      text: 'SELECT "content" FROM "SealedFile" WHERE "file" = $1',
      values: [name],
    });
    writeFileSync(join(folder, sealedFolderName, name), Buffer.from(result.rows[0].content, 'base64'), {
      mode: 0o600,
    });
  }
};

/**
 * Runs `work` on a consistent snapshot of the database, even while its server is running.
 * @throws DatabaseError if the database is unreachable.
 */
export const withPostgresSnapshot = async <T>(
  url: string,
  work: (session: Session) => Promise<T>,
): Promise<T> => {
  const { connectToPrimary } = await import('../../../platform/database/postgres/connect.ts');
  const session = await connectToPrimary(url);
  try {
    await session.query('BEGIN ISOLATION LEVEL REPEATABLE READ READ ONLY');
    return await work(session);
  } finally {
    await session.client.end();
  }
};
