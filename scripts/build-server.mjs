// The server as one file, with all packages; SQLite's binaries are beside it. See docs/architecture.md.
import { fileURLToPath } from 'node:url';
import { build } from 'esbuild';
import { plansFingerprint } from './build-inputs.mjs';
import { bundleOptions } from './bundle-options.mjs';

const packages = fileURLToPath(new URL('../node_modules', import.meta.url));
const explainLoad = fileURLToPath(new URL('./explain-sqlite-load.mjs', import.meta.url));
/** PostgreSQL's compiler is loaded only when the server uses PostgreSQL. */
const postgresWasm = /query_compiler_fast_bg\.postgresql\.wasm-base64\.mjs$/;
const compiler = /@prisma[\\/]client[\\/]runtime[\\/]query_compiler_fast_bg\.sqlite\.(mjs|wasm-base64\.mjs)$/;

/** Exports `__wbindgen_start`, a function that does nothing: for Prisma's runtime, which wants a module at once. */
const emptyWasm = Buffer.from(
  '0061736d0100000001040160000003020100071401105f5f7762696e6467656e5f737461727400000a040102000b',
  'hex',
);

/** Prisma's compiler is loaded when a query needs it (query-compiler.mjs), and from a file. */
const lazyCompiler = (emit) => ({
  name: 'lazy-compiler',
  setup: (on) => {
    on.onResolve({ filter: /^prisma-query-compiler$/ }, () => ({
      path: `${packages}/@prisma/client/runtime/query_compiler_fast_bg.sqlite.mjs`,
      suffix: '?real',
    }));
    on.onLoad({ filter: postgresWasm }, async ({ path }) => {
      const { wasm } = await import(path);
      emit({ path: 'dist/query-compiler-postgresql.wasm', contents: Buffer.from(wasm, 'base64') });
      return {
        contents: `import { readFileSync } from 'node:fs';
          import { join } from 'node:path';
          export const wasm = readFileSync(join(__dirname, 'query-compiler-postgresql.wasm'), 'base64');`,
      };
    });
    on.onLoad({ filter: compiler }, async ({ path, suffix }) => {
      if (suffix === '?real') return null;
      if (!path.endsWith('.wasm-base64.mjs'))
        return {
          contents: "export * from './lab/query-compiler.mjs';",
          resolveDir: fileURLToPath(new URL('..', import.meta.url)),
        };
      const { wasm } = await import(path);
      emit({ path: 'dist/query-compiler.wasm', contents: Buffer.from(wasm, 'base64') });
      return { contents: `export const wasm = '${emptyWasm.toString('base64')}';` };
    });
  },
});

/** SQLite's driver looks for its binaries in its package; a bundle has them beside it, in dist/prebuilds. */
export const besideBundle = {
  name: 'beside-bundle',
  setup: (on) => {
    const name = 'node-gyp-build';
    on.onResolve({ filter: /^node-gyp-build$/ }, ({ namespace }) =>
      namespace === name ? { path: `${packages}/${name}/${name}.js` } : { path: name, namespace: name },
    );
    on.onLoad({ filter: /./, namespace: name }, () => ({
      contents: `import { fileURLToPath } from 'node:url';
        import load from '${name}';
        import { explainLoadError } from ${JSON.stringify(explainLoad)};
        export default () => {
          try {
            return load(fileURLToPath(new URL('.', import.meta.url)));
          } catch (error) {
            throw explainLoadError(error);
          }
        };`,
      resolveDir: packages,
    }));
  },
};

/**
 * The program of the parser threads, as text. It is part of the server's bundle and not a file beside it, so that a running
 * server never loads the parser of another version after an upgrade.
 */
const buildParserWorker = async () => {
  const { outputFiles } = await build({
    ...bundleOptions,
    format: 'cjs',
    entryPoints: ['server/features/parser-worker.ts'],
    sourcemap: false,
    minifyWhitespace: true,
    supported: { 'dynamic-import': false },
  });
  return outputFiles[0].text;
};

/**
 * @param {string} fingerprint of the sources: what is kept beside the bundle is of this build or is not used
 * @param {string} entry what to bundle
 * @param {string} outfile in dist/, where the bundle finds its other files
 * @param {readonly string[]} external packages that are not bundled
 * @returns {Promise<readonly { path: string, contents: Uint8Array }[]>}
 */
export const buildServer = async (
  fingerprint,
  entry = 'server/main.ts',
  outfile = 'dist/server-bundle.cjs',
  external = [],
) => {
  const files = [];
  const { outputFiles } = await build({
    ...bundleOptions,
    // Not ES modules: V8's code cache is taken by scripts only, in each Node that we run on.
    format: 'cjs',
    entryPoints: [entry],
    outfile,
    external: ['*.node', ...external],
    // One graphql: two would each refuse the other's schema.
    alias: {
      'graphql/execution/collectFields.js': `${packages}/graphql/execution/collectFields.mjs`,
      graphql: `${packages}/graphql/index.mjs`,
    },
    supported: { 'dynamic-import': false },
    define: {
      // Libraries look for mistakes of development, at each call, unless this says that it is none. Our own setting of
      // that name is read at the start (server/config/config.ts) and stays.
      'process.env.NODE_ENV': '"production"',
      SKEP_PLANS: JSON.stringify(plansFingerprint()),
      SKEP_PARSER_WORKER: JSON.stringify(await buildParserWorker()),
      'import.meta.url': 'bundleUrl',
      // Only compared with the one that is used; to look at it loads all of Node's fetch.
      'globalThis.Request': 'undefined',
    },
    banner: {
      js: `/* build ${fingerprint} */\nconst bundleUrl = require('node:url').pathToFileURL(__filename).href;`,
    },
    plugins: [lazyCompiler((file) => files.push(file)), besideBundle],
  });
  return [...files, ...outputFiles];
};
