// Starts a swarm of three managers with a working routing mesh, in a virtual machine.
import { readFile, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { gunzipSync } from 'node:zlib';
import { callEngine } from '../engines/engine-http.ts';
import { createLab, createProcessPrefix, getLabFolder, type Lab } from '../engines/lab.ts';
import { forwardIntoNetns } from '../engines/netns-sockets.ts';
import { prepareEngine } from '../engines/packages.ts';
import { runCommand } from '../engines/run-command.ts';
import type { Lifetime } from '../lifetime.ts';
import type { AgentHost } from '../processes.ts';
import { prepareLayers } from '../reference/layers.ts';
import { waitFor } from '../reference/wait-for.ts';
import { startEngineProxy } from './engine-proxy.ts';
import { prepareImage } from './image.ts';
import { guestSubnet, startVirtualMachine } from './virtual-machine.ts';

/** The agent of such a host runs outside of the virtual machine, in the lab's network. */
export type MeshHost = AgentHost & {
  /** Runs the docker CLI against this host's engine. */
  docker(...args: string[]): Promise<string>;
  /** Runs a command on the host. */
  exec(command: string): Promise<string>;
  /** Stops the engine, destroys the host's namespaces and starts it again. Resolves when the engine responds. */
  reboot(): Promise<void>;
};

export type MeshSwarm = { lab: Lab; hosts: [MeshHost, MeshHost, MeshHost] };

async function assertProgramsInstalled(): Promise<void> {
  await runCommand('bash', ['-c', 'hash qemu-system-x86_64 haproxy cpio']).catch((cause) => {
    throw new Error('A program is missing. Run: apt-get install qemu-system-x86 haproxy cpio', { cause });
  });
}

/** Creates the image `nginx`, which responds with its hostname. */
async function importNginx(hosts: readonly MeshHost[], layersFolder: string, dir: string): Promise<void> {
  const archive = join(dir, 'nginx.tar');
  await writeFile(archive, gunzipSync(await readFile(join(layersFolder, 'nginx.tar.gz'))));
  await runCommand('tar', ['--append', '--file', archive, '--directory', import.meta.dirname, 'nginx.conf']);
  const command = JSON.stringify(['nginx', '-c', '/nginx.conf', '-g', 'daemon off;']);
  for (const host of hosts)
    await host.docker('import', `--change=CMD ${command}`, '--change=STOPSIGNAL SIGQUIT', archive, 'nginx');
}

async function formSwarm([first, ...others]: MeshSwarm['hosts']): Promise<void> {
  // With the default heartbeat, a busy emulated CPU makes nodes go Down.
  await first.docker('swarm', 'init', '--advertise-addr', first.address, '--dispatcher-heartbeat', '15s');
  const token = (await first.docker('swarm', 'join-token', '--quiet', 'manager')).trim();
  for (const host of others)
    await host.docker('swarm', 'join', '--token', token, '--advertise-addr', host.address, first.address);
}

/** @param dir a folder with a short path, for sockets and logs. */
export async function startMeshSwarm(lifetime: Lifetime, dir: string): Promise<MeshSwarm> {
  await assertProgramsInstalled();
  const labFolder = getLabFolder();
  const engineRoot = await prepareEngine({ dir: labFolder, version: 'newest' });
  const [imageFolder, layersFolder] = await Promise.all([
    prepareImage(labFolder, engineRoot),
    prepareLayers(labFolder),
  ]);
  const lab = await lifetime.manage(
    async () => createLab({ dir: labFolder, prefix: createProcessPrefix('vm'), subnet: guestSubnet }),
    ({ down }) => down(),
  );
  const machine = await lifetime.manage(
    () =>
      startVirtualMachine({
        lab,
        engineRoot,
        imageFolder,
        logPath: join(dir, 'console.log'),
      }),
    async ({ exec }) => writeFile(join(dir, 'engines.log'), await exec('tail -n +1 /hosts/*/log')),
  );

  const startHost = async (index: number): Promise<MeshHost> => {
    const hostname = `n${index}`;
    const address = `${guestSubnet}.1${index}`;
    const socketPath = join(dir, `${hostname}.sock`);
    const { port } = await lifetime.manage(
      () => forwardIntoNetns(lab.netns, address, 2375),
      ({ close }) => close(),
    );
    await lifetime.manage(
      () => startEngineProxy(socketPath, port),
      (proxy) => proxy.close().closeAllConnections(),
    );
    const powerOn = async (): Promise<void> => {
      await machine.exec(`/init power_on ${index}`);
      await waitFor(`the engine of ${hostname}`, () => callEngine(socketPath, { path: '/_ping' }));
    };
    await powerOn();
    return {
      hostname,
      address,
      socketPath,
      netns: lab.netns,
      files: () => join(imageFolder, 'host-root'),
      docker: (...args) =>
        runCommand(join(layersFolder, 'tools/bin/docker'), ['--host', `unix://${socketPath}`, ...args]),
      exec: (command) => machine.exec(`/init run_on_host ${index} ${command}`),
      reboot: async () => {
        await machine.exec(`/init shut_down ${index}`);
        await powerOn();
      },
    };
  };

  const hosts = await Promise.all([startHost(1), startHost(2), startHost(3)]);
  await importNginx(hosts, layersFolder, dir);
  await formSwarm(hosts);
  return { lab, hosts };
}
