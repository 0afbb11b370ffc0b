// Copies volumes between simulated engines, which answer 200 in the cases in which real ones do although data is missing.
import { randomBytes } from 'node:crypto';
import { mkdirSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterEach, beforeEach, describe, expect, it, vi } from 'vitest';
import { type Machines, startMachines } from '../../../../../../lab/machines.ts';
import type { SimulatedEngine } from '../../../../../../lab/simulated/world.ts';
import type { StreamBody } from '../../../../../../protocol/streams.ts';
import {
  type CopyProgress,
  type CopyVolumeOptions,
  copyVolume,
} from '../../../../../../server/features/storage/move/transfer/copy-volume.ts';
import { at } from '../../../../../support/at.ts';
import { callDocker } from '../../../../../support/docker.ts';
import { createEngineApi } from '../../../../../support/engine-api.ts';
import { until } from '../../../../../support/until.ts';
import { archiveCalls, getSimulatedEngine, readVolume, writeVolume } from '../../../../../support/volumes.ts';
import { type LinkedAgent, linkAgents } from './linked-agents.ts';

const files = { 'a.db': 'first', 'b.db': 'second', 'wal/c': randomBytes(300_000).toString('hex') };
const totalBytes = 600_011;

let folder: string;
let machines: Machines;
let source: SimulatedEngine;
let target: SimulatedEngine;
let links: ReturnType<typeof linkAgents>;
let sourceAgent: LinkedAgent;
let targetAgent: LinkedAgent;

const installSync = (script: string): void =>
  writeFileSync(join(folder, 'sync'), `#!/bin/sh\n${script}\n`, { mode: 0o755 });

beforeEach(async () => {
  folder = mkdtempSync(join(tmpdir(), 'skep-copy-'));
  installSync(`echo flushed >> '${folder}/flushes'`);
  vi.stubEnv('PATH', folder);
  machines = await startMachines({
    engines: { kind: 'simulated', version: '20.10' },
    count: 2,
    prefix: 'web-',
  });
  source = getSimulatedEngine(at(machines.hosts, 0));
  target = getSimulatedEngine(at(machines.hosts, 1));
  links = linkAgents(folder);
  sourceAgent = links.link(source);
  targetAgent = links.link(target);
  writeVolume(source, 'data', files, { labels: { 'com.docker.stack.namespace': 'shop' } });
});

afterEach(() => {
  vi.unstubAllEnvs();
  rmSync(folder, { recursive: true });
  for (const agent of [sourceAgent, targetAgent]) agent.disconnect();
  // A simulated engine takes 200 ms to stop, and no test needs to wait for that.
  void machines.down();
});

const copy = (options: Partial<CopyVolumeOptions> = {}) =>
  copyVolume(links.deps, {
    sourceHostId: sourceAgent.hostId,
    targetHostId: targetAgent.hostId,
    volume: 'data',
    operationId: 'op-1',
    signal: new AbortController().signal,
    ...options,
  });

const removeCopy = async (operation: string) =>
  (await targetAgent.execute({ kind: 'RemoveVolumeCopy', volume: 'data', operation })).result;

const listHolders = async (engine: SimulatedEngine): Promise<string[]> => {
  const { get } = createEngineApi(engine);
  const objects = [...(await get('/containers/json?all=1')), ...(await get('/images/json'))];
  return objects
    .flatMap(({ Names, RepoTags }) => Names ?? RepoTags)
    .filter((name) => name.includes('holder'));
};

/** Expects the failure, and that nothing of the copy is left once it has been removed as a move does. */
const expectFailure = async (copying: Promise<unknown>, code: string, message: RegExp): Promise<void> => {
  await expect(copying).rejects.toMatchObject({ code, message: expect.stringMatching(message) });
  await Promise.all([sourceAgent.idle(), removeCopy('op-1')]);
  expect(readVolume(target, 'data')).toBeNull();
  expect([...(await listHolders(source)), ...(await listHolders(target))]).toEqual([]);
};

