// Bundles the `skep` command into an entry file and chunks, and builds the launcher that loads it.
import { readdirSync, rmSync } from 'node:fs';
import { build } from 'esbuild';
import { build as buildWithVite } from 'vite';
import { bundleOptions, disableWsAddons, hashbang } from './bundle-options.mjs';
import { listPackageFolders } from './bundled-packages.mjs';
import { createLicenseFilesForPackages } from './license-notices.mjs';

/** The folder in dist/ with the chunks that skep.cjs loads on demand. */
export const cliChunkFolder = 'cli';

/**
 * Node parses all of a file that it loads, so each `import()` gets a chunk of its own. Vite does this, because esbuild
 * cannot split CommonJS.
 */
const buildChunks = async () => {
  const result = await buildWithVite({
    configFile: false,
    logLevel: 'warn',
    publicDir: false,
    define: disableWsAddons,
    ssr: { noExternal: true },
    build: {
      ssr: true,
      target: bundleOptions.target,
      write: false,
      minify: true,
      rolldownOptions: {
        input: { skep: 'cli/main.ts' },
        output: {
          format: 'cjs',
          entryFileNames: '[name].cjs',
          chunkFileNames: `${cliChunkFolder}/[name]-[hash].cjs`,
          postBanner: ({ isEntry }) => (isEntry ? hashbang : ''),
          // `import()` becomes a lazy `require()`, which avoids starting Node's ES module loader.
          dynamicImportInCjs: false,
          // V8 stores a source with other characters in two bytes each.
          minify: { codegen: { asciiOnly: true } },
          // What every command needs stays in one file.
          codeSplitting: { groups: [{ name: 'core', tags: ['$initial'] }] },
        },
      },
    },
  });
  return [result]
    .flat()
    .flatMap((bundle) => ('output' in bundle ? bundle.output : []))
    .filter((file) => file.type === 'chunk');
};

/** @returns {Promise<import('./bundle-options.mjs').OutputFile[]>} */
export const buildCli = async () => {
  const chunks = await buildChunks();
  const launcher = await build({
    ...bundleOptions,
    entryPoints: ['cli/launcher.ts'],
    outfile: 'dist/skep-launcher.cjs',
    external: ['./skep.cjs'],
    sourcemap: false,
    banner: { js: hashbang },
  });
  // The id of a module that a plugin generates starts with a null byte.
  const modulePaths = chunks.flatMap(({ moduleIds }) => moduleIds).filter((id) => !id.startsWith('\0'));
  return [
    // The entry file is written last, so that a command that starts during the build finds its chunks.
    ...chunks
      .toSorted((a, b) => Number(a.isEntry) - Number(b.isEntry))
      .map(({ fileName, code }) => ({ path: `dist/${fileName}`, contents: code })),
    ...launcher.outputFiles,
    ...createLicenseFilesForPackages('dist/skep.cjs', listPackageFolders(modulePaths)),
  ];
};

/**
 * Removes the chunks of earlier builds, whose names contain other hashes.
 *
 * @param {readonly import('./bundle-options.mjs').OutputFile[]} files the files of this build
 */
export const removeStaleCliChunks = (files) => {
  for (const name of readdirSync(`dist/${cliChunkFolder}`)) {
    const path = `dist/${cliChunkFolder}/${name}`;
    if (!files.some((file) => file.path === path)) rmSync(path, { force: true });
  }
};
