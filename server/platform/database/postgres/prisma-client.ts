// Derives Prisma's client for PostgreSQL from the one generated for SQLite. Both have the same models.
import type { SqlDriverAdapterFactory } from '@prisma/driver-adapter-utils';
import type { PrismaClient } from '../../../../prisma/generated/client.ts';
import { getPrismaClientClass } from '../../../../prisma/generated/internal/class.ts';

type ClientConfig = { inlineSchema: string; activeProvider: string; compilerWasm: object };

/** Compiled once, for all clients. */
let wasmModule: WebAssembly.Module | undefined;

const compilerWasm = {
  // @ts-expect-error Prisma has no types for its own files.
  getRuntime: () => import('@prisma/client/runtime/query_compiler_small_bg.postgresql.mjs'),
  getQueryCompilerWasmModule: async () => {
    const { wasm } = await import(
      // @ts-expect-error Prisma has no types for its own files.
      '@prisma/client/runtime/query_compiler_small_bg.postgresql.wasm-base64.mjs'
    );
    wasmModule ??= new WebAssembly.Module(Buffer.from(wasm, 'base64'));
    return wasmModule;
  },
  importName: './query_compiler_small_bg.js',
};

/** `configOverride` is Prisma's own hook for its tests; package.json pins the version. */
const toPostgresConfig = (config: ClientConfig): ClientConfig => ({
  ...config,
  activeProvider: 'postgresql',
  inlineSchema: config.inlineSchema.replace('provider = "sqlite"', 'provider = "postgresql"'),
  compilerWasm,
});

/** A separate class is needed, because the hook changes the configuration of all clients of a class. */
const Client = getPrismaClientClass();

export const createClient = (adapter: SqlDriverAdapterFactory): PrismaClient =>
  new Client({ adapter, __internal: { configOverride: toPostgresConfig } } as ConstructorParameters<
    typeof Client
  >[0]) as PrismaClient;
