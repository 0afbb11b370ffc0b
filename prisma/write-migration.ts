// Writes the next migration into its folder, for SQLite and for PostgreSQL.
import { existsSync, mkdirSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import {
  type Migration,
  migrationFiles,
  readMigrations,
} from '../server/platform/database/migration-folder.ts';
import { draftMigration } from './draft-migration.ts';
import { draftPostgresMigration } from './draft-postgres-migration.ts';

/** Where a schema and its migrations are. */
export type MigrationProject = {
  /** Path of schema.prisma. */
  readonly schema: string;
  /** Path of the folder of migrations; it need not exist yet. */
  readonly folder: string;
};

const readExisting = (folder: string): readonly Migration[] =>
  existsSync(folder) ? readMigrations(folder) : [];

/** What is not in the migrations yet: see {@link draftMigration}. */
export const draftNext = ({ schema, folder }: MigrationProject) =>
  draftMigration({ schema, migrations: readExisting(folder) });

/**
 * Writes `<UTC stamp>_<name>/migration.sql` and `migration.postgres.sql` beside it.
 *
 * @param name - letters, digits and underscores.
 * @returns the migration's folder, null when there is nothing to do, and the triggers that the change drops and makes again.
 */
export const writeMigration = async (
  project: MigrationProject,
  name: string,
  now: Date,
): Promise<{ path: string | null; droppedTriggers: readonly string[] }> => {
  const { sql, droppedTriggers } = await draftNext(project);
  if (sql === '') return { path: null, droppedTriggers };
  const applied = readExisting(project.folder).map((migration) => migration.sql);
  const postgresSql = await draftPostgresMigration(applied, [...applied, sql]);
  const stamp = now.toISOString().replace(/\D/g, '').slice(0, 14);
  const folder = join(project.folder, `${stamp}_${name}`);
  mkdirSync(folder, { recursive: true });
  // Prisma's tools want it beside the migrations.
  writeFileSync(join(project.folder, 'migration_lock.toml'), 'provider = "sqlite"\n');
  writeFileSync(join(folder, migrationFiles.sqlite), sql);
  writeFileSync(join(folder, migrationFiles.postgres), postgresSql);
  return { path: folder, droppedTriggers };
};
