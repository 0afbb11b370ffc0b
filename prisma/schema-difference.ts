// Computes the SQL that the migrations lack to match schema.prisma.
import { readFileSync } from 'node:fs';
import type { Migration } from '../server/platform/database/migration-folder.ts';
import { NO_FILTERS, openSchemaEngine, toMigrationList } from './schema-engine.ts';

export type SchemaDifferenceOptions = {
  /** Path of schema.prisma. */
  readonly schema: string;
  readonly migrations: readonly Migration[];
};

/**
 * Returns the SQL that leads from the last migration to schema.prisma, or an empty string if they match. It
 * covers only tables and indexes, because triggers are not part of a Prisma schema.
 */
export const diffSchema = async ({ schema, migrations }: SchemaDifferenceOptions): Promise<string> => {
  const content = readFileSync(schema, 'utf8');
  const { engine, close } = await openSchemaEngine(content);
  try {
    const { exitCode, stdout } = await engine.diff({
      from: { tag: 'migrations', ...toMigrationList(migrations) },
      to: { tag: 'schemaDatamodel', files: [{ path: schema, content }] },
      script: true,
      exitCode: true,
      filters: NO_FILTERS,
    });
    return exitCode === 0 ? '' : (stdout ?? '');
  } finally {
    await close();
  }
};
