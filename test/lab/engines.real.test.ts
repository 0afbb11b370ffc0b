// The lab of real engines: three start, survive typical machine failures, and leave nothing behind.
import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { closeSync, existsSync, fstatSync, openSync, readdirSync, readFileSync, readlinkSync } from 'node:fs';
import { createServer } from 'node:http';
import { join } from 'node:path';
import { createInterface } from 'node:readline';
import { afterAll, beforeAll, describe, expect, it, onTestFinished } from 'vitest';
import { z } from 'zod';
import { findRealEngineBlocker } from '../../lab/engines/can-run.ts';
import { callEngine } from '../../lab/engines/engine-http.ts';
import type { LabHost } from '../../lab/engines/host.ts';
import { createLab, createProcessPrefix, getLabFolder, type Lab } from '../../lab/engines/lab.ts';
import { removeAbandonedLabs, removeLab } from '../../lab/engines/lab-claims.ts';
import { getNetnsPath, netnsFolder } from '../../lab/engines/net-namespaces.ts';
import { runCommand } from '../../lab/engines/run-command.ts';
import { until } from '../support/until.ts';

const reason = findRealEngineBlocker();
const isCI = process.env.CI === 'true';

describe.runIf(isCI)('in CI', () => {
  it('can run real engines', () => {
    expect(reason).toBeNull();
  });
});

const infoSchema = z.object({
  ID: z.string(),
  Swarm: z.object({ NodeID: z.string(), LocalNodeState: z.string() }),
});

async function readInfo(host: LabHost) {
  return infoSchema.parse(JSON.parse((await callEngine(host.socketPath, { path: '/info' })).text));
}

/**
 * Keeps a network namespace open until the test ends, and returns its inode number. The kernel would otherwise
 * reuse the number for a namespace of a parallel test.
 */
function holdNetns(path: string) {
  const descriptor = openSync(path, 'r');
  onTestFinished(() => closeSync(descriptor));
  return fstatSync(descriptor).ino;
}

/** What of a lab is on this machine now. */
function traces(prefix: string, networks: readonly number[] = []) {
  const isOurs = (name: string) => new RegExp(`^${prefix}(sw|\\d+)$`).test(name);
  const processes = readdirSync('/proc').filter((pid) => {
    try {
      return networks.some((inode) => readlinkSync(`/proc/${pid}/ns/net`) === `net:[${inode}]`);
    } catch {
      return false;
    }
  });
  const groups = ['', ...readdirSync('/sys/fs/cgroup')].map((one) =>
    join('/sys/fs/cgroup', one, `skep-${prefix}`),
  );
  return {
    namespaces: existsSync(netnsFolder) ? readdirSync(netnsFolder).filter(isOurs) : [],
    processes,
    mounts: readFileSync('/proc/mounts', 'utf8')
      .split('\n')
      .filter((line) => line.includes(`/${prefix}/`) || line.includes(getNetnsPath(prefix))),
    folders: [`/run/skep/${prefix}`, join(getLabFolder(), 'labs', prefix), ...groups].filter((path) =>
      existsSync(path),
    ),
  };
}

const nothing = { namespaces: [], processes: [], mounts: [], folders: [] };

const title = `real engines${reason ? ` (skipped: ${reason})` : ''}`;

