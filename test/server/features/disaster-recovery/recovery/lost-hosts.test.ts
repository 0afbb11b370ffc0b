// A forced leave skips its safety checks only for a swarm that a rebuild has replaced.
import { expect, it } from 'vitest';
import { isReplacedCluster } from '../../../../../server/features/disaster-recovery/recovery/lost-hosts.ts';

const at = new Date(0);

it.each([
  ['dissolved', { adoptedAt: at, dissolvedAt: at }, true],
  ['forgotten', null, true],
  ['discovered again', { adoptedAt: null, dissolvedAt: null }, true],
  ['adopted again', { adoptedAt: at, dissolvedAt: null }, false],
])('decides whether a rebuilt swarm that is %s counts as replaced', (_, old, expected) => {
  const deps = {
    rebuilds: { find: () => ({ from: 'old', into: 'new', isTakenOver: true }) },
    clusters: { find: (id: string) => (id === 'old' ? old : { adoptedAt: at, dissolvedAt: null }) },
  } as unknown as Parameters<typeof isReplacedCluster>[0];

  expect(isReplacedCluster(deps, 'old')).toBe(expected);
});
