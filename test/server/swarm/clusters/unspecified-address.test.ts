// Docker lists a new leader at 0.0.0.0, which is neither its address nor a change of it.
import { expect, it } from 'vitest';
import { compareNodes } from '../../../../server/swarm/clusters/changes/compare.ts';
import type { Cluster } from '../../../../server/swarm/clusters/cluster.ts';
import { nodeObservationSchema } from '../../../../server/swarm/clusters/observe/observation.ts';
import { createConstraintMatcher } from '../../../../server/swarm/tasks/constraints.ts';

/** Docker's `Status.Addr`, and `ManagerStatus.Addr` if the node is in the raft group. */
type Addresses = [status: string, manager?: string];

const observe = ([Addr, managerAddress]: Addresses, version = 1) =>
  nodeObservationSchema.parse({
    ID: 'n',
    Version: { Index: version },
    CreatedAt: '2027-01-01T00:00:00Z',
    UpdatedAt: '2027-01-01T00:00:00Z',
    Spec: { Role: 'manager', Availability: 'active' },
    Status: { State: 'ready', Addr },
    ManagerStatus: managerAddress ? { Reachability: 'reachable', Addr: managerAddress } : null,
  });

const [unspecified, first, second] = ['0.0.0.0', '10.0.0.1', '10.0.0.2'];

it.each<[string, Addresses, Addresses, string, boolean]>([
  ['becomes the leader', [first, `${first}:2377`], [unspecified, `${first}:2377`], first, false],
  ['is a follower again', [unspecified, `${first}:2377`], [first, `${first}:2377`], first, false],
  ['has IPv6', [unspecified, '[fd00::1]:2377'], [unspecified, '[fd00::1]:2377'], 'fd00::1', false],
  ['advertises another address', [first, `${second}:2377`], [unspecified, `${second}:2377`], first, false],
  ['leaves the raft group while it is down', [unspecified, `${first}:2377`], [unspecified], first, false],
  ['is recovered at a new address', [first, `${first}:2377`], [unspecified, `${second}:2377`], second, true],
  ['moves', [first, `${first}:2377`], [second, `${first}:2377`], second, true],
])('a manager %s', (_, before, after, address, isChange) => {
  const read = (nodes: Cluster['nodes'], addresses: Addresses, version: number) =>
    compareNodes(nodes, [observe(addresses, version)], () => false);
  const { nodes, differences } = read(read(new Map(), before, 1).nodes, after, 2);
  expect(nodes.get('n')?.status.address).toBe(address);
  const paths = differences.flatMap(({ changes }) => changes.map(({ path }) => path));
  expect(paths.filter((path) => !/^(managerStatus|observedRole)/.test(path))).toEqual(
    isChange ? ['status.address'] : [],
  );
});

it('matches node.ip against the address that Docker lists, as its scheduler does', () => {
  const matches = createConstraintMatcher(`node.ip==${first}`);
  expect(matches(observe([first, `${first}:2377`]))).toBe(true);
  expect(matches(observe([unspecified, `${first}:2377`]))).toBe(false);
});
