// A lab host with a real Docker Engine in a sandbox, and the failures that can be injected into it.
import { readFile, rm } from 'node:fs/promises';
import { join } from 'node:path';
import { setTimeout as delay } from 'node:timers/promises';
import { importBusybox } from './busybox-image.ts';
import { callEngine } from './engine-http.ts';
import { createHostFolders, type HostLayout } from './host-folders.ts';
import { attachHost, detachHost, type LabSwitch, setLinkState } from './lab-network.ts';
import { addNetns, deleteNetns, getNetnsPath } from './net-namespaces.ts';
import type { ExactVersion } from './packages.ts';
import { runCommand } from './run-command.ts';
import { bootSandbox, getNsenterArgs } from './sandbox.ts';

/** A real Docker Engine on its own sandboxed machine. Each method resolves when it has taken effect. */
export interface LabHost {
  readonly index: number;
  readonly hostname: string;
  /** The host's only address, in the lab's /24. */
  readonly address: string;
  /** The socket of the Engine API, available to every local process that has permission to read it. */
  readonly socketPath: string;
  /** The host's network namespace, for `nsenter --net=<netns>`. */
  readonly netns: string;
  /** The version with which the host was created. */
  readonly version: ExactVersion;
  /** The path of the engine's log. */
  readonly logPath: string;
  /** Returns the local path of the host's file system, which is valid until the host is powered off. */
  files(): string;
  /** Kills the engine with SIGKILL. Its containerd and its containers keep running, as on a real host. */
  kill9(): Promise<void>;
  /**
   * Starts the engine, after booting the host if it is off, and resolves when the engine responds. Does
   * nothing if it is already running.
   */
  start(): Promise<void>;
  /** Stops the engine with SIGTERM and waits for it to exit. */
  stop(): Promise<void>;
  /** Freezes the engine (SIGSTOP), so that its socket accepts connections but never responds. */
  pause(): Promise<void>;
  resume(): Promise<void>;
  /**
   * Simulates a power failure: every process in the host's network namespace is killed at once, including an
   * agent. The disk is preserved.
   */
  powerOff(): Promise<void>;
  /** Powers the host off. Its next start runs the engine of this root (see `prepareEngine`) on the same disk. */
  replaceEngine(root: string): Promise<void>;
  /** Disconnects the host from the network. The local socket still works. */
  cut(): Promise<void>;
  heal(): Promise<void>;
  /** Destroys the machine and starts a blank one with the same hostname and address. */
  replace(): Promise<void>;
  /** Restarts the engine with the swarm state of another host of the lab, so that both run the same node. */
  cloneFrom(original: Pick<LabHost, 'index'>): Promise<void>;
  /** Changes the hostname without a restart. */
  rename(hostname: string): Promise<void>;
  /** Runs a program inside the sandbox and returns its standard output. Rejects if the program fails. */
  exec(command: readonly string[]): Promise<string>;
  /** Returns the arguments with which nsenter runs a program on the host, until the host is powered off. */
  nsenterArgs(): string[];
  /**
   * Waits until the engine responds. Rejects with the tail of its log if the engine has exited, or after
   * `timeoutMs` (default 60,000).
   */
  ready(timeoutMs?: number): Promise<void>;
  /** Imports the image bb:1 (static busybox) into the engine. */
  importImage(): Promise<void>;
  /** Removes the host and its data. */
  down(): Promise<void>;
}

/** The configuration of a host, provided by `createLab`. */
export interface LabHostOptions extends HostLayout {
  index: number;
  version: ExactVersion;
  /** The engine root, see `prepareEngine`. */
  root: string;
  netnsName: string;
  lab: LabSwitch;
  /** Flags for dockerd, in addition to those that set its paths inside the sandbox. */
  dockerdFlags: readonly string[];
  privateFolders: readonly string[];
  onBoot: () => Promise<void>;
  /** Returns the `folder` of another host of the lab. */
  getHostFolder: (index: number) => string;
  /** Returns the path of the bb:1 archive. */
  getImageArchive: () => Promise<string>;
}

const sandboxFlags = [
  '--data-root=/var/lib/docker',
  '--exec-root=/run/docker',
  '--pidfile=/run/docker.pid',
  '--host=unix:///run/skep/docker.sock',
  '--exec-opt=native.cgroupdriver=cgroupfs',
];

// A shell inside the sandbox starts the engine. An orphaned child of an outside process would be reparented
// to the machine's own pid 1, and if that does not reap it, the zombie prevents the pid namespace from ever
// ending.
const startEngineScript = `
pid=$(cat /run/docker.pid 2> /dev/null || true)
[ "$(cat "/proc/$pid/comm" 2> /dev/null)" != dockerd ] || exit 0
rm -f /run/docker.pid /run/skep/ended /run/skep/docker.sock
PATH=/run/bin:$PATH setsid sh -c 'dockerd "$@" < /dev/null >> /var/log/dockerd.log 2>&1; echo $? > /run/skep/ended' dockerd "$@" > /dev/null 2>&1 &
`;

