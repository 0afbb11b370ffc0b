// Creates the software bill of materials (SBOM) of each npm package, in CycloneDX 1.6, from the contents of its bundles.
import { createHash } from 'node:crypto';
import { readPackage, readPackageList } from './bundled-packages.mjs';

/** @typedef {{ type: string, name: string, version?: string, purl?: string, 'bom-ref': string, licenses?: object[] }} Component */

/** @type {(npmPackage: import('./bundled-packages.mjs').BundledPackage, type?: string) => Component} */
const toComponent = ({ name, version, license }, type = 'library') => {
  const purl = `pkg:npm/${name.replace('@', '%40')}@${encodeURIComponent(version)}`;
  return {
    type,
    name,
    version,
    purl,
    'bom-ref': purl,
    licenses: license ? [{ expression: license }] : undefined,
  };
};

/** @type {(...bundlePaths: string[]) => Component[]} */
const listComponents = (...bundlePaths) =>
  bundlePaths.flatMap(readPackageList).map((npmPackage) => toComponent(npmPackage));

/** @type {Component[]} */
const consoleFonts = [
  { type: 'file', name: 'Inter', 'bom-ref': 'inter', licenses: [{ expression: 'OFL-1.1' }] },
  { type: 'file', name: 'Codicons', 'bom-ref': 'codicons', licenses: [{ expression: 'CC-BY-4.0' }] },
];

/**
 * Returns a UUID of version 8 (RFC 9562) that depends only on the text.
 *
 * @param {string} text
 */
const toUuid = (text) =>
  createHash('sha256')
    .update(text)
    .digest('hex')
    .replace(/^(.{8})(.{4}).(.{3}).(.{3})(.{12}).*/, '$1-$2-8$3-8$4-$5');

/**
 * The result has no timestamp, and its serial number is derived from its contents, so that the same sources
 * give the same file.
 *
 * @type {(subject: Component, components: Component[]) => object}
 */
const createSbom = (subject, components) => {
  const componentsByRef = new Map(components.map((component) => [component['bom-ref'], component]));
  const refs = [...componentsByRef.keys()].sort();
  return {
    $schema: 'http://cyclonedx.org/schema/bom-1.6.schema.json',
    bomFormat: 'CycloneDX',
    specVersion: '1.6',
    serialNumber: `urn:uuid:${toUuid([subject['bom-ref'], ...refs].join())}`,
    version: 1,
    metadata: { component: subject },
    components: refs.map((ref) => componentsByRef.get(ref)),
    dependencies: [{ ref: subject['bom-ref'], dependsOn: refs }],
  };
};

/**
 * Returns the path of a package's SBOM in dist/. The file is named like the package's tarball.
 *
 * @param {string} packageName
 */
export const toSbomPath = (packageName) => `sbom/${packageName.replace('@', '').replace('/', '-')}.cdx.json`;

/**
 * All bundles must have been built.
 *
 * @returns {import('./bundle-options.mjs').OutputFile[]}
 */
export const createSbomFiles = () => {
  const { version, license } = readPackage('.');
  const serverBundles = ['server.cjs', 'verify-audit.mjs', 'agent.cjs', 'web'];
  const packages = [
    { name: 'skep-server', components: [...listComponents(...serverBundles), ...consoleFonts] },
    { name: 'skep-agent', components: listComponents('agent.cjs') },
    { name: 'skep', components: listComponents('skep.cjs') },
    {
      name: '@skep/client',
      type: 'library',
      // npm installs ws next to the client.
      components: [...listComponents('client'), toComponent(readPackage('node_modules/ws'))],
    },
  ];
  return packages.map(({ name, type = 'application', components }) => ({
    path: `dist/${toSbomPath(name)}`,
    contents: `${JSON.stringify(createSbom(toComponent({ name, version, license }, type), components), null, 2)}\n`,
  }));
};
