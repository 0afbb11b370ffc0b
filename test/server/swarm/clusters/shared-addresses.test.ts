// Of several managers with one raft address, only one counts as reachable.
import { expect, it } from 'vitest';
import { isReachable } from '../../../../server/swarm/clusters/health/quorum.ts';
import { correctReachability } from '../../../../server/swarm/clusters/health/shared-addresses.ts';
import type { NodeObservation, NodeState } from '../../../../server/swarm/clusters/observe/observation.ts';

const createManager = (id: string, state: NodeState, year: number, address = '10.0.0.3:2377') =>
  ({
    id,
    joinedAt: `${year}-01-01T00:00:00.123456789Z`,
    status: { state },
    managerStatus: { leader: false, reachability: 'REACHABLE', address },
  }) as NodeObservation;

const listReachable = (...nodes: NodeObservation[]): string[] =>
  correctReachability(nodes)
    .filter(isReachable)
    .map(({ id }) => id);

it.each([
  ['DOWN', 'READY', 'new'],
  ['READY', 'READY', 'new'],
  ['DOWN', 'UNKNOWN', 'new'],
  ['DOWN', 'DOWN', 'new'],
  ['READY', 'DOWN', 'old'],
] as const)('if the old node is %s and the new one %s, the %s one counts', (oldState, newState, expected) => {
  const nodes = [createManager('old', oldState, 2025), createManager('new', newState, 2026)];
  expect(listReachable(...nodes)).toEqual([expected]);
  expect(listReachable(...nodes.toReversed())).toEqual([expected]);
});

it('counts a manager that is Down for a moment, if its address is its own', () => {
  const others = [
    createManager('port', 'READY', 2026, '10.0.0.3:2400'),
    createManager('a', 'READY', 2026, '0.0.0.0:2377'),
    createManager('b', 'READY', 2026, '0.0.0.0:2377'),
  ];
  expect(listReachable(createManager('down', 'DOWN', 2025), ...others)).toEqual(['down', 'port', 'a', 'b']);
});
