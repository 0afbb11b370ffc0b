// Which writes of another client replace a release.
import { expect, it } from 'vitest';
import { listReplacedFields } from '../../../../server/swarm/services/rollout/replacement.ts';
import type { ServiceSpec } from '../../../../shared/service-spec.ts';
import { addTemporaryChange } from '../../../../shared/temporary-changes.ts';

const Mounts = ['b', 'a'].map((name) => ({ Type: 'volume', Source: name, Target: `/${name}` }));
const createSpec = (container: object = {}, Replicas = 1): ServiceSpec => ({
  Name: 'app',
  Mode: { Replicated: { Replicas } },
  TaskTemplate: {
    ContainerSpec: { Image: 'app:1@sha256:aa', Args: ['a', 'b'], Mounts, ...container },
    RestartPolicy: { Condition: 'none' },
  },
});

it.each([
  ['scaling', createSpec({}, 3), []],
  [
    'sorted mounts and defaults',
    createSpec({ Mounts: Mounts.toReversed(), DNSConfig: {}, StopGracePeriod: 1e10 }),
    [],
  ],
  [
    'a temporary constraint',
    addTemporaryChange(createSpec(), { kind: 'AFFINITY', nodeId: 'n', operationId: 'o' }),
    [],
  ],
  ['another digest', createSpec({ Image: 'app:1@sha256:bb' }), ['Image']],
  ['reordered arguments', createSpec({ Args: ['b', 'a'] }), ['Args']],
])('compares a release after %s', (_, current, fields) => {
  expect(listReplacedFields(createSpec(), current)).toEqual(fields);
});

it('lets a scheduler resolve the image again, but not change its tag', () => {
  const scheduled = createSpec({}, 0);
  expect(listReplacedFields(scheduled, createSpec({ Image: 'app:1@sha256:bb' }))).toEqual([]);
  expect(listReplacedFields(scheduled, createSpec({ Image: 'app:2' }))).toEqual(['Image']);
});
