// Which ephemeral hosts wait for a permanent node that went Down at about the same time.
import { expect, it } from 'vitest';
import { findSharedOutages } from '../../../../../server/features/machines/ephemeral/shared-outage.ts';

const outageMs = Date.UTC(2026, 0, 1);

const createNode = (id: string, downAfterSeconds: number | null) => ({
  id,
  hostname: id,
  role: 'WORKER',
  availability: 'ACTIVE',
  labels: {},
  status: { state: downAfterSeconds === null ? 'READY' : 'DOWN' },
  downSince: downAfterSeconds === null ? null : new Date(outageMs + downAfterSeconds * 1_000).toISOString(),
});

const states = {
  running: { status: 'CONNECTED', localState: 'ACTIVE', downAfterSeconds: null },
  vanished: { status: 'DISCONNECTED', localState: 'ACTIVE', downAfterSeconds: 10 },
  vanishedLater: { status: 'DISCONNECTED', localState: 'ACTIVE', downAfterSeconds: 300 },
  left: { status: 'CONNECTED', localState: 'INACTIVE', downAfterSeconds: 10 },
};

it.each<[(keyof typeof states)[], string[]]>([
  [['vanished'], ['vanished']],
  [['vanishedLater'], []],
  [['vanished', 'running'], []],
  [['left'], []],
  [
    ['vanished', 'vanished', 'left'],
    ['vanished', 'vanished'],
  ],
])('of the hosts %j, these wait: %j', (names, expected) => {
  const cluster = { nodes: new Map([['permanent', createNode('permanent', 0)]]) };
  const entries = names.map((name, index) => {
    const { status, localState, downAfterSeconds } = states[name];
    const node = createNode(`node${index}`, downAfterSeconds);
    const report = { swarm: { localState } };
    const host = { name, status, report, autoJoin: { nodeId: node.id }, enrolledAt: new Date(0) };
    return { host, node, cluster, line: { id: 'line' } };
  });
  const permanentHost = { status: 'DISCONNECTED', memberships: [] };
  const hosts = {
    find: () => permanentHost,
    findByNode: () => permanentHost,
    findByMember: () => permanentHost,
  };
  const outages = findSharedOutages(hosts as never, entries as never, [], () => false);
  expect(outages.flatMap((outage) => outage.hosts.map(({ name }) => name))).toEqual(expected);
});
