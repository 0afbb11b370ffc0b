// Checks the SBOMs of the build against CycloneDX's schema, the licence notices and the declared dependencies.
import { readFileSync } from 'node:fs';
import { Version } from '@cyclonedx/cyclonedx-library/Spec';
import { JsonStrictValidator } from '@cyclonedx/cyclonedx-library/Validation';
import { describe, expect, it } from 'vitest';

type Component = { name: string; version?: string; purl?: string };
type LockedPackage = { version: string; dev?: true; optional?: true; devOptional?: true };
type Sbom = { metadata: { component: Component }; components: Component[] };

const read = (path: string): string => readFileSync(new URL(`../../${path}`, import.meta.url), 'utf8');
const manifest = JSON.parse(read('package.json'));

const listNpmPackages = ({ components }: Sbom): string[] =>
  components
    .filter(({ purl }) => purl?.startsWith('pkg:npm/'))
    .map(({ name, version }) => `${name}@${version}`);

const readNoticedPackages = (path: string): string[] =>
  [...read(`dist/${path}`).matchAll(/^## (\S+) - (\d\S+)/gm)].map(
    ([, name, version]) => `${name}@${version}`,
  );

const packages = [
  {
    file: 'skep-server',
    purl: 'pkg:npm/skep-server',
    notices: [
      'licenses/server.cjs.md',
      'licenses/verify-audit.mjs.md',
      'licenses/agent.cjs.md',
      'web/licenses.md',
    ],
    examples: ['graphql-yoga', 'dockerode', 'react-dom', 'Inter'],
  },
  {
    file: 'skep-agent',
    purl: 'pkg:npm/skep-agent',
    notices: ['licenses/agent.cjs.md'],
    examples: ['dockerode'],
  },
  { file: 'skep', purl: 'pkg:npm/skep', notices: ['licenses/skep.cjs.md'], examples: ['commander'] },
  {
    file: 'skep-client',
    purl: 'pkg:npm/%40skep/client',
    notices: ['licenses/client.md'],
    examples: ['graphql-ws', 'ws'],
  },
];

const validator = new JsonStrictValidator(Version.v1dot6);

describe.each(packages)('the SBOM of $file', ({ file, purl, notices, examples }) => {
  const text = read(`dist/sbom/${file}.cdx.json`);
  const sbom: Sbom = JSON.parse(text);

  it('is valid CycloneDX 1.6', async () => {
    expect(await validator.validate(text)).toBeNull();
  });

  it('names the package and its version', () => {
    expect(sbom.metadata.component.purl).toBe(`${purl}@${manifest.version}`);
  });

  it('lists each library of the bundles once, and what npm installs with them', () => {
    const installed = file === 'skep-client' ? JSON.parse(read('dist/client/package.json')).dependencies : {};
    const expected = new Set([
      ...notices.flatMap(readNoticedPackages),
      ...Object.entries(installed).map(([name, version]) => `${name}@${version}`),
    ]);
    expect(listNpmPackages(sbom).sort()).toEqual([...expected].sort());
    expect(sbom.components.map(({ name }) => name)).toEqual(expect.arrayContaining(examples));
  });
});

describe('the packages that ship', () => {
  const shipped = new Set(
    packages.flatMap(({ file }) => listNpmPackages(JSON.parse(read(`dist/sbom/${file}.cdx.json`)))),
  );
  const listShipped = (dependencies: Record<string, string>): string[] =>
    Object.keys(dependencies).filter((name) => shipped.has(`${name}@${dependencies[name]}`));

  it('are the dependencies of packages/bundled, and no devDependencies', () => {
    const { dependencies } = JSON.parse(read('packages/bundled/package.json'));
    expect(listShipped(dependencies)).toEqual(Object.keys(dependencies));
    expect(listShipped(manifest.devDependencies)).toEqual([]);
  });

  it('are not dependencies of the root, which would break an install from git', () => {
    expect(manifest.dependencies).toBeUndefined();
  });

  it('are covered by npm run audit', () => {
    const locked: Record<string, LockedPackage> = JSON.parse(read('package-lock.json')).packages;
    const audited = Object.entries(locked)
      .filter(([, { dev, optional, devOptional }]) => !dev && !optional && !devOptional)
      .map(([path, { version }]) => `${path.replace(/.*node_modules\//, '')}@${version}`);
    const unaudited = [...shipped].filter((name) => !audited.includes(name));
    // Outside of Cloudflare's runtime, this optional part of pg is an empty module.
    expect(unaudited).toEqual([expect.stringMatching(/^pg-cloudflare@/)]);
  });
});
