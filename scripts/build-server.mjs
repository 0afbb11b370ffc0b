// Bundles the server and the standalone audit verifier with all their packages.
import { readFileSync } from 'node:fs';
import { fileURLToPath } from 'node:url';
import { build } from 'esbuild';
import { bundleOptions, hashbang } from './bundle-options.mjs';
import { createLicenseFiles } from './license-notices.mjs';
import { minNodeMajor } from './node-versions.mjs';

/** @typedef {import('./bundle-options.mjs').OutputFile} OutputFile */

const nodeModules = fileURLToPath(new URL('../node_modules', import.meta.url));

/**
 * Prisma's query compilers are 2.3 MB each and a server uses one, so they are copied next to the bundle.
 * The keys are the imports in Prisma's generated client, without the file extension.
 */
export const queryCompilers = {
  '@prisma/client/runtime/query_compiler_small_bg.sqlite.wasm-base64': 'query-compiler-sqlite.cjs',
  '@prisma/client/runtime/query_compiler_small_bg.postgresql.wasm-base64': 'query-compiler-postgresql.cjs',
};

/** Runs before the bundle's imports, which fail on an older Node with errors that do not name the cause. */
const checkNodeVersion = `if (parseInt(process.versions.node) < ${minNodeMajor}) {
  console.error('skep-server: the server needs Node ${minNodeMajor} or newer, but ' + process.execPath + ' is ' + process.version + '. Nothing was changed. Install a newer one: https://nodejs.org');
  process.exit(2);
}`;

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
 * @param {string} entry
 * @param {string} outfile must be in dist/, because the bundle loads files from its own folder
 * @param {typeof build} bundle replaces esbuild's `build` for the server itself
 * @returns {Promise<OutputFile[]>}
 */
export const buildServer = async (entry = 'server/main.ts', outfile = 'dist/server.cjs', bundle = build) => {
  const parserWorker = await buildParserWorker();
  const { outputFiles, metafile } = await bundle({
    ...bundleOptions,
    entryPoints: [entry],
    outfile,
    external: ['*.node'],
    // V8 keeps the source in memory. Names and short lines remain, so that stack traces are useful without the source map.
    minifyWhitespace: true,
    lineLimit: 120,
    supported: { 'dynamic-import': false },
    define: {
      // This removes the development checks of libraries. server/config/config.ts still reads the real NODE_ENV.
      'process.env.NODE_ENV': '"production"',
      SKEP_PARSER_WORKER: JSON.stringify(parserWorker.source),
      'import.meta.url': 'bundleUrl',
    },
    banner: {
      js: `${hashbang}\n${checkNodeVersion}\nconst bundleUrl = require('node:url').pathToFileURL(__filename).href;`,
    },
    plugins: [externalQueryCompilers],
  });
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
    // Bundled CommonJS packages call `require` for Node's built-in modules.
    banner: {
      js: "import { createRequire } from 'node:module';\nconst require = createRequire(import.meta.url);",
    },
  });
  return [...outputFiles, ...createLicenseFiles(outfile, [metafile])];
};