/** Starts a copy, and holds the engine after the first file until `change` has run. */
const copyWhile = async (
  engine: SimulatedEngine,
  change: () => unknown,
  options: Partial<CopyVolumeOptions> = {},
) => {
  const match = engine === source ? archiveCalls.export : archiveCalls.import;
  engine.fault({ match, kind: 'hold', when: 'during', times: 1 });
  const copying = copy(options);
  copying.catch(() => {});
  await until(
    () =>
      engine.faultsLeft() === 0 && (engine === source || readVolume(target, 'data')?.['a.db'] === 'first'),
    'the first file has passed',
  );
  await change();
  engine.clearFaults();
  return copying;
};

it('copies files and labels, flushes, reports both phases, and measures once', async () => {
  const progress: CopyProgress[] = [];
  const summary = await copy({ onProgress: (update) => progress.push(update) });
  expect(summary).toEqual({ bytes: totalBytes, entries: 4, digest: expect.stringMatching(/^[0-9a-f]{32}$/) });
  expect([readVolume(source, 'data'), readVolume(target, 'data')]).toEqual([files, files]);
  expect(target.disk.volumes.get('data')?.labels).toEqual({
    'com.docker.stack.namespace': 'shop',
    'skep.copy.operation': 'op-1',
  });
  expect(readFileSync(join(folder, 'flushes'), 'utf8')).toBe('flushed\n');
  expect(progress[0]).toEqual({ phase: 'copy', doneBytes: 0, totalBytes });
  expect(progress).toContainEqual({ phase: 'copy', doneBytes: totalBytes, totalBytes });
  expect(progress.at(-1)).toEqual({ phase: 'verify', doneBytes: totalBytes, totalBytes });
  expect(source.calls().filter(({ path }) => path.includes('/system/df'))).toHaveLength(1);
});

it('also flushes while a large volume arrives', async () => {
  writeVolume(source, 'data', { large: 33 * 2 ** 20 });
  await copy();
  await until(() => readFileSync(join(folder, 'flushes'), 'utf8') === 'flushed\nflushed\n', 'two flushes');
});

it('keeps Docker from removing source and copy until their own operation releases them', async () => {
  const hold = (volume: string) =>
    sourceAgent.execute({ kind: 'HoldVolumes', volumes: [volume], operation: 'op-1' });
  for (const _ of [1, 2]) await hold('data');
  await expect(hold('absent')).rejects.toMatchObject({ code: 'NOT_FOUND' });
  await copy();
  for (const [engine, agent] of [
    [source, sourceAgent],
    [target, targetAgent],
  ] as const) {
    await agent.execute({ kind: 'ReleaseVolumes', operation: 'op-0' });
    const { result } = await agent.execute({
      kind: 'InspectVolumes',
      volumes: ['data', 'absent'],
      withSizes: false,
    });
    expect(result).toMatchObject({ volumes: [{ heldBy: ['op-1'], containers: [] }] });
    await expect(callDocker(engine, 'DELETE', '/volumes/data')).rejects.toThrow(/volume is in use/);
    await agent.execute({ kind: 'ReleaseVolumes', operation: 'op-1' });
    expect(await listHolders(engine)).toEqual([]);
  }
});

it('copies an empty volume, and one that is larger than the window', async () => {
  writeVolume(source, 'empty', {});
  writeVolume(source, 'large', { zeros: 40 * 2 ** 20 });
  expect(await copy({ volume: 'empty' })).toMatchObject({ bytes: 0, entries: 1 });
  expect(await copy({ volume: 'large' })).toMatchObject({ bytes: 40 * 2 ** 20 });
  expect(target.disk.volumes.get('large')?.files).toEqual(new Map([['zeros', 40 * 2 ** 20]]));
});

