// Checks the SBOMs of the build against the licence notices, which are written separately from the same bundles.
import { readFileSync } from 'node:fs';
import { describe, expect, it } from 'vitest';

type Component = { name: string; version?: string; purl?: string };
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
    examples: ['graphql-yoga', 'dockerode', 'react-dom', 'sqlite', 'Inter'],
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

describe.each(packages)('the SBOM of $file', ({ file, purl, notices, examples }) => {
  const text = read(`dist/sbom/${file}.cdx.json`);
  const sbom: Sbom = JSON.parse(text);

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
