// Starts the reference swarm: a swarm like those that users already have, created with plain docker.
// docs/development/reference-swarm.md describes it.
import { join } from 'node:path';
import type { LabHost } from '../engines/host.ts';
import {
  createLab,
  createProcessPrefix,
  defaultDockerdFlags,
  getLabFolder,
  type Lab,
} from '../engines/lab.ts';
import { type EngineVersion, stableVersion } from '../engines/packages.ts';
import { runCommand } from '../engines/run-command.ts';
import { mountEngineDisk } from './engine-disk.ts';
import { createFirewall, type Firewall } from './firewall.ts';
import { prepareLayers } from './layers.ts';
import { pushRelease, registryPort, startRegistry } from './registry.ts';
import { createRowCounter, type RowCounter } from './row-counter.ts';
import { createRunCounter } from './run-counter.ts';
import { createWorkload, type Workload } from './workload.ts';
import { createWorkstation, type Workstation } from './workstation.ts';

export const stackNames = ['proxy', 'shop', 'ops'] as const;

/** The stack files name the registry by its address in this network. */
const subnet = '10.88.0';

export type ReferenceSwarmOptions = {
  /** Default: the engine of Debian stable. */
  version?: EngineVersion;
  /** Leaves out the two workers. */
  isSingleNode?: boolean;
  /** Each host denies all traffic that the manual does not open, in both directions. */
  hasFirewall?: boolean;
  /** Each engine gets a disk for `fillEngineDisk`. This needs loop devices, and rules out `cloneFrom`. */
  hasEngineDisks?: boolean;
  /** See `LabOptions`. Default: one that is unique to this process. */
  prefix?: string;
  onProgress?: (line: string) => void;
};

export type ReferenceSwarm = Workload & {
  /** The hosts reach a server on the workstation at `lab.address`. */
  lab: Lab;
  manager: LabHost;
  /** manager, worker1, worker2 and the spare machines. Each has docker, curl and its own /etc, /srv and /var/lib. */
  hosts: readonly LabHost[];
  workstation: Workstation;
  /** Closes and opens ports, also without `hasFirewall`. */
  firewall: Firewall;
  /** Pushes `shop` and `busybox` with a new tag, which no host has pulled yet. `content` adds a layer. */
  pushRelease(tag: string, content?: Buffer): Promise<void>;
  /** Returns how many containers a service, such as `shop_migrate`, has started since the swarm was created. */
  countRuns(service: string): number;
  /** Adds a spare machine to `hosts`, in no swarm. */
  addHost(hostname: string): Promise<LabHost>;
  /** Like `host.replace`, which alone leaves the blank machine without docker and curl. */
  replaceHost(host: LabHost): Promise<void>;
  down(): Promise<void>;
};

async function installTools(host: LabHost, tools: string): Promise<void> {
  await runCommand('cp', ['-R', `${tools}/.`, `${host.files()}/usr/local`]);
  await host.exec(['sh', '-ec', 'mv /usr/local/localtime /etc; mkdir -p /srv/shop/data']);
}

async function startHost(
  lab: Lab,
  hostname: string,
  version: EngineVersion,
  tools: string,
  onBoot: (host: LabHost) => Promise<void>,
): Promise<LabHost> {
  const host = await lab.addHost({
    hostname,
    version,
    dockerdFlags: [...defaultDockerdFlags, `--insecure-registry=${lab.address}:${registryPort}`],
    privateFolders: ['/etc', '/opt', '/root', '/srv', '/usr/local', '/var/lib'],
    onBoot,
  });
  await installTools(host, tools);
  return host;
}

async function createSwarm(manager: LabHost, workers: readonly LabHost[]): Promise<void> {
  await manager.exec(['docker', 'swarm', 'init', '--advertise-addr', manager.address]);
  const token = (await manager.exec(['docker', 'swarm', 'join-token', '--quiet', 'worker'])).trim();
  await Promise.all(
    workers.map((worker) => worker.exec(['docker', 'swarm', 'join', '--token', token, manager.address])),
  );
  await manager.exec(['docker', 'network', 'create', '--driver', 'overlay', 'public']);
}

/** Resolves when every service works. A start that fails leaves nothing behind. */
export async function startReferenceSwarm(options: ReferenceSwarmOptions = {}): Promise<ReferenceSwarm> {
  const {
    version = stableVersion,
    isSingleNode = false,
    hasFirewall = false,
    hasEngineDisks = false,
    prefix = createProcessPrefix('rs'),
    onProgress,
  } = options;
  const dir = getLabFolder();
  const folder = join(dir, 'labs', prefix);
  const lab = createLab({ dir, prefix, subnet, onProgress });
  const layersFolder = await prepareLayers(dir, onProgress);
  const toolsFolder = join(layersFolder, 'tools');
  const runs = createRunCounter();
  const firewall = createFirewall({
    deniesByDefault: hasFirewall,
    workstationAddress: lab.address,
    // The manager is the first host, and keeps its index when it is renamed.
    isManager: ({ index }) => index === 1,
  });
  const onBoot = async (host: LabHost): Promise<void> => {
    await firewall.load(host);
    if (hasEngineDisks) await mountEngineDisk(host);
  };
  let rows: RowCounter | undefined;
  const down = (): Promise<void> => {
    rows?.stop();
    runs.stop();
    return lab.down();
  };
  try {
    onProgress?.('starting the hosts and the registry');
    const hosts = await Promise.all([
      startHost(lab, 'manager', version, toolsFolder, onBoot),
      ...(isSingleNode ? [] : ['worker1', 'worker2']).map((name) =>
        startHost(lab, name, version, toolsFolder, onBoot),
      ),
    ]);
    const [manager, ...workers] = hosts;
    for (const host of hosts) runs.watch(host);
    await Promise.all([startRegistry(lab, layersFolder, folder), createSwarm(manager, workers)]);

    onProgress?.(`deploying ${stackNames.join(', ')}`);
    const workstation = await createWorkstation({ lab, manager, folder, toolsFolder, isSingleNode });
    for (const name of stackNames)
      await runCommand(workstation.program, [
        'docker',
        'stack',
        'deploy',
        '-c',
        `stacks/${name}/stack.yml`,
        name,
      ]);
    rows = createRowCounter(manager);
    const workload = createWorkload(manager, hosts, rows);
    await workload.waitUntilReady();
    return {
      ...workload,
      lab,
      manager,
      hosts,
      workstation,
      firewall,
      pushRelease: (tag, content) => pushRelease(lab, layersFolder, tag, content),
      countRuns: runs.count,
      async addHost(hostname) {
        const host = await startHost(lab, hostname, version, toolsFolder, onBoot);
        hosts.push(host);
        runs.watch(host);
        return host;
      },
      async replaceHost(host) {
        await rows?.read();
        firewall.reset(host);
        await host.replace();
        await installTools(host, toolsFolder);
      },
      down,
    };
  } catch (error) {
    await down();
    throw error;
  }
}
