// The state of a cluster after requests, and the room that they free for a waiting service.
import { expect, it } from 'vitest';
import type { RequestedState } from '../../../../../../server/operations/task-effect.ts';
import { predictNode } from '../../../../../../server/swarm/membership/join/future-node.ts';
import { toImpactService } from '../../../../../../server/swarm/nodes/impact/state.ts';
import {
  applyRequests,
  type ClusterState,
} from '../../../../../../server/swarm/services/data/protection/cluster-states.ts';
import { listRemainingTasks } from '../../../../../../server/swarm/services/data/protection/free-room.ts';

const toHost = (id: string) => ({ id, name: id, report: null });
const hosts = { find: (id: string) => (id === 'new' ? toHost(id) : undefined) } as never;
const toNode = (id: string) =>
  predictNode(toHost(id), { role: 'WORKER', labels: [{ key: 'big', value: 'y' }] });
const state: ClusterState = { nodes: new Map(['a', 'b'].map((id) => [id, toNode(id)])), services: new Map() };

const toSpec = (Replicas: number) => ({
  Name: 'hog',
  Mode: { Replicated: { Replicas } },
  TaskTemplate: {
    Placement: { Constraints: ['node.labels.big==y'] },
    Resources: { Reservations: { MemoryBytes: 1 } },
  },
});
const setNode = (id: string, fields: object): RequestedState => ({ nodes: [{ ...toNode(id), ...fields }] });
const join = (hostId: string): RequestedState => ({ joins: [{ hostId, role: 'MANAGER', labels: [] }] });
const write = (replicas: number | null, startsTasks = false): RequestedState => ({
  services: [{ id: 'hog', spec: replicas === null ? null : toSpec(replicas), startsTasks }],
});

/** Lists only what differs from the observed state. */
const formatChanges = ({ nodes, services }: ClusterState): string[] => [
  ...[...nodes.values()]
    .filter((node) => node !== state.nodes.get(node.id))
    .map(({ id, role, availability, labels }) => `${id} ${role} ${availability} [${Object.keys(labels)}]`),
  ...[...services].map(
    ([id, { spec, startsTasks }]) =>
      `${id} ${spec ? spec.slotCount : 'removed'}${startsTasks ? ' starts' : ''}`,
  ),
];

it.each<[string, RequestedState[], string[]]>([
  ['a drain', [setNode('a', { availability: 'DRAIN' })], ['a WORKER DRAIN [big]']],
  ['a role and labels', [setNode('b', { role: 'MANAGER', labels: {} })], ['b MANAGER ACTIVE []']],
  [
    'the later of two changes of a node',
    [setNode('a', { availability: 'DRAIN' }), setNode('a', { availability: 'PAUSE' })],
    ['a WORKER PAUSE [big]'],
  ],
  ['nothing for an unknown node or host', [setNode('gone', {}), join('gone')], []],
  ['a join', [join('new')], ['new MANAGER ACTIVE []']],
  [
    'a change of a host that joins',
    [join('new'), setNode('new', { availability: 'DRAIN' })],
    ['new WORKER DRAIN [big]'],
  ],
  ['a scale', [write(3)], ['hog 3']],
  ['a removal after an update', [write(3), write(null)], ['hog removed']],
  ['a restart that a later request does not cancel', [write(1, true), write(2)], ['hog 2 starts']],
])('applyRequests applies %s', (_, requests, expected) => {
  expect(formatChanges(applyRequests(hosts, state, requests))).toEqual(expected);
  expect([state.nodes.size, state.services.size, state.nodes.get('a')?.availability]).toEqual([
    2,
    0,
    'ACTIVE',
  ]);
});

it('applyRequests returns the same state without requests, and keeps the observed status of a node', () => {
  expect(applyRequests(hosts, state, [])).toBe(state);
  const { nodes } = applyRequests(hosts, state, [setNode('a', { status: { state: 'DOWN' } })]);
  expect(nodes.get('a')?.status.state).toBe('READY');
});

it.each<[string, RequestedState, string]>([
  ['a change that stops no task', write(3), 'aab'],
  ['a scale-up', write(4), 'aab'],
  ['a scale-down, which may take a task from any node', write(2), 'a'],
  ['a restart', write(3, true), ''],
  ['a removal', write(null), ''],
  ['the removal of a required label', setNode('a', { labels: {} }), 'b'],
])('the nodes on which reservations stay after %s', (_, request, expected) => {
  const tasks = [...'aab'].map((nodeId) => ({ serviceId: 'hog', nodeId }));
  const cached = { services: [toImpactService('hog', toSpec(3))], tasks } as never;
  const remaining = listRemainingTasks(cached, applyRequests(hosts, state, [request]));
  expect(remaining.map(({ nodeId }) => nodeId).join('')).toBe(expected);
});