describe.skipIf(reason !== null && !isCI)(title, () => {
  const dir = getLabFolder();
  const prefix = createProcessPrefix('te');
  let lab: Lab;
  let hosts: [LabHost, LabHost, LabHost];

  beforeAll(async () => {
    lab = createLab({ dir, prefix, subnet: '10.91.0', onProgress: console.log });
    hosts = await Promise.all([lab.addHost(), lab.addHost(), lab.addHost()]);
    // The first run on a machine fetches and unpacks the engine.
  }, 600_000);

  afterAll(() => lab.down());

  it('responds on three sockets, each engine with its own id', async () => {
    const responses = await Promise.all(hosts.map((host) => callEngine(host.socketPath, { path: '/_ping' })));
    expect(responses).toEqual(Array(3).fill({ status: 200, text: 'OK' }));
    const ids = await Promise.all(hosts.map(async (host) => (await readInfo(host)).ID));
    expect(new Set(ids).size).toBe(3);
    for (const host of hosts) expect(host.socketPath.length).toBeLessThan(108);
  });

  it('keeps the swarm through kill -9, SIGTERM and a power cut', async () => {
    const [first] = hosts;
    const body = { ListenAddr: '0.0.0.0:2377', AdvertiseAddr: first.address };
    expect(await callEngine(first.socketPath, { method: 'POST', path: '/swarm/init', body })).toMatchObject({
      status: 200,
    });
    const before = await readInfo(first);
    expect(before.Swarm.LocalNodeState).toBe('active');
    for (const end of [first.kill9, first.stop, first.powerOff]) {
      await end();
      // Reset: a child that it was making when it was killed held its socket for a moment more.
      await expect(callEngine(first.socketPath, { path: '/_ping' })).rejects.toThrow(
        /ECONNREFUSED|ENOENT|ECONNRESET|hang up/,
      );
      await first.start();
      expect((await readInfo(first)).Swarm.NodeID).toBe(before.Swarm.NodeID);
    }
  });

  it('freezes and thaws an engine', async () => {
    const [, second] = hosts;
    await second.pause();
    await expect(callEngine(second.socketPath, { path: '/_ping', timeoutMs: 300 })).rejects.toThrow(
      'ETIMEDOUT',
    );
    await second.resume();
    await second.ready(5_000);
  });

  it('cuts a host off from the network, not from its own socket', async () => {
    const [first, , third] = hosts;
    const ping = () => third.exec(['busybox', 'ping', '-c', '1', '-W', '1', first.address]);
    await ping();
    await third.cut();
    await expect(ping()).rejects.toThrow();
    await third.ready(1_000);
    await third.heal();
    // Its kernel asks for the other's address only once a second.
    await until(ping, 'its packets reach the other host', 5_000);
  });

  it('imports an image without a registry', async () => {
    await Promise.all(hosts.map((host) => host.importImage()));
    const images = await Promise.all(
      hosts.map((host) => callEngine(host.socketPath, { path: '/images/bb:1/json' })),
    );
    expect(images.map(({ status }) => status)).toEqual([200, 200, 200]);
  });

  it('lets a test serve the hosts and reach a server among them', async () => {
    const server = createServer((_, response) => response.end('from the test'));
    const socket = await lab.listen();
    const at = socket.address();
    if (at === null || typeof at === 'string') throw new Error('no port');
    server.listen(socket);
    const agent = `fetch('http://${lab.address}:${at.port}/').then(async (r) => console.log(await r.text()))`;
    const output = runCommand('nsenter', [`--net=${hosts[0].netns}`, process.execPath, '-e', agent]);
    expect(await output).toBe('from the test\n');
    const forwarder = await lab.forward(at.port);
    expect(await (await fetch(`http://127.0.0.1:${forwarder.port}/`)).text()).toBe('from the test');
    await forwarder.close();
    server.close();
  });

  it('refuses a prefix that is in use, and leaves that lab alone', async () => {
    const other = createLab({ dir, prefix, subnet: '10.91.1' });
    await expect(other.addHost()).rejects.toThrow(`in use by process ${process.pid}`);
    await other.down();
    await Promise.all(hosts.map((host) => host.ready(1_000)));
  });

  it('reports why an engine does not start', async () => {
    await expect(lab.addHost({ dockerdFlags: ['--no-such-flag'] })).rejects.toThrow(
      'unknown flag: --no-such-flag',
    );
    expect(traces(prefix).namespaces).toHaveLength(4);
  });

  it('leaves no process, namespace, mount, control group or folder', async () => {
    const networks = [lab.netns, ...hosts.map((host) => host.netns)].map(holdNetns);
    expect(traces(prefix, networks).processes.length).toBeGreaterThanOrEqual(3);
    await lab.down();
    expect(traces(prefix, networks)).toEqual(nothing);
  });

  it('cleans up after a killed run, and leaves a running one alone', async () => {
    const doomed = createProcessPrefix('tf');
    const script = `
      import { createLab } from './lab/engines/lab.ts';
      const lab = createLab({ dir: ${JSON.stringify(dir)}, prefix: '${doomed}', subnet: '10.91.2' });
      lab.addHost().then((host) => { console.log('up'); setInterval(() => {}, 1_000); });
    `;
    const run = spawn(process.execPath, ['--import', 'tsx', '--input-type=module', '-e', script], {
      cwd: join(import.meta.dirname, '../..'),
      stdio: ['ignore', 'pipe', 'inherit'],
    });
    try {
      await once(createInterface(run.stdout), 'line');
      const networks = [`${doomed}sw`, `${doomed}1`].map((name) => holdNetns(getNetnsPath(name)));
      expect(await removeAbandonedLabs({ dir })).not.toContain(doomed);
      run.kill('SIGKILL');
      await once(run, 'exit');
      expect(await removeAbandonedLabs({ dir })).toContain(doomed);
      // A killed process is there until its end is noticed.
      await expect.poll(() => traces(doomed, networks), { timeout: 10_000 }).toEqual(nothing);
    } finally {
      run.kill('SIGKILL');
      await removeLab(doomed, dir);
    }
  });

  it('restarts a host and is removed after the first `ip netns add` of the machine', async () => {
    const own = createProcessPrefix('tn');
    const script = `
      import { execFileSync } from 'node:child_process';
      import { createLab } from './lab/engines/lab.ts';
      const lab = createLab({ dir: ${JSON.stringify(dir)}, prefix: '${own}', subnet: '10.91.3' });
      try {
        const host = await lab.addHost();
        // This is what ip does to the folder before it creates its first namespace.
        execFileSync('sh', ['-ec', 'mkdir -p /run/netns; mount --rbind /run/netns /run/netns']);
        await host.powerOff();
        await host.start();
      } finally {
        await lab.down();
      }
    `;
    // The script has a mount namespace of its own, so that this machine does not get the mount.
    const node = [process.execPath, '--import', 'tsx', '--input-type=module', '-e', script];
    await runCommand('unshare', ['--mount', `--wd=${join(import.meta.dirname, '../..')}`, ...node]);
    expect(traces(own)).toEqual(nothing);
  });
});