it('replaces what a crash has left of the same operation', async () => {
  writeVolume(target, 'data', { partial: 'x' }, { labels: { 'skep.copy.operation': 'op-1' } });
  const { post } = createEngineApi(target);
  await post('/images/create?fromSrc=-&repo=skep-holder&tag=old');
  await post('/containers/create?name=skep-holder-old', {
    Image: 'skep-holder:old',
    Labels: { 'skep.holder': 'old' },
    HostConfig: { Mounts: [{ Type: 'volume', Source: 'data', Target: '/v' }] },
  });
  expect(await listHolders(target)).toHaveLength(2);
  for (const kind of ['ReadVolumes', 'ReadDisk', 'ReadRemovable'] as const)
    expect(JSON.stringify(await targetAgent.execute({ kind }))).not.toContain('holder');
  await copy();
  expect(readVolume(target, 'data')).toEqual(files);
  expect((await listHolders(target)).join()).not.toContain('-old');
});

describe('a copy fails although the engines answer 200', () => {
  it.each([
    [
      'the export ends between two files',
      'export',
      'cut',
      'COPY_DAMAGED',
      /on web-1: its archive ends early/,
    ],
    ['the import stops between two files', 'import', 'cut', 'COPY_DAMAGED', /on web-2: the copy differs/],
    ['a bit flips on the target', 'import', 'flip-bit', 'COPY_DAMAGED', /on web-2: the copy differs/],
    ['a bit flips on the source', 'export', 'flip-bit', 'VOLUME_CHANGED', /on web-1: it changed/],
  ] as const)('if %s', async (_, call, kind, code, message) => {
    (call === 'export' ? source : target).fault({ match: archiveCalls[call], kind, times: 1 });
    await expectFailure(copy(), code, message);
    expect(readVolume(source, 'data')).toEqual(files);
  });

  it.each([
    ['vanishes', () => source.disk.volumes.get('data')?.files?.delete('b.db'), /its size changed/],
    ['grows after it was sent', () => writeVolume(source, 'data', { 'a.db': 'first row' }), /it changed/],
    ['grows before it is sent', () => writeVolume(source, 'data', { 'b.db': 'second row' }), /it grew/],
    ['shrinks', () => writeVolume(source, 'data', { 'b.db': '2' }), /its size changed/],
    [
      'is overwritten with the same size',
      () => writeVolume(source, 'data', { 'a.db': 'FIRST' }),
      /it changed/,
    ],
  ])('if a file %s', async (_, change, message) => {
    await expectFailure(copyWhile(source, change), 'VOLUME_CHANGED', message);
  });

  it('if the export skips a file that the engine has measured', async () => {
    const rename = (): void => {
      source.disk.volumes.get('data')?.files?.delete('b.db');
      writeVolume(source, 'data', { hidden: 'second' });
    };
    await expectFailure(copyWhile(source, rename), 'COPY_DAMAGED', /has only 600005 of 600011 bytes/);
  });

  it('if a container starts on the source', async () => {
    const start = (): void => source.runContainer('backup', { volume: 'data', target: '/data' });
    await expectFailure(copyWhile(source, start), 'VOLUME_CHANGED', /the container backup started on it/);
  });

  it('if the target loses the data after the import, as a tmpfs does', async () => {
    target.fault({ match: archiveCalls.export, kind: 'hold', times: 1 });
    const copying = copy();
    await until(() => target.faultsLeft() === 0, 'the copy is read back');
    target.disk.volumes.get('data')?.files?.clear();
    target.clearFaults();
    await expectFailure(copying, 'COPY_DAMAGED', /the copy differs/);
  });
});

