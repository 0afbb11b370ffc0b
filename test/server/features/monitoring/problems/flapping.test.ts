// Which outages make a node count as flapping, and when its warning ends.
import { expect, it } from 'vitest';
import { createFlappingDetector } from '../../../../../server/features/monitoring/problems/detect-flapping.ts';
import type { DetectedProblem, Problem } from '../../../../../server/features/monitoring/problems/problem.ts';
import type { Host } from '../../../../../server/hosts/host.ts';
import type { Operation } from '../../../../../server/operations/operation.ts';
import type { Cluster } from '../../../../../server/swarm/clusters/cluster.ts';

const maintenanceTraits = { outOfService: { isDrain: true, isSequential: true } };

type Scenario = {
  node?: object;
  managerIds?: string[];
  operations?: object[];
  published?: object[];
  findings?: object[];
  swarm?: object;
};

/** Observes one state per minute, and returns the last findings. A node is `REBOOTED` if it is Ready after a restart. */
const play = (
  states: string,
  { node, managerIds = [], operations = [], published = [], findings = [], swarm = {} }: Scenario = {},
) => {
  let bootCount = 0;
  const detect = createFlappingDetector(30_000, published as Problem[], new Date(0), {
    findByMember: () => ({ report: { bootId: `boot${bootCount}`, swarm } }) as Host,
  });
  return states
    .split(' ')
    .map((word, minute) => {
      if (word === 'REBOOTED') bootCount += 1;
      const state = word === 'REBOOTED' ? 'READY' : word;
      const nodes = new Map<string, object>([
        ['n', { id: 'n', hostname: 'web', status: { state }, ...node }],
      ]);
      for (const id of managerIds) nodes.set(id, { id, status: { state: 'READY' }, managerStatus: {} });
      const cluster = { id: 'c', name: 'shop', nodes } as unknown as Cluster;
      return detect(
        findings as DetectedProblem[],
        [cluster],
        operations as Operation[],
        new Date(minute * 60_000),
      );
    })
    .at(-1);
};
const threeOutages = `READY${' DOWN READY'.repeat(3)}`;

it('warns after three outages, until 30 minutes pass without one', () => {
  expect(play(threeOutages + ' READY'.repeat(28))).toMatchObject([{ outageCount: 3 }]);
  expect(play(threeOutages + ' READY'.repeat(29))).toEqual([]);
});

const [stall, reboot] = [' DOWN READY', ' DOWN REBOOTED'];

it.each([
  [stall.repeat(3), 'it missed its heartbeats and was Down 3 times', 'heartbeat'],
  [
    reboot + stall.repeat(4),
    'it missed its heartbeats 4 times, and its machine restarted once. It was Down 5 times',
    'heartbeat',
  ],
  [
    stall.repeat(3) + reboot.repeat(2),
    'it missed its heartbeats 3 times, and its machine restarted 2 times. It was Down 5 times',
    'heartbeat',
  ],
  [(stall + reboot).repeat(2), 'its machine restarted 2 times. It was Down 4 times', '--boot -1'],
  [reboot.repeat(2) + stall, 'its machine restarted 2 times. It was Down 3 times', '--boot -1'],
])('follows the most frequent reason:%s', (states, cause, command) => {
  const [warning] = play(`READY${states}`) ?? [];
  expect(warning?.cause.split(', and Docker')[0]).toBe(cause);
  expect(warning?.next.command).toContain(command);
});

const portError =
  'manager stopped: failed to start raft: rpc error: code = Unknown desc = could not connect to prospective new cluster member using its advertised address';

it.each([
  ['a promotion that has not finished', { node: { role: 'MANAGER' } }, 0],
  ['a blocked manager port', { swarm: { localState: 'ERROR', error: portError } }, 0],
  ['another error of the swarm', { swarm: { localState: 'ERROR', error: 'rpc error: unavailable' } }, 1],
  ['a working manager', { node: { role: 'MANAGER', managerStatus: {} } }, 1],
])('counts outages unless a blocked promotion explains them: %s', (_, scenario, warningCount) => {
  expect(play(threeOutages, scenario)).toHaveLength(warningCount);
});

it('counts neither an unknown state nor one outage twice', () => {
  expect(play('READY UNKNOWN READY DOWN DOWN UNKNOWN DOWN READY DOWN READY')).toEqual([]);
});

it('does not count maintenance, but counts a manager that is merely drained', () => {
  const targets = [{ kind: 'NODE', id: 'n', state: 'RUNNING' }];
  expect(play(threeOutages, { operations: [{ traits: maintenanceTraits, targets }] })).toEqual([]);
  expect(play(threeOutages, { node: { availability: 'DRAIN' } })).toEqual([]);
  expect(play(threeOutages, { node: { availability: 'DRAIN', managerStatus: {} } })).toHaveLength(1);
});

it('does not count the outages of a worker during a planned manager outage', () => {
  const operations = [{ traits: maintenanceTraits, targets: [{ kind: 'NODE', id: 'm1', state: 'RUNNING' }] }];
  expect(play(threeOutages, { operations, managerIds: ['m1'] })).toEqual([]);
  expect(play(threeOutages, { operations, managerIds: ['m1', 'm2', 'm3'] })).toHaveLength(1);
});

it('says that the node is down now, and how to bring it back', () => {
  const next = { text: 'Start web' };
  const findings = [{ topic: 'node', kind: 'NODE_DOWN', subject: { id: 'n' }, what: 'web is down', next }];
  expect(play(`${threeOutages} DOWN`, { findings })).toMatchObject([
    { kind: 'NODE_FLAPPING', what: 'web is down, and keeps dropping out', next },
  ]);
});

it('continues counting after a restart of the server', () => {
  expect(play('READY DOWN READY', { published: play(threeOutages) })).toMatchObject([{ outageCount: 4 }]);
});

it('does not hide a silent agent while the node is Ready', () => {
  const findings = [{ kind: 'AGENT_SILENT', subject: { id: 'h' }, coveredBy: 'node:n' }];
  expect(play(threeOutages, { findings })?.[0]?.coveredBy).toBeNull();
  expect(play(`${threeOutages} DOWN`, { findings })?.[0]?.coveredBy).toBe('node:n');
});
