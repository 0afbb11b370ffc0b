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

/** The locations of a schema and its migrations. */
export type MigrationProject = {
  /** Path of schema.prisma. */
  readonly schema: string;
  /** Path of the folder of migrations; it need not exist yet. */
  readonly folder: string;
};

const readExisting = (folder: string): readonly Migration[] =>
  existsSync(folder) ? readMigrations(folder) : [];

/** Drafts the changes that the migrations do not cover yet. See {@link draftMigration}. */
export const draftNextMigration = ({ schema, folder }: MigrationProject) =>
  draftMigration({ schema, migrations: readExisting(folder) });

/**
 * Writes `migration.sql` and `migration.postgres.sql` into `<UTC stamp>_<name>/`.
 *
 * @param name - letters, digits and underscores.
 * @returns the migration's folder, or null if there is nothing to do, and the triggers that the change drops
 * and recreates.
 */
export const writeMigration = async (
  project: MigrationProject,
  name: string,
  now: Date,
): Promise<{ path: string | null; droppedTriggers: readonly string[] }> => {
  const { sql, droppedTriggers } = await draftNextMigration(project);
  if (sql === '') return { path: null, droppedTriggers };
  const applied = readExisting(project.folder).map((migration) => migration.sql);
  const postgresSql = await draftPostgresMigration(applied, [...applied, sql]);
  const stamp = now.toISOString().replace(/\D/g, '').slice(0, 14);
  const folder = join(project.folder, `${stamp}_${name}`);
  mkdirSync(folder, { recursive: true });
  // Prisma's tools require this file in the migrations folder.
  writeFileSync(join(project.folder, 'migration_lock.toml'), 'provider = "sqlite"\n');
  writeFileSync(join(folder, migrationFiles.sqlite), sql);
  writeFileSync(join(folder, migrationFiles.postgres), postgresSql);
  return { path: folder, droppedTriggers };
};
