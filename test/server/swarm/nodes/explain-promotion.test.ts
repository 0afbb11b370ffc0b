// The risks that the hint for a stuck promotion names. promotion-stuck.long.real.test.ts follows that hint.
import { expect, it } from 'vitest';
import { explainPromotionTimeout } from '../../../../server/swarm/nodes/explain-promotion.ts';

const getHint = ({ managers = 3, unreachable = 0, autolock = false }) => {
  const nodes = Array.from({ length: managers }, (_, index) => ({
    hostname: `old-${index + 1}`,
    engineVersion: '20.10.24',
    managerStatus: { reachability: index < unreachable ? 'UNREACHABLE' : 'REACHABLE' },
  }));
  const cluster = {
    nodes: new Map(nodes.map((node) => [node.hostname, node])),
    swarm: { spec: { EncryptionConfig: { AutoLockManagers: autolock } } },
  };
  const promoted = { hostname: 'new-1', engineVersion: '28.5.2' };
  return explainPromotionTimeout(cluster as never, promoted as never)?.hint;
};

it.each([
  { managers: 1, unreachable: 0, warns: true },
  { managers: 2, unreachable: 0, warns: true },
  { managers: 3, unreachable: 0, warns: false },
  { managers: 3, unreachable: 1, warns: true },
  { managers: 5, unreachable: 1, warns: false },
  { managers: 5, unreachable: 2, warns: true },
])(
  'with $unreachable of $managers managers unreachable, warns about quorum: $warns',
  ({ warns, ...swarm }) => {
    expect(getHint(swarm)?.includes('no quorum while a manager restarts')).toBe(warns);
  },
);

it('names the unlock key only if autolock is on', () => {
  expect(getHint({ autolock: true })).toContain('unlock key');
  expect(getHint({ autolock: false })).not.toContain('unlock key');
});
