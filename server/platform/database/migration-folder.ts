// Reads a folder of migrations in Prisma's layout: <UTC stamp>_<name>/migration.sql, plus a file for
// PostgreSQL.
import { createHash } from 'node:crypto';
import { existsSync, readdirSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import { DatabaseError } from './database-error.ts';

export const migrationFiles = { sqlite: 'migration.sql', postgres: 'migration.postgres.sql' } as const;

export type Dialect = keyof typeof migrationFiles;

/** `checksum` is the hex SHA-256 of the file, as Prisma stores it. */
export type Migration = { readonly name: string; readonly sql: string; readonly checksum: string };

/**
 * Returns all migrations of a folder sorted by name, which is the order to apply them in.
 *
 * @throws {DatabaseError} `MIGRATION_FOLDER_INVALID` if the folder, or a migration's file for this dialect,
 * is missing.
 */
export const readMigrations = (folder: string, dialect: Dialect = 'sqlite'): readonly Migration[] => {
  if (!existsSync(folder)) throw invalidFolderError(`There is no folder of migrations at ${folder}.`);
  return readdirSync(folder, { withFileTypes: true })
    .filter((entry) => entry.isDirectory())
    .map(({ name }) => name)
    .sort()
    .map((name) => readMigration(folder, name, dialect));
};

const readMigration = (folder: string, name: string, dialect: Dialect): Migration => {
  const path = join(folder, name, migrationFiles[dialect]);
  if (!existsSync(path)) throw invalidFolderError(`The migration ${name} has no ${path}.`);
  const bytes = readFileSync(path);
  return { name, sql: bytes.toString('utf8'), checksum: createHash('sha256').update(bytes).digest('hex') };
};

const invalidFolderError = (message: string) =>
  new DatabaseError('MIGRATION_FOLDER_INVALID', `${message} Reinstall this version, or give the right path.`);
