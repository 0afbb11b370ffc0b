// Creates a lab: several hosts with real Docker Engines on one network, isolated from this machine's network
// and from other labs.
import { mkdir, rmdir } from 'node:fs/promises';
import type { Server } from 'node:net';
import { join, resolve } from 'node:path';
import { ensureBusyboxArchive } from './busybox-image.ts';
import { createLabHost, type LabHost } from './host.ts';
import { getImageStoreFlags } from './image-store.ts';
import { claimPrefix, claimsFolder, removeLab } from './lab-claims.ts';
import { addSwitch, addTapDevice } from './lab-network.ts';
import { detectStorageDriver, raiseWatcherLimit, type StorageDriver } from './machine-limits.ts';
import { getNetnsPath } from './net-namespaces.ts';
import { type ForwardedPort, forwardIntoNetns, listenInNetns } from './netns-sockets.ts';
import { type EngineVersion, getRootVersion, prepareEngine } from './packages.ts';

export interface LabOptions {
  /** The folder of the engine roots and the hosts' data. Several labs can share it. See `getLabFolder`. */
  dir: string;
  /**
   * Identifies the lab on this machine: 1 to 8 characters a-z0-9, not ending in a digit. Only one lab can use
   * a prefix at a time.
   */
  prefix: string;
  /** Precedes a host's index in its default hostname. Default: `prefix`. */
  hostnamePrefix?: string;
  /**
   * The first three octets of the lab's /24, for example `10.88.0`. Labs can share a subnet, because their
   * networks are isolated.
   */
  subnet: string;
  /** Receives one line for each step that takes seconds. */
  onProgress?: (line: string) => void;
  /** Leaves the lab running after this process exits, until it is removed by name. Default: false. */
  keep?: boolean;
}

interface AddHostOptions {
  /** The last octet of the address, from 1 to 253. Default: the next free index. */
  index?: number;
  /** Default 20.10. */
  version?: EngineVersion;
  /** Default `<hostnamePrefix><index>`. */
  hostname?: string;
  /**
   * Replaces the default `--bridge=none --iptables=false`, with which swarm services work but plain
   * containers have no network.
   */
  dockerdFlags?: readonly string[];
  /**
   * Absolute paths of which the host gets its own copy, which survives a power failure. By default, hosts of one
   * version share everything but Docker's folders, /var/log, /run and /tmp.
   */
  privateFolders?: readonly string[];
  /** Runs at each boot, before the engine starts. */
  onBoot?: (host: LabHost) => Promise<void>;
}

export const defaultDockerdFlags = ['--bridge=none', '--iptables=false'];

/** A running lab. */
export interface Lab {
  /**
   * The network namespace of the lab's bridge. A server that runs in it and all hosts can reach each other.
   */
  readonly netns: string;
  /** The address of that namespace in the lab's network. */
  readonly address: string;
  /**
   * Opens a listening socket at `address` in the lab's network, held by this process, so that
   * `http.createServer().listen(socket)` serves the hosts' agents. The default port 0 selects a free one.
   */
  listen(port?: number): Promise<Server>;
  /**
   * Forwards a port of 127.0.0.1 to `address:port` in the lab's network, to reach a server that was started
   * in `netns`.
   */
  forward(port: number): Promise<ForwardedPort>;
  /** Adds a host and resolves when its engine responds. Hosts can be added concurrently. */
  addHost(hostOptions?: AddHostOptions): Promise<LabHost>;
  /** Adds a TAP device for a virtual machine that runs in `netns`. The engine root provides `ip`. */
  addTapDevice(name: string, root: string): Promise<void>;
  /** Removes every process, namespace, mount, control group and folder of the lab. */
  down(): Promise<void>;
}

/**
 * Returns the folder of engine roots and labs: SKEP_LAB_DIR, or `.lab` in the checkout. Several checkouts can
 * share it.
 */
export function getLabFolder(): string {
  return resolve(process.env.SKEP_LAB_DIR || join(import.meta.dirname, '../../.lab'));
}

/**
 * Returns a prefix that no other running process uses: `tag` (1 or 2 letters, unique per lab of this process)
 * followed by the process id encoded in letters. Tests need this because they run concurrently and in several
 * checkouts.
 */
export function createProcessPrefix(tag: string): string {
  const toLetter = (digit: string) => String.fromCharCode(97 + Number.parseInt(digit, 26));
  return tag + [...process.pid.toString(26)].map(toLetter).join('');
}

