// Which mounts of two running replicas count as shared protected data.
import { expect, it } from 'vitest';
import {
  listSharedData,
  type MountSources,
} from '../../../../../server/features/monitoring/overlaps/protected-mounts.ts';
import type { Cluster } from '../../../../../server/swarm/clusters/cluster.ts';
import type { CachedService } from '../../../../../server/swarm/services/state.ts';
import { engineServiceSchema } from '../../../../../server/swarm/services/swarm-service.ts';
import { parseTasks } from '../../../../../server/swarm/tasks/tasks.ts';

type Case = {
  mount?: object;
  labels?: Record<string, string>;
  second?: object;
  protection?: string;
  isPinned?: boolean;
  isShared?: boolean | null;
};
const time = '2026-01-01T00:00:00Z';
const bind = (Source: string): Case => ({ mount: { Type: 'bind', Source } });
const nfs = { VolumeOptions: { DriverConfig: { Name: 'local', Options: { type: 'nfs' } } } };

it.each<[string, Case, string[]]>([
  ['a volume', {}, ['data']],
  ['a folder', bind('/srv/db'), ['/srv/db']],
  ['a volume that no host has reported', { isShared: null }, ['data (unconfirmed)']],
  ['an unprotected cluster', { protection: 'NONE' }, []],
  ['a pin in an unprotected cluster', { protection: 'NONE', isPinned: true }, ['data']],
  ['a read-only mount', { mount: { ReadOnly: true } }, []],
  ['concurrent writers', { labels: { 'skep.concurrent-writers': '/data' } }, []],
  ['concurrent writers of another mount', { labels: { 'skep.concurrent-writers': '/other' } }, ['data']],
  ['disposable data', { labels: { 'skep.disposable-volumes': 'true' } }, []],
  ['data that is labelled as shared', { labels: { 'skep.shared-volumes': 'true' } }, []],
  ['declared network storage', { mount: nfs, isShared: null }, []],
  ['reported network storage or a socket', { ...bind('/srv/app.sock'), isShared: true }, []],
  ['the socket of Docker', { ...bind('/var/run/docker.sock'), isShared: null }, []],
  ['a volume for each slot', { mount: { Source: 'data-{{.Task.Slot}}' } }, []],
  ['a volume for each task', { mount: { Source: 'data-{{.Task.ID}}' } }, []],
  ['a volume for each node', { mount: { Source: 'data-{{.Node.Hostname}}' } }, ['data-w1 (unconfirmed)']],
  ['a replica on another node', { second: { NodeID: 'n2' } }, []],
  ['a replica that is pending', { second: { Status: { State: 'pending' } } }, []],
  ['an old task that is meant to stop', { second: { DesiredState: 'shutdown' } }, []],
  ['two tasks of one slot', { second: { Slot: 1 } }, []],
])('%s', (_, { mount, labels, second, protection = 'DATA', isPinned, isShared = false }, expected) => {
  const Mount = { Type: 'volume', Source: 'data', Target: '/data', ...mount };
  const TaskTemplate = { ContainerSpec: { Image: 'bb:1', Mounts: [Mount] } };
  const base = { Version: { Index: 1 }, CreatedAt: time, UpdatedAt: time };
  const Spec = { Name: 'db', Labels: labels, TaskTemplate, Mode: { Replicated: { Replicas: 2 } } };
  const service: CachedService = {
    ...engineServiceSchema.parse({ ...base, ID: 'db-id', Spec }),
    clusterId: 'c',
  };
  const task = {
    ...base,
    NodeID: 'n1',
    DesiredState: 'running',
    Status: { State: 'running' },
    Spec: TaskTemplate,
  };
  const tasks = parseTasks([
    { ...task, ID: 't1', Slot: 1 },
    { ...task, ID: 't2', Slot: 2, ...second },
  ]);
  const sources = {
    state: { tasks: () => tasks },
    pins: { find: () => (isPinned ? {} : null) },
    dataTracker: { listOfService: () => [{ nodeId: 'n1', source: Mount.Source, isShared }] },
  } as unknown as MountSources;
  const nodes = new Map([1, 2].map((n) => [`n${n}`, { id: `n${n}`, hostname: `w${n}` }]));
  const cluster = { id: 'c', protection, nodes } as unknown as Cluster;
  expect(
    listSharedData(sources, cluster, service)
      .flatMap(({ mounts }) => mounts)
      .map(({ source, isConfirmed }) => (isConfirmed ? source : `${source} (unconfirmed)`)),
  ).toEqual(expected);
});