// A frozen engine handles SIGTERM only after SIGCONT. The pid file must be removed, because its pid may be
// reused. The script also waits for the wrapper shell to write the exit code, which on a busy machine could
// otherwise happen after a new engine has started.
const stopEngineScript = `
pid=$(cat /run/docker.pid) || exit 0
kill -s "$1" "$pid"; kill -s CONT "$pid" 2> /dev/null
while [ -d "/proc/$pid" ] || ! [ -s /run/skep/ended ]; do sleep 0.05; done
rm -f /run/docker.pid
`;

/** SIGSTOP has taken effect only when every thread has stopped. Until then, a thread may still respond. */
const signalEngineScript = `pid=$(cat /run/docker.pid)
kill -s "$1" "$pid"
if [ "$1" = STOP ]; then
  while grep -L 'State:.T' /proc/$pid/task/*/status 2> /dev/null | grep -q .; do sleep 0.01; done
fi`;

/** Creates a host that is powered off. `start()` boots it. */
export function createLabHost(options: LabHostOptions): LabHost {
  const { index, address, version, folder, socketFolder, netnsName, lab } = options;
  const socketPath = join(socketFolder, 'docker.sock');
  const logPath = join(folder, 'log/dockerd.log');
  let bootedPid: number | null = null;
  let hasNetns = false;
  let { root, hostname } = options;

  async function boot(): Promise<number> {
    await createHostFolders({ ...options, hostname });
    await addNetns(netnsName);
    hasNetns = true;
    await attachHost(lab, { index, netnsName, address });
    return bootSandbox({ ...options, root, hostname });
  }

  function nsenterArgs(): string[] {
    if (bootedPid === null) throw new Error(`Host ${hostname} is off: start() it first`);
    return getNsenterArgs(bootedPid);
  }

  async function exec(command: readonly string[]): Promise<string> {
    return runCommand('nsenter', [...nsenterArgs(), ...command]);
  }

  const signalEngine = async (name: 'STOP' | 'CONT') => {
    await exec(['sh', '-c', signalEngineScript, 'signal-engine', name]);
  };
  const stopEngine = async (name: 'TERM' | 'KILL') => {
    await exec(['sh', '-c', stopEngineScript, 'end-engine', name]);
  };

  async function ready(timeoutMs = 60_000): Promise<void> {
    const deadline = Date.now() + timeoutMs;
    for (;;) {
      const response = await callEngine(socketPath, { path: '/_ping', timeoutMs: 2_000 }).catch(() => null);
      if (response?.status === 200) return;
      const exitCode = await readFile(join(socketFolder, 'ended'), 'utf8').catch(() => null);
      if (exitCode !== null || Date.now() > deadline) {
        const problem =
          exitCode === null
            ? `does not answer after ${timeoutMs} ms`
            : `has ended with code ${exitCode.trim()}`;
        throw new Error(
          `The engine of ${hostname} ${problem}; the end of its log:\n${await readLogTail(logPath)}`,
        );
      }
      await delay(50);
    }
  }

  async function powerOff(): Promise<void> {
    bootedPid = null;
    // If `addNetns` failed, an existing namespace with this name belongs to another owner and must not be
    // deleted.
    if (hasNetns) await deleteNetns(netnsName);
    hasNetns = false;
  }

  async function start(): Promise<void> {
    if (bootedPid === null) {
      bootedPid = await boot();
      await options.onBoot();
    }
    await exec(['sh', '-c', startEngineScript, 'start-engine', ...sandboxFlags, ...options.dockerdFlags]);
    await ready();
  }

  const removeDisk = (): Promise<void> => rm(folder, { recursive: true, force: true, maxRetries: 5 });

  return {
    index,
    get hostname() {
      return hostname;
    },
    address,
    socketPath,
    netns: getNetnsPath(netnsName),
    version,
    logPath,
    files: () => `/proc/${bootedPid}/root`,
    exec,
    nsenterArgs,
    ready,
    powerOff,
    async replaceEngine(nextRoot) {
      await powerOff();
      root = nextRoot;
    },
    kill9: () => stopEngine('KILL'),
    start,
    async replace() {
      await powerOff();
      await removeDisk();
      await start();
    },
    async cloneFrom(original) {
      if (original.index === index) throw new Error(`Host ${hostname} cannot be a copy of itself`);
      if (bootedPid !== null) await stopEngine('TERM');
      const swarmState = join(folder, 'data/swarm');
      await rm(swarmState, { recursive: true, force: true });
      await runCommand('cp', ['-a', join(options.getHostFolder(original.index), 'data/swarm'), swarmState]);
      await start();
    },
    async rename(name) {
      hostname = name;
      await createHostFolders({ ...options, hostname });
      if (bootedPid !== null)
        await exec(['sh', '-c', 'echo "$1" > /proc/sys/kernel/hostname', 'rename', name]);
    },
    stop: () => stopEngine('TERM'),
    pause: () => signalEngine('STOP'),
    resume: () => signalEngine('CONT'),
    cut: () => setLinkState(lab, index, 'down'),
    heal: () => setLinkState(lab, index, 'up'),
    importImage: async () => importBusybox(socketPath, await options.getImageArchive()),
    async down() {
      await powerOff();
      await detachHost(lab, index);
      await removeDisk();
      await rm(socketFolder, { recursive: true, force: true });
    },
  };
}

async function readLogTail(path: string): Promise<string> {
  const text = await readFile(path, 'utf8').catch(() => '(no log)');
  return text.trimEnd().split('\n').slice(-5).join('\n');
}
