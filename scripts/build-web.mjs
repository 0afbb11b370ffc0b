// Builds the console into dist/web with Vite. Files are precompressed, so that the server only has to send them.
import { readdirSync, readFileSync, statSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { brotliCompressSync, constants, gzipSync } from 'node:zlib';
import { build } from 'vite';
import { createPackageListFile, listPackageFolders } from './bundled-packages.mjs';
import { writeFilesAtomically } from './write-files.mjs';

const outputFolder = 'dist/web';
/** Compression saves nothing on smaller files. */
const minCompressedBytes = 1_024;

/** @param {string} path */
const compress = (path) => {
  const bytes = readFileSync(path);
  if (bytes.length < minCompressedBytes) return;
  writeFileSync(`${path}.gz`, gzipSync(bytes, { level: 9 }));
  writeFileSync(`${path}.br`, brotliCompressSync(bytes, { params: { [constants.BROTLI_PARAM_QUALITY]: 9 } }));
};

/** @type {import('vite').Plugin} */
const recordBundledPackages = {
  name: 'record-bundled-packages',
  writeBundle: (_options, bundle) => {
    const moduleIds = Object.values(bundle).flatMap((file) => (file.type === 'chunk' ? file.moduleIds : []));
    // The id of a module that a plugin generates starts with a null byte.
    const paths = moduleIds.filter((id) => !id.startsWith('\0'));
    writeFilesAtomically([createPackageListFile(outputFolder, listPackageFolders(paths))]);
  },
};

export const buildWeb = async () => {
  await build({ configFile: 'web/vite.config.ts', logLevel: 'warn', plugins: [recordBundledPackages] });
  for (const name of readdirSync(outputFolder, { recursive: true, encoding: 'utf8' })) {
    const path = join(outputFolder, name);
    if (statSync(path).isFile()) compress(path);
  }
};