describe('an interrupted copy leaves nothing', () => {
  it('when the disk of the target fills up', async () => {
    target.disk.capacityBytes = totalBytes - 1;
    await expectFailure(copy(), 'DISK_FULL', /on web-2: the disk is full/);
  });

  it('when sync fails', async () => {
    installSync('exit 1');
    await expectFailure(copy(), 'FLUSH_FAILED', /sync failed: it exited with 1/);
  });

  it('when the engine of the source closes the connection', async () => {
    source.fault({ match: archiveCalls.export, kind: 'die', when: 'during' });
    await expectFailure(copy(), 'ENGINE_UNREACHABLE', /on web-1: the engine closed the connection/);
  });

  it('when it is cancelled', async () => {
    const cancel = new AbortController();
    const reason = Object.assign(new Error('cancelled'), { code: 'CANCELLED' });
    const copying = copyWhile(target, () => cancel.abort(reason), { signal: cancel.signal });
    await expectFailure(copying, 'CANCELLED', /^cancelled$/);
  });

  it('when the target loses its connection, without help from the server', async () => {
    await expect(copyWhile(target, targetAgent.disconnect)).rejects.toMatchObject({ code: 'HOST_OFFLINE' });
    await targetAgent.idle();
    expect(readVolume(target, 'data')).toBeNull();
  });

  it('when a complete archive is not followed by the last message', async () => {
    const open = <Body extends StreamBody>({ hostId }: LinkedAgent, body: Body) =>
      links.deps.channels.open<Body['kind']>(links.deps.hosts.find(hostId) ?? expect.unreachable(), body);
    const body = {
      kind: 'ImportVolume',
      volume: 'data',
      operation: 'op-1',
      labels: {},
      bytes: totalBytes,
    } as const;
    const importing = open(targetAgent, body);
    for await (const item of open(sourceAgent, { kind: 'ExportVolume', volume: 'data' } as const).read())
      if (Buffer.isBuffer(item)) await importing.write(item);
    await until(() => readVolume(target, 'data')?.['wal/c'] === files['wal/c'], 'the last file has arrived');
    importing.end();
    await targetAgent.idle();
    expect(readVolume(target, 'data')).toBeNull();
  });
});

describe('the agents refuse', () => {
  it.each([
    [
      'has driver options',
      () => writeVolume(source, 'data', {}, { options: { type: 'tmpfs' } }),
      /driver options/,
    ],
    ['belongs to a plugin', () => writeVolume(source, 'data', {}, { driver: 'rexray' }), /the driver rexray/],
    ['cannot be measured', () => source.disk.volumes.set('data', { bytes: -1 }), /cannot measure it/],
    [
      'is on an engine with userns-remap',
      () => source.setDaemonSetting('userns-remap'),
      /web-1: .*userns-remap/,
    ],
    ['would go to such an engine', () => target.setDaemonSetting('userns-remap'), /web-2: .*userns-remap/],
    [
      'a server mounts',
      () => source.runContainer('skep', { volume: 'data', target: '/var/lib/skep' }),
      /own data/,
    ],
    [
      'has an agent’s key',
      () => writeVolume(source, 'data', { 'agent.key': 'k', 'membership.json': '{}' }),
      /own data/,
    ],
    [
      'has a server’s key',
      () => writeVolume(source, 'data', { 'server-key.pem': 'k', 'generation.json': '{}' }),
      /own data/,
    ],
  ])('a volume that %s', async (_, prepare, message) => {
    prepare();
    await expectFailure(copy(), 'VOLUME_UNSUPPORTED', message);
  });

  it('no database that has a server-key.pem, as MySQL does', async () => {
    writeVolume(source, 'data', { 'server-key.pem': 'k' });
    await expect(copy()).resolves.toMatchObject({ entries: 5 });
  });

  it('a source that does not exist, and do not create it', async () => {
    source.disk.volumes.clear();
    await expectFailure(copy(), 'NOT_FOUND', /volume data on web-1: it does not exist/);
    expect(readVolume(source, 'data')).toBeNull();
  });

  it('to copy or remove a volume that a running container uses', async () => {
    source.runContainer('backup', { volume: 'data', target: '/data' });
    await expectFailure(copy(), 'IN_USE', /the running container backup uses it/);
    await expect(sourceAgent.execute({ kind: 'RemoveVolume', volume: 'data' })).rejects.toMatchObject({
      code: 'IN_USE',
    });
    expect(readVolume(source, 'data')).toEqual(files);
  });

  it.each<Record<string, string>>([{}, { 'skep.copy.operation': 'op-0' }])(
    'to overwrite or remove a target with the labels %j',
    async (labels) => {
      writeVolume(target, 'data', { own: 'rows' }, { labels });
      await expect(copy()).rejects.toMatchObject({ code: 'NAME_TAKEN' });
      expect(await removeCopy('op-1')).toEqual({ isRemoved: false });
      expect(readVolume(target, 'data')).toEqual({ own: 'rows' });
    },
  );

  it('to replace or remove a copy that a container has begun to use', async () => {
    await copy();
    target.runContainer('db', { volume: 'data', target: '/data' });
    await expect(copy()).rejects.toMatchObject({ code: 'IN_USE' });
    await expect(removeCopy('op-1')).rejects.toMatchObject({ code: 'IN_USE' });
    expect(readVolume(target, 'data')).toEqual(files);
  });

  it('a copy that the disk has no room for, before they create it', async () => {
    mkdirSync(join(folder, 'var/lib/docker'), { recursive: true });
    writeVolume(source, 'data', { huge: 2 ** 52 });
    await expectFailure(copy(), 'DISK_FULL', /the copy needs 4 PiB more, and 100 MiB must stay free/);
    expect(target.calls().filter(({ method }) => method !== 'GET')).toEqual([]);
  });

  it('a copy that they could not flush', async () => {
    rmSync(join(folder, 'sync'));
    const inspect = { kind: 'InspectVolumes', volumes: [], withSizes: false } as const;
    expect((await targetAgent.execute(inspect)).result).toMatchObject({ canFlush: false });
    await expectFailure(copy(), 'FLUSH_FAILED', /cannot find the program sync/);
  });
});

