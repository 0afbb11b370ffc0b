// Bundles the server and the standalone audit verifier with all their packages.
import { readFileSync } from 'node:fs';
import { fileURLToPath } from 'node:url';
import { build } from 'esbuild';
import { bundleOptions, hashbang } from './bundle-options.mjs';
import { createLicenseFiles } from './license-notices.mjs';

/** @typedef {import('./bundle-options.mjs').OutputFile} OutputFile */

const nodeModules = fileURLToPath(new URL('../node_modules', import.meta.url));
const explainSqliteLoad = fileURLToPath(new URL('./explain-sqlite-load.mjs', import.meta.url));

/**
 * Prisma's query compilers are 2.3 MB each and a server uses one, so they are copied next to the bundle.
 * The keys are the imports in Prisma's generated client, without the file extension.
 */
export const queryCompilers = {
  '@prisma/client/runtime/query_compiler_small_bg.sqlite.wasm-base64': 'query-compiler-sqlite.cjs',
  '@prisma/client/runtime/query_compiler_small_bg.postgresql.wasm-base64': 'query-compiler-postgresql.cjs',
};

/** @type {import('esbuild').Plugin} */
const externalQueryCompilers = {
  name: 'external-query-compilers',
  setup: (esbuild) => {
    esbuild.onResolve({ filter: /\.wasm-base64\.mjs$/ }, ({ path }) => {
      const [, file] = Object.entries(queryCompilers).find(([name]) => path === `${name}.mjs`) ?? [];
      return file === undefined ? undefined : { path: `./${file}`, external: true };
    });
  },
};

/**
 * The SQLite driver passes its package folder to node-gyp-build. A bundle has no such folder, so this passes the
 * folder of the bundle, where the build puts `prebuilds/`.
 *
 * @type {import('esbuild').Plugin}
 */
const sqlitePrebuilds = {
  name: 'sqlite-prebuilds',
  setup: (esbuild) => {
    const name = 'node-gyp-build';
    esbuild.onResolve({ filter: /^node-gyp-build$/ }, ({ namespace }) =>
      namespace === name ? { path: `${nodeModules}/${name}/${name}.js` } : { path: name, namespace: name },
    );
    esbuild.onLoad({ filter: /./, namespace: name }, () => ({
      contents: `import { fileURLToPath } from 'node:url';
        import load from '${name}';
        import { explainLoadError } from ${JSON.stringify(explainSqliteLoad)};
        export default () => {
          try {
            return load(fileURLToPath(new URL('.', import.meta.url)));
          } catch (error) {
            throw explainLoadError(error);
          }
        };`,
      resolveDir: nodeModules,
    }));
  },
};

/**
 * Returns the source of the parser threads. It is embedded in the server's bundle, so that a running server never
 * loads the parser of another version after an upgrade.
 */
const buildParserWorker = async () => {
  const { outputFiles, metafile } = await build({
    ...bundleOptions,
    entryPoints: ['server/features/parser-worker.ts'],
    sourcemap: false,
    minifyWhitespace: true,
    supported: { 'dynamic-import': false },
  });
  return { source: outputFiles[0]?.text, metafile };
};

/**
 * V8 stores a source at two bytes per character if a single one is outside Latin-1. esbuild escapes such characters,
 * except in tagged templates, regular expressions and comments.
 *
 * @param {string} source
 * @throws Error with the first such character and the code before it
 */
const assertOneByteSource = (source) => {
  const index = source.search(/[\u0100-\uffff]/);
  if (index < 0) return;
  throw new Error(
    `The character ${source[index]} would double the size of the server's source in memory. Move it into a plain string: ${source.slice(index - 60, index + 1)}`,
  );
};

/**
 * @param {string} entry
 * @param {string} outfile must be in dist/, because the bundle loads files from its own folder
 * @param {readonly string[]} external packages to leave out of the bundle
 * @param {typeof build} bundle replaces esbuild's `build` for the server itself
 * @returns {Promise<OutputFile[]>}
 */
export const buildServer = async (
  entry = 'server/main.ts',
  outfile = 'dist/server.cjs',
  external = [],
  bundle = build,
) => {
  const parserWorker = await buildParserWorker();
  const { outputFiles, metafile } = await bundle({
    ...bundleOptions,
    entryPoints: [entry],
    outfile,
    external: ['*.node', ...external],
    // V8 keeps the source in memory. Names and short lines remain, so that stack traces are useful without the source map.
    minifyWhitespace: true,
    lineLimit: 120,
    // Packages import both the CommonJS and the ES build of graphql, and two copies reject each other's schemas.
    alias: {
      'graphql/execution/collectFields.js': `${nodeModules}/graphql/execution/collectFields.mjs`,
      graphql: `${nodeModules}/graphql/index.mjs`,
    },
    supported: { 'dynamic-import': false },
    define: {
      // This removes the development checks of libraries. server/config/config.ts still reads the real NODE_ENV.
      'process.env.NODE_ENV': '"production"',
      SKEP_PARSER_WORKER: JSON.stringify(parserWorker.source),
      'import.meta.url': 'bundleUrl',
    },
    banner: { js: `${hashbang}\nconst bundleUrl = require('node:url').pathToFileURL(__filename).href;` },
    plugins: [externalQueryCompilers, sqlitePrebuilds],
  });
  assertOneByteSource(outputFiles.find(({ path }) => path.endsWith('.cjs'))?.text ?? '');
  const compilers = Object.entries(queryCompilers).map(([name, file]) => ({
    path: `dist/${file}`,
    contents: readFileSync(`${nodeModules}/${name}.js`),
  }));
  return [...compilers, ...outputFiles, ...createLicenseFiles(outfile, [metafile, parserWorker.metafile])];
};

/**
 * Bundles the verifier that auditors run on another machine.
 *
 * @returns {Promise<OutputFile[]>}
 */
export const buildAuditVerifier = async () => {
  const outfile = 'dist/verify-audit.mjs';
  const { outputFiles, metafile } = await build({
    ...bundleOptions,
    format: 'esm',
    entryPoints: ['server/verify-audit-alone.ts'],
    outfile,
    plugins: [sqlitePrebuilds],
    // Bundled CommonJS packages call `require` for Node's built-in modules.
    banner: {
      js: "import { createRequire } from 'node:module';\nconst require = createRequire(import.meta.url);",
    },
  });
  return [...outputFiles, ...createLicenseFiles(outfile, [metafile])];
};
