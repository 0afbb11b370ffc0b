// Finds the npm packages of which a bundle contains code, and records them for the SBOMs.
import { readFileSync } from 'node:fs';
import { basename, join } from 'node:path';

/** @typedef {{ name: string, version: string, license?: string }} BundledPackage */

/**
 * Returns the folders of the packages that the files belong to.
 *
 * @param {readonly string[]} paths
 * @returns {string[]}
 */
export const listPackageFolders = (paths) => [
  ...new Set(paths.flatMap((path) => /^.*node_modules\/(?:@[^/]+\/)?[^/]+(?=\/)/.exec(path)?.[0] ?? [])),
];

/**
 * Returns the folders of the packages of which esbuild's bundles contain code.
 *
 * @param {readonly import('esbuild').Metafile[]} metafiles
 * @returns {string[]}
 */
export const listBundledPackages = (metafiles) =>
  listPackageFolders(
    metafiles
      .flatMap(({ outputs }) => Object.values(outputs).flatMap(({ inputs }) => Object.entries(inputs)))
      .filter(([, { bytesInOutput }]) => bytesInOutput > 0)
      .map(([path]) => path),
  );

/**
 * @param {string} folder
 * @returns {BundledPackage}
 */
export const readPackage = (folder) => {
  const { name, version, license } = JSON.parse(readFileSync(join(folder, 'package.json'), 'utf8'));
  return { name, version, license: typeof license === 'string' ? license : undefined };
};

/** @param {string} bundlePath */
const toListPath = (bundlePath) => `dist/licenses/${basename(bundlePath)}.json`;

/**
 * @param {string} bundlePath
 * @param {readonly string[]} folders
 * @returns {import('./bundle-options.mjs').OutputFile}
 */
export const createPackageListFile = (bundlePath, folders) => ({
  path: toListPath(bundlePath),
  contents: JSON.stringify(folders.map(readPackage)),
});

/**
 * @param {string} bundlePath
 * @returns {BundledPackage[]}
 */
export const readPackageList = (bundlePath) => JSON.parse(readFileSync(toListPath(bundlePath), 'utf8'));