it('describes a volume with its size and containers, and removes one that nothing uses', async () => {
  writeVolume(source, 'old', { rows: 'x' });
  source.runContainer('backup', { volume: 'data', target: '/data' });
  for (const _ of [1, 2]) await sourceAgent.execute({ kind: 'RemoveVolume', volume: 'old' });
  const { result } = await sourceAgent.execute({
    kind: 'InspectVolumes',
    volumes: ['data', 'old'],
    withSizes: true,
  });
  const container = {
    name: 'backup',
    taskId: null,
    isRunning: true,
    startedAt: expect.any(String),
    finishedAt: null,
  };
  expect(result).toMatchObject({
    volumes: [
      { name: 'data', bytes: totalBytes, copiedBy: null, isSkepData: false, containers: [container] },
    ],
    canFlush: true,
    freeBytes: null,
  });
});

describe('the volumes of one move', () => {
  const copyFirst = async (): Promise<Pick<CopyVolumeOptions, 'sizes'>> => {
    writeVolume(source, 'first', { rows: '1' });
    const sizes = new Map([
      ['first', null],
      ['data', null],
    ]);
    await copy({ volume: 'first', sizes });
    return { sizes };
  };
  const hold = () => sourceAgent.execute({ kind: 'HoldVolumes', volumes: ['data'], operation: 'op-1' });

  it('are measured once', async () => {
    await hold();
    const options = await copyFirst();
    source.fault({ match: 'GET /system/df', kind: 'delay', delayMs: 1, times: 1 });
    await copy(options);
    expect(source.faultsLeft()).toBe(1);
    expect(readVolume(target, 'data')).toEqual(files);
  });

  it('must still have the measured size', async () => {
    await hold();
    const options = await copyFirst();
    writeVolume(source, 'data', { 'a.db': '' });
    await expect(copy(options)).rejects.toMatchObject({ code: 'VOLUME_CHANGED' });
  });

  it('are measured again if their holder is gone', async () => {
    const options = await copyFirst();
    writeVolume(source, 'data', { 'a.db': '' });
    expect((await copy(options)).bytes).toBe(totalBytes - files['a.db'].length);
  });
});
