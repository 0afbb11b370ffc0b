// Which nodes with a lost address get the problem ADDRESS_CHANGED.
import { expect, it } from 'vitest';
import { detectAddressFaults } from '../../../../../server/features/monitoring/problems/detect-addresses.ts';

const [old, current] = ['10.0.0.1', '10.0.0.9'];

it.each([
  ['the only manager with a new address', 'manager', [current], []],
  ['the only manager that has its address again', 'manager', [current, old], []],
  ['the only manager without an address', 'manager', [], ['ADDRESS_CHANGED']],
  ['a worker with a new address', 'worker', [current], ['ADDRESS_CHANGED']],
])('%s', (_, id, addresses, kinds) => {
  const fault = { cause: 'ADDRESS_CHANGED', since: '2027-01-01', address: old, newAddress: current };
  const nodes = ['manager', 'worker'].map((name) => ({
    id: name,
    hostname: name,
    labels: {},
    availability: 'ACTIVE',
    status: { state: 'READY' },
    managerStatus: name === 'manager' ? { address: `${old}:2377` } : null,
    faults: name === id ? { address: fault } : null,
  }));
  const report = {
    addresses: addresses.map((address) => ({ address, interface: 'eth0', prefixLength: 24 })),
  };
  const host = { id, name: id, status: 'CONNECTED', report, renames: [] };
  const sources = {
    hosts: { findByMember: (nodeId: string) => (nodeId === id ? host : null) },
    dataTracker: { listInCluster: () => [] },
  };
  const cluster = { id: 'test', name: 'test', nodes: new Map(nodes.map((node) => [node.id, node])) };
  expect(detectAddressFaults(sources as never, cluster as never).map(({ kind }) => kind)).toEqual(kinds);
});
