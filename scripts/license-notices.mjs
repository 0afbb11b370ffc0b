// Collects the licence texts of the packages in a bundle, which their licences require us to ship with it.
import { readdirSync, readFileSync } from 'node:fs';
import { basename, join } from 'node:path';

/** @typedef {import('esbuild').Metafile} Metafile */

const licenseFilePattern = /^(?:licen[cs]e|copying|notice|third[-_]party)/i;

/**
 * Returns the folders of the packages of which the bundles contain code.
 *
 * @param {readonly Metafile[]} metafiles
 * @returns {string[]}
 */
export const listBundledPackages = (metafiles) => [
  ...new Set(
    metafiles
      .flatMap(({ outputs }) => Object.values(outputs).flatMap(({ inputs }) => Object.entries(inputs)))
      .filter(([, { bytesInOutput }]) => bytesInOutput > 0)
      .flatMap(([path]) => /^.*node_modules\/(?:@[^/]+\/)?[^/]+(?=\/)/.exec(path)?.[0] ?? []),
  ),
];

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

/**
 * Returns the file in dist/licenses that `npm run pack` adds to each package with this bundle.
 *
 * @param {string} bundlePath
 * @param {readonly Metafile[]} metafiles
 * @returns {import('./bundle-options.mjs').OutputFile}
 */
export const createNoticesFile = (bundlePath, metafiles) => ({
  path: `dist/licenses/${basename(bundlePath)}.md`,
  contents: `${[...new Set(listBundledPackages(metafiles).map(formatNotice))].sort().join('\n\n')}\n`,
});
