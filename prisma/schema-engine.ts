// Loads Prisma's schema engine from the WebAssembly in its npm package, so nothing is downloaded.
import { readFileSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { bindMigrationAwareSqlAdapterFactory, type SqlDriverAdapter } from '@prisma/driver-adapter-utils';
import * as engine from '@prisma/schema-engine-wasm/schema_engine_bg';
import type { Dialect, Migration } from '../server/platform/database/migration-folder.ts';
import { openSqlite } from '../server/platform/database/open-sqlite.ts';
import { createQueries } from '../server/platform/database/sqlite-queries.ts';

// WebAssembly is part of Node.js, but is only typed in TypeScript's browser library.
declare const WebAssembly: {
  instantiate(
    bytes: Uint8Array,
    imports: Readonly<Record<string, object>>,
  ): Promise<{ instance: { exports: Readonly<Record<string, unknown>> } }>;
};

// Instantiate once, on import. The package's glue code holds one instance, and a second would break open
// sessions.
const glue = fileURLToPath(import.meta.resolve('@prisma/schema-engine-wasm/schema_engine_bg'));
const bytes = readFileSync(join(dirname(glue), 'schema_engine_bg.wasm'));
const { instance } = await WebAssembly.instantiate(bytes, { './schema_engine_bg.js': { ...engine } });
engine.__wbg_set_wasm(instance.exports);
const start = instance.exports.__wbindgen_start;
if (typeof start !== 'function') throw new Error('This version of the schema engine starts in another way.');
start();

/** A session of the engine. `close` releases its database connections. */
export type SchemaEngineSession = { readonly engine: engine.SchemaEngine; close(): Promise<void> };

/**
 * Opens a session of the engine. `prisma migrate` does the same with a binary that its CLI downloads, and
 * cannot be configured to use this one.
 *
 * @param schema - the text of schema.prisma.
 * @param file - the session's database. Its shadow database is in memory.
 * @param dialect - with `postgres` the session has no database, and can only compare two schemas.
 */
export const openSchemaEngine = async (
  schema: string,
  file = ':memory:',
  dialect: Dialect = 'sqlite',
): Promise<SchemaEngineSession> => {
  const adapters: SqlDriverAdapter[] = [];
  const open = async (path: string) => {
    const adapter = connect(path);
    adapters.push(adapter);
    return adapter;
  };
  const factory = bindMigrationAwareSqlAdapterFactory({
    provider: dialect,
    adapterName: 'skep',
    connect: () => open(file),
    connectToShadowDb: () => open(':memory:'),
  });
  const session = await engine.SchemaEngine.new(
    { datamodels: [['schema.prisma', schema]] },
    () => {},
    factory,
  );
  const close = async () => {
    session.free();
    await Promise.all(adapters.map((adapter) => adapter.dispose()));
  };
  return { engine: session, close };
};

/** No table is left out of what the engine compares. */
export const NO_FILTERS = { externalTables: [], externalEnums: [] };

/** Converts migrations to the engine's format, which requires the lock file that names the provider. */
export const toMigrationList = (migrations: readonly Migration[]): engine.MigrationList => ({
  baseDir: 'migrations',
  lockfile: { path: 'migration_lock.toml', content: 'provider = "sqlite"\n' },
  shadowDbInitScript: '',
  migrationDirectories: migrations.map(({ name, sql }) => ({
    path: name,
    migrationFile: { path: 'migration.sql', content: { tag: 'ok', value: sql } },
  })),
});

const connect = (path: string): SqlDriverAdapter => {
  const handle = openSqlite(path);
  const queries = createQueries(handle);
  return {
    ...queries,
    // The engine replays a whole migration as one query.
    executeRaw: (query) =>
      query.args.length > 0 ? queries.executeRaw(query) : queries.executeScript(query.sql).then(() => 0),
    startTransaction: () => Promise.reject(new Error('The schema engine uses no transactions.')),
    dispose: async () => handle.close(),
  };
};
