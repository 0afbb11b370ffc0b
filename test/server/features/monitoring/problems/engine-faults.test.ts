// The note about known faults of engines, and the warning about versions that cannot work together.
import { expect, it } from 'vitest';
import { detectEngineFaults } from '../../../../../server/features/monitoring/problems/detect-engine-faults.ts';
import { hasEngineFault } from '../../../../../server/hosts/preflight/engine-faults.ts';
import { nodeOrderFields } from '../../../../../server/swarm/nodes/list.ts';

type Usage = { network?: object; service?: object; downVersion?: string };

const encrypted = { id: 'n1', name: 'secure', encrypted: true };
const inUse = { network: encrypted, service: { networks: ['n1'] } };

const detect = (versions: string[], { network, service, downVersion }: Usage = {}) => {
  const nodes = versions.map((engineVersion, index) => ({
    hostname: `web-${index + 1}`,
    engineVersion,
    status: { state: engineVersion === downVersion ? 'DOWN' : 'READY' },
  }));
  return detectEngineFaults(
    { id: 'c1', name: 'prod', nodes: new Map(nodes.map((node) => [node.hostname, node as any])) },
    {
      networks: () => (network ? [network as any] : []),
      services: () => (service ? [{ networks: [], ports: [], ...service } as any] : []),
    },
  );
};
const listSeverities = (versions: string[], usage?: Usage): string[] =>
  detect(versions, usage).map(({ severity }) => severity);

it('gives a cluster one note, which starts with the worst fault', () => {
  expect(detect(['29.7.2', '26.1.5+dfsg1', '29.7.2', '29.10.1'])).toMatchObject([
    {
      kind: 'ENGINE_FAULTS',
      severity: 'NOTE',
      cause: expect.stringMatching(
        /Engine 26\.1\.5\+dfsg1, 29\.7\.2: a worker can .*; and 3 more\. .*backported/,
      ),
      next: { text: expect.stringContaining('29.10.0 or later') },
    },
  ]);
});

it('has no note for current and unknown versions', () => {
  expect(detect(['29.10.0', '30.0.0', 'dev', ''], inUse)).toEqual([]);
});

it('names faults of encryption only while it is in use', () => {
  expect(detect(['29.9.2'], { network: encrypted })[0]?.cause).not.toContain('firewalld');
  expect(detect(['29.9.2'], inUse)[0]?.cause).toContain('firewalld');
});

it.each([
  ['25.0.12', false],
  ['25.0.14', true],
  ['25.0.15', false],
  ['28.2.1', false],
  ['28.2.2', true],
  ['28.3.0', false],
  ['29.0.0', true],
  ['29.2.0', true],
  ['29.2.1', false],
  ['29.10.0', false],
])('knows whether %s has the incompatible encryption: %s', (version, has) => {
  expect(hasEngineFault(version, 'ENCRYPTION_INDEX')).toBe(has);
});

it('warns of a mix of versions only if it breaks an encrypted network in use', () => {
  const mix = ['28.5.2', '29.1.3'];
  expect(detect(mix, inUse)[0]).toMatchObject({
    kind: 'ENGINES_INCOMPATIBLE',
    severity: 'WARNING',
    cause: expect.stringMatching(/^Engine 29\.1\.3 on web-2 .* secure$/),
  });
  const ingress = { network: { ...encrypted, ingress: true }, service: { ports: [{ mode: 'ingress' }] } };
  for (const usage of [{ network: { ...encrypted, attachable: true } }, ingress])
    expect(listSeverities(mix, usage)).toEqual(['WARNING', 'NOTE']);
  for (const usage of [
    { network: encrypted },
    { ...inUse, network: { ...encrypted, encrypted: false } },
    { ...inUse, downVersion: '28.5.2' },
  ])
    expect(listSeverities(mix, usage)).toEqual(['NOTE']);
  expect(listSeverities(['28.2.2', '29.1.3'], inUse)).toEqual(['NOTE']);
  expect(listSeverities(['26.1.5', '29.2.1'], inUse)).toEqual(['NOTE']);
});

it('sorts the versions of nodes by their numbers', () => {
  const keys = ['20.10.9', '20.10.24+dfsg1', '29.9.3', '29.10.0'].map((engineVersion) =>
    nodeOrderFields.ENGINE_VERSION({ engineVersion } as any),
  );
  expect([...keys].sort()).toEqual(keys);
});
