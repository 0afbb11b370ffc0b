// Which services may wait for a host that leaves to join again.
import { expect, it } from 'vitest';
import { waitsForReturn } from '../../../../server/swarm/membership/leave/temporary-leave.ts';
import { toPinConstraint, toPinLabel } from '../../../../shared/service-pins.ts';

const toNode = (id: string, labels: Record<string, string>): any => ({
  id,
  hostname: `host-${id}`,
  observedRole: 'WORKER',
  labels,
});
const home = toNode('a', { [toPinLabel('db')]: 'true', [toPinLabel('queue')]: 'held', disk: 'ssd' });
const other = toNode('b', { [toPinLabel('queue')]: 'true', [toPinLabel('cache')]: 'true' });

it.each([
  ['db', [toPinConstraint('db')], true],
  ['queue', [toPinConstraint('queue')], true],
  ['cache', [toPinConstraint('cache')], false],
  ['proxy', ['node.hostname==host-a'], true],
  ['search', ['node.labels.disk==ssd'], true],
  ['web', ['node.role==worker'], false],
  ['legacy', ['node.id==a'], false],
  ['db', [toPinConstraint('db'), 'node.id==a'], false],
])('%s with %j: %s', (name, constraints, expected) => {
  expect(waitsForReturn({ name, constraints }, { nodes: [home, other], leaving: [home] })).toBe(expected);
});
