// The PostgreSQL migrations on a real server: how they are checked, and which checksums are recorded.
import { appendFileSync, cpSync, mkdirSync, rmSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect, it, onTestFinished } from 'vitest';
import { startPostgres } from '../../../lab/postgres.ts';
import { checkPostgresMigrations } from '../../../prisma/check-postgres-migrations.ts';
import { readMigrations } from '../../../server/platform/database/migration-folder.ts';
import { connectToPrimary } from '../../../server/platform/database/postgres/connect.ts';
import { migratePostgres } from '../../../server/platform/database/postgres/migrations.ts';
import { createTemporaryFolder, MIGRATIONS } from './temporary-database.ts';

const later = '20990101000000_later';

/** A copy of the real migrations, with one more. */
const addMigration = (sqliteSql: string, postgresSql: string) => {
  const folder = createTemporaryFolder();
  cpSync(MIGRATIONS, folder, { recursive: true });
  mkdirSync(join(folder, later));
  writeFileSync(join(folder, later, 'migration.sql'), sqliteSql);
  const postgresFile = join(folder, later, 'migration.postgres.sql');
  writeFileSync(postgresFile, postgresSql);
  return { folder, postgresFile };
};

it('reports a PostgreSQL migration that differs from SQLite’s or is missing', async () => {
  const addColumn = 'ALTER TABLE "Setting" ADD COLUMN "note" TEXT;';
  const { folder, postgresFile } = addMigration(
    `${addColumn} CREATE INDEX "Setting_note_idx" ON "Setting"("note");`,
    addColumn,
  );
  expect((await checkPostgresMigrations(folder)).sort()).toEqual([
    'Missing in PostgreSQL: CREATE INDEX "Setting_note_idx" ON public."Setting" USING btree (note)',
    'Missing in PostgreSQL: column Setting.note text COLLATE C',
    'Only in PostgreSQL: column Setting.note text',
  ]);
  rmSync(postgresFile);
  await expect(checkPostgresMigrations(folder)).rejects.toMatchObject({ code: 'MIGRATION_FOLDER_INVALID' });
});

it('records the checksums that earlier versions expect, and detects an edit of a later migration', async () => {
  const { folder, postgresFile } = addMigration('SQLite only', 'CREATE TABLE later (id TEXT);');
  const server = await startPostgres();
  onTestFinished(() => server.stop());
  const session = await connectToPrimary(await server.createDatabase('skep'));
  try {
    await migratePostgres(session, folder);
    const { rows } = await session.query('SELECT checksum FROM _prisma_migrations ORDER BY migration_name');
    // Release 8663e03 has 19 migrations.
    const expected = [
      ...readMigrations(folder, 'sqlite').slice(0, 19),
      ...readMigrations(folder, 'postgres').slice(19),
    ];
    expect(rows).toEqual(expected.map(({ checksum }) => ({ checksum })));
    appendFileSync(postgresFile, '-- edited');
    await expect(migratePostgres(session, folder)).rejects.toMatchObject({ code: 'MIGRATION_EDITED' });
  } finally {
    await session.client.end();
  }
});