/**
 * Creates a lab. The machine is not changed until the first host is added, which also removes the leftovers
 * of a dead process with the same prefix.
 * @throws Error if the prefix is not valid in the name of a network namespace.
 */
export function createLab(options: LabOptions): Lab {
  const { dir, prefix, hostnamePrefix = prefix, subnet, onProgress, keep = false } = options;
  if (!/^[a-z](?:[a-z0-9]{0,6}[a-z])?$/.test(prefix)) {
    throw new Error(`Lab prefix "${prefix}" must be 1 to 8 characters a-z0-9, not ending in a digit`);
  }
  const switchName = `${prefix}sw`;
  const address = `${subnet}.254`;
  const getHostFolder = (index: number): string => join(dir, 'labs', prefix, String(index));
  const usedIndexes = new Set<number>();
  const pendingHosts = new Set<Promise<unknown>>();
  let opening: Promise<StorageDriver> | null = null;
  let isClaimed = false;

  /**
   * Claims the lab and creates its network.
   * @returns the storage driver that its disk supports.
   */
  async function open(root: string): Promise<StorageDriver> {
    await claimPrefix(prefix, dir, keep);
    isClaimed = true;
    const folder = join(dir, 'labs', prefix);
    await mkdir(folder, { recursive: true });
    await raiseWatcherLimit(onProgress);
    // Create the marker first, so that `removeLab` still finds the switch after a crash between the two
    // steps.
    const markerPath = join(claimsFolder, prefix, 'switch');
    await mkdir(markerPath);
    try {
      await addSwitch({ netnsName: switchName, root }, address);
    } catch (error) {
      await rmdir(markerPath);
      throw error;
    }
    return detectStorageDriver(folder);
  }

  function allocateIndex(requestedIndex?: number): number {
    let index = requestedIndex ?? 1;
    while (requestedIndex === undefined && usedIndexes.has(index)) index += 1;
    if (usedIndexes.has(index) || index < 1 || index > 253)
      throw new Error(`Host index ${index} is taken or not 1 to 253`);
    usedIndexes.add(index);
    return index;
  }

  async function addHost(hostOptions: AddHostOptions = {}): Promise<LabHost> {
    const { dockerdFlags = defaultDockerdFlags, privateFolders = [] } = hostOptions;
    const index = allocateIndex(hostOptions.index);
    const root = await prepareEngine({ dir, version: hostOptions.version ?? '20.10', onProgress });
    const version = getRootVersion(root);
    opening ??= open(root);
    const driver = await opening;
    const hostAddress = `${subnet}.${index}`;
    const engine: LabHost = createLabHost({
      index,
      version,
      root,
      hostname: hostOptions.hostname ?? `${hostnamePrefix}${index}`,
      address: hostAddress,
      folder: getHostFolder(index),
      getHostFolder,
      socketFolder: join(claimsFolder, prefix, String(index)),
      netnsName: `${prefix}${index}`,
      lab: { netnsName: switchName, root },
      dockerdFlags: [
        ...getImageStoreFlags(version, driver),
        // The lab has its own control group, so that leftovers can be found after a crash.
        `--cgroup-parent=/skep-${prefix}/${index}`,
        `--swarm-default-advertise-addr=${hostAddress}`,
        ...dockerdFlags,
      ],
      privateFolders,
      onBoot: async () => hostOptions.onBoot?.(engine),
      getImageArchive: () => ensureBusyboxArchive(dir, root),
    });
    const removeHost = engine.down;
    engine.down = async () => {
      await removeHost();
      usedIndexes.delete(index);
    };
    try {
      await engine.start();
    } catch (error) {
      await engine.down();
      throw error;
    }
    return engine;
  }

  return {
    netns: getNetnsPath(switchName),
    address,
    listen: (port = 0) => listenInNetns(getNetnsPath(switchName), address, port),
    forward: (port) => forwardIntoNetns(getNetnsPath(switchName), address, port),
    addHost(hostOptions) {
      const added = addHost(hostOptions);
      pendingHosts.add(added);
      const forget = () => pendingHosts.delete(added);
      added.then(forget, forget);
      return added;
    },
    async addTapDevice(name, root) {
      opening ??= open(root);
      await opening;
      await addTapDevice({ netnsName: switchName, root }, name);
    },
    async down() {
      await Promise.allSettled(pendingHosts);
      // If the claim failed, the prefix may belong to another lab.
      if (isClaimed) await removeLab(prefix, dir);
      isClaimed = false;
      opening = null;
      usedIndexes.clear();
    },
  };
}
