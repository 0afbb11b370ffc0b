// What the agent reads of tasks and disks when the engine is in a particular state.
import { mkdirSync, rmSync, type StatsFs, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { afterEach, beforeEach, expect, it } from 'vitest';
import { createEngine } from '../../agent/engine/engine.ts';
import { createReadUsage, type ReadUsage } from '../../agent/observe/usage.ts';
import { createHostRoot, gib, type HostRoot } from '../../lab/simulated/host-root.ts';
import { type FakeEngine, inactiveInfo, startFakeEngine } from './fake-engine.ts';

let root: HostRoot;
let engine: FakeEngine;
let readUsage: ReadUsage;

beforeEach(async () => {
  root = createHostRoot(2);
  engine = await startFakeEngine(join(root.path, 'docker.sock'));
  readUsage = createReadUsage({
    engine: createEngine({ socketPath: engine.socketPath }),
    hostRoot: root.path,
  });
});
afterEach(async () => {
  await engine.close();
  rmSync(root.path, { recursive: true });
});

it('reports a task whose control group exists before the engine lists it as running', async () => {
  const containers: { Id: string; State: string; Labels: object }[] = [];
  const addTask = (id: string, State: string): void => {
    const Labels = { 'com.docker.swarm.task.id': id, 'com.docker.swarm.service.id': 'web' };
    containers.push({ Id: id.repeat(64), State, Labels });
    root.addContainer(id.repeat(64), { used: gib, cache: 0 });
  };
  engine.responses['GET /containers/json'] = ({ query }, response) =>
    response.end(JSON.stringify(containers.filter(({ State }) => query.has('all') || State === 'running')));
  const readTaskIds = async (): Promise<string[]> => (await readUsage()).tasks.map(({ id }) => id).sort();

  addTask('a', 'running');
  expect(await readTaskIds()).toEqual(['a']);
  addTask('b', 'created');
  addTask('c', 'exited');
  await readUsage();
  Object.assign(containers[1] ?? {}, { State: 'running' });
  const requests = engine.requestsTo('GET /containers/json').length;
  expect(await readTaskIds()).toEqual(['a', 'b']);
  // The group that the exited container left behind does not cause a request in every reading.
  expect(engine.requestsTo('GET /containers/json')).toHaveLength(requests);
});

const containerdStore = { DriverStatus: [['driver-type', 'io.containerd.snapshotter.v1']] };

/** @param percentUsed of the disk with each folder of the host, or the code of the error that reading it gives */
const readDisks = (info: object, percentUsed: Record<string, number | string>) => {
  engine.responses['GET /info'] = { body: { ...inactiveInfo, DockerRootDir: '/data/docker', ...info } };
  const statfs = async (path: string): Promise<StatsFs> => {
    const used = percentUsed[path.replace(root.path, '')] ?? 'ENOENT';
    if (typeof used === 'string') throw Object.assign(new Error(used), { code: used });
    const free = 100 - used;
    return { type: 0, bsize: 1, blocks: 100, bfree: free, bavail: free, files: 100, ffree: used } as StatsFs;
  };
  const { socketPath } = engine;
  return createReadUsage({ engine: createEngine({ socketPath }), hostRoot: root.path, statfs })();
};

it.each([
  ['Docker’s disk with the classic store', {}, 90, 10],
  ['containerd’s disk when it is fuller', containerdStore, 90, 90],
  ['Docker’s disk when it is fuller', containerdStore, 5, 10],
  ['Docker’s disk when containerd has no folder of its own', containerdStore, 'ENOENT', 10],
  [
    'Docker’s disk when the engine runs its own containerd',
    { ...containerdStore, Containerd: { Address: '/var/run/docker/containerd/containerd.sock' } },
    90,
    10,
  ],
])('reports %s', async (_, info, containerd, diskUsedBytes) => {
  const usage = await readDisks(info, { '/data/docker': 10, '/var/lib/containerd': containerd });
  expect(usage.host).toMatchObject({ diskUsedBytes, diskTotalBytes: 100 });
  expect(usage.unreadableDisk).toBeUndefined();
});

it('finds a containerd folder that was moved, and reports the fuller inode table by itself', async () => {
  mkdirSync(join(root.path, 'etc/containerd'), { recursive: true });
  writeFileSync(join(root.path, 'etc/containerd/config.toml'), '#root = "/a"\nroot = "/images"\n[grpc]\n');
  const { host } = await readDisks(containerdStore, { '/data/docker': 10, '/images': 70 });
  expect(host).toMatchObject({ diskUsedBytes: 70, inodesUsed: 90 });
});

it('names a disk that it cannot read, and still reports the other one', async () => {
  expect(
    await readDisks(containerdStore, { '/data/docker': 'EACCES', '/var/lib/containerd': 30 }),
  ).toMatchObject({
    host: { diskUsedBytes: 30 },
    unreadableDisk: { path: '/data/docker', code: 'EACCES' },
  });
});
