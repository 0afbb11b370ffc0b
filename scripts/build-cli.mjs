// Bundles the `skep` command into one file, and builds the launcher that loads it.
import { build } from 'esbuild';
import { bundleOptions, disableWsAddons, hashbang } from './bundle-options.mjs';
import { createLicenseFiles } from './license-notices.mjs';

/** @returns {Promise<import('./bundle-options.mjs').OutputFile[]>} */
export const buildCli = async () => {
  const outfile = 'dist/skep.cjs';
  const { outputFiles, metafile } = await build({
    ...bundleOptions,
    entryPoints: ['cli/main.ts'],
    outfile,
    // ES modules can be tree-shaken, which leaves only the printer of the graphql package.
    mainFields: ['module', 'main'],
    // Node parses the whole file at every command, so its size is part of the start time.
    minifySyntax: true,
    minifyWhitespace: true,
    sourcemap: false,
    // `import()` becomes a lazy `require()`, which avoids starting Node's ES module loader.
    supported: { 'dynamic-import': false },
    define: disableWsAddons,
    banner: { js: hashbang },
  });
  const launcher = await build({
    ...bundleOptions,
    entryPoints: ['cli/launcher.ts'],
    outfile: 'dist/skep-launcher.cjs',
    external: ['./skep.cjs'],
    sourcemap: false,
    banner: { js: hashbang },
  });
  return [...outputFiles, ...launcher.outputFiles, ...createLicenseFiles(outfile, [metafile])];
};
