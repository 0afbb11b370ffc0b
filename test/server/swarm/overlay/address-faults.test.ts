// Which reports of an agent make a fault of its node's address, and which step repairs it.
import { expect, it } from 'vitest';
import { remedyLostAddress } from '../../../../server/swarm/clusters/health/address-remedies.ts';
import type { AddressFault } from '../../../../server/swarm/clusters/health/node-faults.ts';
import { createAddressFaultTracker } from '../../../../server/swarm/overlay/address-faults.ts';
import { gossipGraceMs } from '../../../../server/swarm/overlay/gossip.ts';
import { explainRejections } from '../../../../server/swarm/tasks/explain-rejections.ts';

const [oldAddress, newAddress] = ['10.0.0.2', '10.0.0.9'];
const changedAtMs = 1_000_000;
const change = {
  field: 'ADDRESS',
  old: oldAddress,
  new: newAddress,
  at: new Date(changedAtMs).toISOString(),
};

const defaults = {
  state: 'MISSING' as string | undefined,
  nodeAddress: oldAddress,
  addresses: [newAddress],
  known: { address: newAddress, interface: 'eth0' },
  renames: [change],
  status: 'CONNECTED',
  localState: 'ACTIVE',
  restartedAtMs: 0,
  nodeCount: 2,
  gap: null as { isLasting: boolean } | null,
  afterMs: 10_000,
  taskErrors: [] as string[],
};
type Situation = Partial<typeof defaults>;

const toHost = (situation: Situation): any => {
  const { state, nodeAddress, addresses, known, renames, status, localState, restartedAtMs } = {
    ...defaults,
    ...situation,
  };
  return {
    id: 'host_w',
    name: 'w',
    status,
    renames,
    lastKnownNames: { address: known },
    engineRun: { restartedAt: new Date(restartedAtMs) },
    report: {
      addresses: addresses.map((address) => ({ address })),
      swarm: { localState, nodeId: localState === 'ACTIVE' ? 'w' : null, nodeAddress },
      overlay: { addressState: state },
    },
  };
};

/** Returns the fault after each situation, as the watcher would store it. */
const follow = (situations: readonly Situation[]): string[] => {
  let current: Situation = {};
  let address: AddressFault | null | undefined;
  const track = createAddressFaultTracker({ findByMember: (id) => (id === 'w' ? toHost(current) : null) });
  return situations.map((situation) => {
    current = situation;
    const { nodeCount, gap, afterMs, taskErrors } = { ...defaults, ...situation };
    const tasks = { tasks: taskErrors.map((error) => ({ error })) };
    const nodes = [{ id: 'w', faults: { address, tasks } }, { id: 'm' }].slice(0, nodeCount);
    const cluster: any = {
      nodes: new Map(nodes.map((node) => [node.id, { ...node, status: { state: 'READY' } }])),
    };
    const gaps = gap ? [{ from: 'm', to: 'w', sinceMs: 0, ...gap }] : [];
    const changes = track(cluster, { gaps, areConnected: () => !gap }, changedAtMs + afterMs);
    if (changes.has('w')) address = changes.get('w');
    return address ? `${address.cause}${address.isFixed ? ' fixed' : ''}` : 'none';
  });
};

const changed = 'ADDRESS_CHANGED';
const vanished = { renames: [], known: { address: oldAddress, interface: 'wg0' } };
const dataPlaneError = 'network sandbox join failed: local data-plane address is not currently known';
const later = 10_000 + gossipGraceMs;

it.each<[string, Situation[], string[]]>([
  ['a changed address', [{}], [changed]],
  ['an address without a successor', [vanished], [changed]],
  ['a late interface', [vanished, { state: 'NOT_LISTENING' }], [changed, 'OVERLAY_NOT_STARTED']],
  [
    'a restart after a late interface, whose rejected tasks are still stored',
    [{ state: 'NOT_LISTENING' }, { state: 'WORKING', taskErrors: [dataPlaneError] }, { state: 'WORKING' }],
    ['OVERLAY_NOT_STARTED', 'OVERLAY_NOT_STARTED', 'none'],
  ],
  ['a host behind NAT', [{ renames: [] }], ['none']],
  ['a public address that the agent is told', [{ addresses: [oldAddress, newAddress] }], ['none']],
  [
    'a public address that the agent is no longer told',
    [{ renames: [], known: { address: oldAddress, interface: 'configured' } }],
    ['none'],
  ],
  ['an older agent, or one that has moved into a container', [{ state: undefined }], ['none']],
  ['the only node of a swarm', [{ nodeCount: 1 }], ['none']],
  ['the old address is back', [{}, { state: 'WORKING' }], [changed, 'none']],
  ['a restart takes the new address', [{}, { state: 'PENDING', nodeAddress: newAddress }], [changed, 'none']],
  [
    'a restart keeps the old address, and then the server restarts',
    [{}, { state: 'PENDING' }, { restartedAtMs: changedAtMs + 5_000 }, {}],
    [changed, changed, `${changed} fixed`, `${changed} fixed`],
  ],
  ['the address changes during a reboot', [{ restartedAtMs: changedAtMs - 1 }], [`${changed} fixed`]],
  ['the agent goes offline', [{}, { status: 'DISCONNECTED' }], [changed, changed]],
  ['the host leaves', [{}, { localState: 'INACTIVE' }], [changed, 'none']],
  ['gossip stays broken', [{}, { gap: { isLasting: false }, afterMs: later }], [changed, changed]],
  [
    'the old address is forwarded, and later a peer restarts',
    [{}, { afterMs: later }, { gap: { isLasting: false }, afterMs: later + 5_000 }],
    [changed, 'none', 'none'],
  ],
  ['an address that was forwarded long ago', [{ afterMs: later }], ['none']],
  ['a forwarding that stops', [{ gap: { isLasting: true }, afterMs: later }], [changed]],
])('%s', (_, situations, expected) => {
  expect(follow(situations)).toEqual(expected);
});

const leave = 'skep swarm leave --temporary --host w';

it.each<[string, Situation, string, boolean, string]>([
  ['a worker', {}, 'WORKER', false, 'systemctl restart docker'],
  [
    'a worker with a fixed address',
    {},
    'WORKER',
    true,
    `${leave} && skep swarm join --host w && skep node rm w1`,
  ],
  [
    'a manager',
    {},
    'MANAGER',
    false,
    `${leave} && skep swarm join --host w --role manager && skep node rm w1`,
  ],
  ['a host without another address', vanished, 'WORKER', false, 'ip -brief address'],
])('prints the repair for %s', (_, situation, role, isFixed, command) => {
  const managerStatus = role === 'MANAGER' ? {} : null;
  const node: any = { id: 'w1', role, managerStatus, labels: {}, availability: 'ACTIVE' };
  const fault = {
    cause: changed,
    since: '',
    address: oldAddress,
    newAddress: situation.renames ? null : newAddress,
    isFixed,
  } as const;
  expect(remedyLostAddress({ node, host: toHost(situation) }, fault).next.command).toBe(command);
});

it('recognizes a late interface from a rejected task, which needs no agent', () => {
  const fault: any = { tasks: [{ error: dataPlaneError }], registry: null };
  expect(explainRejections(fault, 'w')).toMatchObject({
    reason: expect.stringContaining('a VPN that starts after Docker'),
    next: { command: 'systemctl restart docker' },
  });
});
