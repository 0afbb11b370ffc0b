// Collects the licence texts of the packages in a bundle, which their licences require us to ship with it.
import { readdirSync, readFileSync } from 'node:fs';
import { basename, join } from 'node:path';
import { createPackageListFile, listBundledPackages } from './bundled-packages.mjs';

/** @typedef {import('esbuild').Metafile} Metafile */

const licenseFilePattern = /^(?:licen[cs]e|copying|notice|third[-_]?party)/i;

/**
 * @param {string} folder
 * @throws Error if the package has neither a licence file nor a `license` field
 */
const formatNotice = (folder) => {
  const { name, version, license } = JSON.parse(readFileSync(join(folder, 'package.json'), 'utf8'));
  const texts = readdirSync(folder, { withFileTypes: true })
    .filter((entry) => entry.isFile() && licenseFilePattern.test(entry.name))
    .map((entry) => readFileSync(join(folder, entry.name), 'utf8').trim());
  if (texts.length === 0 && !license) throw new Error(`${name} has no licence, so it cannot be bundled.`);
  const heading = `## ${name} - ${version}${typeof license === 'string' ? ` (${license})` : ''}`;
  return [heading, ...texts].join('\n\n');
};

/** @type {(folders: readonly string[]) => string} */
export const formatNotices = (folders) => `${[...new Set(folders.map(formatNotice))].sort().join('\n\n')}\n`;

/**
 * Returns a bundle's files in dist/licenses: the notices, which `npm run pack` adds to each package with this bundle,
 * and the list of packages.
 *
 * @param {string} bundlePath
 * @param {readonly string[]} folders the folders of the bundled packages
 * @returns {import('./bundle-options.mjs').OutputFile[]}
 */
export const createLicenseFilesForPackages = (bundlePath, folders) => [
  { path: `dist/licenses/${basename(bundlePath)}.md`, contents: formatNotices(folders) },
  createPackageListFile(bundlePath, folders),
];

/** @type {(bundlePath: string, metafiles: readonly Metafile[]) => import('./bundle-options.mjs').OutputFile[]} */
export const createLicenseFiles = (bundlePath, metafiles) =>
  createLicenseFilesForPackages(bundlePath, listBundledPackages(metafiles));
