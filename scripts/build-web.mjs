// Builds the console into dist/web with Vite. Files are precompressed, so that the server only has to send them.
import { readdirSync, readFileSync, statSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { brotliCompressSync, constants, gzipSync } from 'node:zlib';
import { build } from 'vite';
import { createPackageListFile, listPackageFolders } from './bundled-packages.mjs';
import { formatNotices } from './license-notices.mjs';
import { writeFilesAtomically } from './write-files.mjs';

const outputFolder = 'dist/web';
/** Compression saves nothing on smaller files. */
const minCompressedBytes = 1_024;
/** Monaco's own files contain copies of these dependencies, so the bundler does not see them. */
const vendoredFolders = ['node_modules/dompurify', 'node_modules/marked'];
/** Monaco's package contains this font without a notice. */
const codiconsNotice = `## Codicons (CC-BY-4.0)

The icon font of Monaco Editor, unmodified. Copyright (c) Microsoft Corporation.
Source: https://github.com/microsoft/vscode-codicons
Licence: https://creativecommons.org/licenses/by/4.0/
`;

/** @param {string} path */
const compress = (path) => {
  const bytes = readFileSync(path);
  if (bytes.length < minCompressedBytes) return;
  writeFileSync(`${path}.gz`, gzipSync(bytes, { level: 9 }));
  writeFileSync(`${path}.br`, brotliCompressSync(bytes, { params: { [constants.BROTLI_PARAM_QUALITY]: 9 } }));
};

/**
 * @param {string[]} paths receives the source files of each bundle
 * @returns {import('vite').Plugin}
 */
const recordBundledFiles = (paths) => ({
  name: 'record-bundled-files',
  generateBundle: (_options, bundle) => {
    const moduleIds = Object.values(bundle).flatMap((file) => (file.type === 'chunk' ? file.moduleIds : []));
    // The id of a module that a plugin generates starts with a null byte.
    paths.push(...moduleIds.filter((id) => !id.startsWith('\0')));
  },
});

export const buildWeb = async () => {
  /** @type {string[]} */
  const paths = [];
  await build({
    configFile: 'web/vite.config.ts',
    logLevel: 'warn',
    plugins: [recordBundledFiles(paths)],
    // Vite bundles each worker in a build of its own.
    worker: { plugins: () => [recordBundledFiles(paths)] },
  });
  const folders = [...listPackageFolders(paths), ...vendoredFolders];
  writeFilesAtomically([
    { path: `${outputFolder}/licenses.md`, contents: `${formatNotices(folders)}\n${codiconsNotice}` },
    createPackageListFile(outputFolder, folders),
  ]);
  for (const name of readdirSync(outputFolder, { recursive: true, encoding: 'utf8' })) {
    const path = join(outputFolder, name);
    if (statSync(path).isFile()) compress(path);
  }
};
