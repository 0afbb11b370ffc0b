// Copies volumes between the oldest and the newest real engine, and provokes the failures that these hide.
import { execFileSync } from 'node:child_process';
import { appendFileSync, closeSync, existsSync, openSync, rmSync, truncateSync, writeSync } from 'node:fs';
import { afterAll, beforeAll, describe, expect, it, onTestFinished } from 'vitest';
import { createProcessPrefix } from '../../../../../../lab/engines/lab.ts';
import type { LabHost } from '../../../../../../lab/host.ts';
import { type Machines, startMachines } from '../../../../../../lab/machines.ts';
import {
  type CopyVolumeOptions,
  copyVolume,
} from '../../../../../../server/features/storage/move/transfer/copy-volume.ts';
import { at } from '../../../../../support/at.ts';
import { callDocker } from '../../../../../support/docker.ts';
import { createEngineApi } from '../../../../../support/engine-api.ts';
import { runOnHost } from '../../../../../support/host-shell.ts';
import { createVolumeTree, getVolumePath, readVolumeTree } from '../../../../../support/volume-tree.ts';
import { type LinkedAgent, linkAgents } from './linked-agents.ts';

/** These agents cannot see the disks, so a full one is found only by the engine. */
const links = linkAgents('/nonexistent');
let machines: Machines;
let agents: LinkedAgent[];

beforeAll(async () => {
  const engines = { kind: 'real', version: '20.10' } as const;
  machines = await startMachines({ engines, count: 1, prefix: createProcessPrefix('cv') });
  await machines.addHost('newest');
  agents = machines.hosts.map(links.link);
}, 600_000);

afterAll(async () => {
  for (const agent of agents ?? []) agent.disconnect();
  await machines?.down();
});

describe.each([
  { direction: 'from 20.10 to the newest engine', from: 0, to: 1 },
  { direction: 'from the newest engine to 20.10', from: 1, to: 0 },
])('$direction', ({ from, to }) => {
  const source = (): LabHost => at(machines.hosts, from);
  const target = (): LabHost => at(machines.hosts, to);
  let count = 0;
  const createVolume = async (script?: string): Promise<string> => {
    count += 1;
    const volume = `data-${from}-${count}`;
    await createVolumeTree(source(), volume, script);
    return volume;
  };
  const copy = (volume: string, options: Partial<CopyVolumeOptions> = {}) =>
    copyVolume(links.deps, {
      sourceHostId: source().hostname,
      targetHostId: target().hostname,
      volume,
      operationId: 'op-1',
      signal: new AbortController().signal,
      ...options,
    });
  const expectNoHolders = async (): Promise<void> => {
    await Promise.all(agents.map((agent) => agent.idle()));
    for (const agent of agents) await agent.execute({ kind: 'ReleaseVolumes', operation: 'op-1' });
    for (const { get } of machines.hosts.map(createEngineApi))
      expect(JSON.stringify([await get('/containers/json?all=1'), await get('/images/json')])).not.toContain(
        'holder',
      );
  };
  const expectFailure = async (volume: string, copying: Promise<unknown>, codes: string[]): Promise<void> => {
    await expect(copying).rejects.toMatchObject({ code: expect.toBeOneOf(codes) });
    await at(agents, to).execute({ kind: 'RemoveVolumeCopy', volume, operation: 'op-1' });
    expect(existsSync(getVolumePath(target(), volume))).toBe(false);
    await expectNoHolders();
  };

  it('the copy equals its source on disk', async () => {
    const volume = await createVolume();
    const before = await readVolumeTree(source(), volume);
    expect(before.capabilities).toContain('cap_net_raw');
    await expect(copy(volume)).resolves.toMatchObject({ entries: Object.keys(before).length - 1 });
    expect(await readVolumeTree(target(), volume)).toEqual(before);
    expect(await readVolumeTree(source(), volume)).toEqual(before);
    await expectNoHolders();
  });

  it('a socket, which a stopped database may leave, does not prevent the copy', async () => {
    const listen = "require('net').createServer().listen('db.sock', () => process.abort())";
    const volume = await createVolume(
      `echo rows > rows; ulimit -c 0; '${process.execPath}' -e "${listen}" || test -S db.sock`,
    );
    await expect(copy(volume)).resolves.toMatchObject({ bytes: 5, entries: 2 });
  });

  const overwrite = (path: string): void => {
    const file = openSync(path, 'r+');
    writeSync(file, 'FIRST');
    closeSync(file);
  };

  it.each([
    ['vanishes', (folder: string) => rmSync(`${folder}/c`)],
    ['grows', (folder: string) => appendFileSync(`${folder}/b`, 'more')],
    ['shrinks', (folder: string) => truncateSync(`${folder}/b`, 1)],
    ['is overwritten', (folder: string) => overwrite(`${folder}/a`)],
  ])('the copy fails if a file %s meanwhile', async (_, change) => {
    // The windows and buffers hold much less than b, so the engine is still reading it at the first progress.
    const volume = await createVolume('echo first > a; head -c 60M /dev/zero > b; echo last > c');
    let hasChanged = false;
    const onProgress: CopyVolumeOptions['onProgress'] = ({ doneBytes }) => {
      if (hasChanged || doneBytes === 0) return;
      hasChanged = true;
      change(getVolumePath(source(), volume));
    };
    await expectFailure(volume, copy(volume, { onProgress }), ['VOLUME_CHANGED', 'COPY_DAMAGED']);
    await at(agents, from).execute({ kind: 'RemoveVolume', volume });
    expect(existsSync(getVolumePath(source(), volume))).toBe(false);
  });

  it('a cancelled copy leaves nothing', async () => {
    const volume = await createVolume('head -c 60M /dev/zero > b');
    const cancel = new AbortController();
    const onProgress: CopyVolumeOptions['onProgress'] = ({ doneBytes }) => {
      if (doneBytes > 0) cancel.abort({ code: 'CANCELLED' });
    };
    await expectFailure(volume, copy(volume, { onProgress, signal: cancel.signal }), ['CANCELLED']);
  });

  it('a path of over 4,096 bytes is refused', async () => {
    const volume = await createVolume(
      'name=$(printf %0200d 0); for i in $(seq 25); do mkdir $name; cd $name; done; echo rows > rows',
    );
    onTestFinished(
      () => void execFileSync('find', [`${getVolumePath(source(), volume)}/`, '-mindepth', '1', '-delete']),
    );
    await expectFailure(volume, copy(volume), ['VOLUME_UNSUPPORTED']);
  });

  it('a tmpfs volume is refused', async () => {
    const body = { Name: `memory-${from}`, DriverOpts: { type: 'tmpfs', device: 'tmpfs' } };
    await callDocker(source(), 'POST', '/volumes/create', body);
    await expectFailure(body.Name, copy(body.Name), ['VOLUME_UNSUPPORTED']);
  });

  it('a disk that fills up is reported', async () => {
    const volume = await createVolume('head -c 30M /dev/zero > b');
    await runOnHost(target(), 'mount -t tmpfs -o size=5M tmpfs /var/lib/docker/volumes');
    onTestFinished(async () => void (await runOnHost(target(), 'umount /var/lib/docker/volumes')));
    await expectFailure(volume, copy(volume), ['DISK_FULL']);
  });
});
