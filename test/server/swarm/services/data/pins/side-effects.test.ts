// When a pin changes more than the placement, and when a write ends it.
import { expect, it } from 'vitest';
import { marksAllData } from '../../../../../../server/swarm/services/data/pins/keep-pin.ts';
import { listOverbookedNodes } from '../../../../../../server/swarm/services/data/pins/overbooked-nodes.ts';
import {
  listTasksWithOlderCredentials,
  listTasksWithOldPorts,
} from '../../../../../../server/swarm/services/moved-tasks.ts';
import {
  atSecond,
  createCachedSwarm,
  type ServiceJson,
  toNode,
} from '../../../../../support/cached-swarm.ts';

type Fields = Record<string, any>;

const toSpec = (Name: string, template: Fields, Mode: Fields = { Replicated: { Replicas: 1 } }): Fields => ({
  Name,
  Mode,
  TaskTemplate: { ContainerSpec: { Image: 'ghcr.io/acme/db:1' }, ...template },
});

const memory = (gigabytes: number): Fields => ({
  Resources: { Reservations: { MemoryBytes: gigabytes * 1e9 } },
});
const cpus = (count: number): Fields => ({ Resources: { Reservations: { NanoCPUs: count * 1e9 } } });
const db = (template: Fields, task: Fields = {}): ServiceJson => ({
  Spec: toSpec('db', template),
  tasks: [task],
});
const job = (template: Fields, runs: number, task: Fields = {}): ServiceJson => ({
  Spec: toSpec('job', template, { ReplicatedJob: {} }),
  tasks: Array(runs).fill({ DesiredState: 'complete', Status: { State: 'complete' }, ...task }),
});
const overbooking = [db(memory(2)), job(memory(1), 3)];

it.each<[title: string, atRisk: string[] | null, services: ServiceJson[], node?: Fields, manager?: Fields]>([
  ['finished runs exceed the memory', ['db'], overbooking],
  ['finished runs exceed the CPUs', ['db'], [db(cpus(1.5)), job(cpus(1), 1)]],
  ['they fit exactly', null, [db(memory(2)), job(memory(1), 2)]],
  ['only the job reserves', [], [db({}), job(memory(1), 5)]],
  ['the job reserves nothing', null, [db(memory(4)), job({}, 3)]],
  ['the runs were on another node', null, [db(memory(2)), job(memory(1), 3, { NodeID: 'm' })]],
  ['the runs failed', null, [db(memory(2)), job(memory(1), 3, { DesiredState: 'shutdown' })]],
  ['Swarm has given the task up', null, [db(memory(2), { DesiredState: 'shutdown' }), job(memory(1), 3)]],
  ['the node is paused', null, overbooking, { availability: 'PAUSE' }],
  ['the managers have the fix', null, overbooking, {}, { engineVersion: '29.6.0' }],
  ['only the worker has the fix', ['db'], overbooking, { engineVersion: '29.6.0' }],
])('finds the services that a node label can stop if %s', (_title, atRisk, services, node, manager) => {
  const { cluster, state } = createCachedSwarm(
    [toNode('a', node), toNode('m', { role: 'MANAGER', ...manager })],
    services,
  );
  const found = listOverbookedNodes(state, cluster).map((item) => item.services.map(({ name }) => name));
  expect(found).toEqual(atRisk ? [atRisk] : []);
});

const pinned = toSpec('db', { Placement: { Constraints: ['node.labels.skep.pin.db==true'] } });
const beforePin = { Spec: toSpec('db', {}).TaskTemplate };
const withPort = { ...pinned, EndpointSpec: { Ports: [{ TargetPort: 5432, PublishedPort: 5432 }] } };
const updating = { UpdateStatus: { State: 'updating', StartedAt: atSecond(100) } };

/** The last write came 100 seconds after the start of the task. */
const readAfterWrite = (PreviousSpec: Fields, task: Fields, fields: Fields = {}) => {
  const json = { Spec: pinned, tasks: [task], fields: { PreviousSpec, UpdatedAt: atSecond(100), ...fields } };
  const { state } = createCachedSwarm([toNode('a')], [json]);
  return {
    service: state.service('c', 'db') ?? expect.fail(),
    tasks: [...state.tasks('c', 'db')],
    stored: { spec: pinned },
  };
};

it.each<[title: string, count: number, task: Fields]>([
  ['has the placement of its service', 1, {}],
  ['has survived a write with another placement', 0, beforePin],
  ['waits for a node', 0, { NodeID: null, Status: { State: 'pending' } }],
  ['started after the write', 0, { CreatedAt: atSecond(101) }],
])('suspects older credentials of a task that %s', (_title, count, task) => {
  expect(listTasksWithOlderCredentials(readAfterWrite(pinned, task), [])).toHaveLength(count);
});

it.each<[title: string, count: number, previous: Fields, task: Fields, fields?: Fields]>([
  ['a task from before the pin has lost a port', 1, withPort, beforePin],
  ['the ports are the same', 0, pinned, beforePin],
  ['the task started with the pin', 0, withPort, {}],
  ['the write has started an update', 0, withPort, beforePin, updating],
])('finds the ports that Docker has ignored if %s', (_title, count, previous, task, fields) => {
  expect(listTasksWithOldPorts(readAfterWrite(previous, task, fields))).toHaveLength(count);
});

const nfs = { VolumeOptions: { DriverConfig: { Options: { type: 'nfs' } } } };
const mounting = (sources: string[], Labels: Record<string, string> = {}) => ({
  Labels,
  TaskTemplate: {
    ContainerSpec: {
      Mounts: sources.map((Source) => ({
        Type: 'volume',
        Source,
        Target: `/${Source}`,
        ...(Source === 'nfs' && nfs),
      })),
    },
  },
});
const disposable = (value: string) => ({ 'skep.disposable-volumes': value });

it.each<
  [title: string, isMarked: boolean, before: string[], after: string[], labels: Record<string, string>]
>([
  ['marks everything as disposable', true, ['cache', 'data'], ['cache', 'data'], disposable('true')],
  ['marks its only volume as shared', true, ['data'], ['data'], { 'skep.shared-volumes': 'data' }],
  ['marks one of two volumes', false, ['cache', 'data'], ['cache', 'data'], disposable('cache')],
  [
    'leaves out a volume that may be an older local one',
    false,
    ['cache', 'nfs'],
    ['cache', 'nfs'],
    disposable('cache'),
  ],
  [
    'removes the other mount, which a rollback brings back',
    false,
    ['cache', 'data'],
    ['cache'],
    disposable('cache'),
  ],
  ['adds a volume', false, ['cache'], ['cache', 'data'], disposable('cache')],
  ['has no mounts', false, [], [], disposable('true')],
])('decides whether a write ends the pin if it %s', (_title, isMarked, before, after, labels) => {
  expect(marksAllData(mounting(before), mounting(after, labels))).toBe(isMarked);
});
