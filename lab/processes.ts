// Runs Skep's processes as in production: the built server, and the built agent in the network of its host.
import { type ChildProcess, spawn } from 'node:child_process';
import { randomInt } from 'node:crypto';
import { once } from 'node:events';
import { closeSync, mkdirSync, openSync, readFileSync, writeSync } from 'node:fs';
import { createServer, type ListenOptions, type Server } from 'node:net';
import { dirname, join } from 'node:path';
import { createInterface } from 'node:readline';
import { fileURLToPath } from 'node:url';
import { installNode } from '../scripts/install-node.mjs';
import type { LabHost } from './host.ts';
import { prepareDatabaseEnv } from './test-database.ts';

/** Returns a file of this checkout's build, or of the one in SKEP_TEST_DIST, which `npm run bench -- --baseline` sets. */
export const getDistPath = (name: string): string =>
  join(process.env.SKEP_TEST_DIST ?? fileURLToPath(new URL('../dist', import.meta.url)), name);

/** Additional Node flags for the server, such as those of the profiler. */
export const getServerNodeFlags = (): string[] => process.env.SKEP_TEST_SERVER_FLAGS?.split(' ') ?? [];

/** Spawns a child process and appends every line of its output to a log file. */
export const spawnWithLog = (
  command: string,
  args: readonly string[],
  env: NodeJS.ProcessEnv,
  logPath: string,
  onLine?: (line: string) => void,
): ChildProcess => {
  mkdirSync(dirname(logPath), { recursive: true });
  // Lines are written synchronously, because a test that has received a line through `onLine` expects to find
  // it in the file.
  const log = openSync(logPath, 'a');
  const child = spawn(command, args, { stdio: ['ignore', 'pipe', 'pipe'], env: { ...process.env, ...env } });
  for (const stream of [child.stdout, child.stderr]) {
    if (!stream) continue;
    createInterface({ input: stream }).on('line', (line) => {
      writeSync(log, `${line}\n`);
      onLine?.(line);
    });
  }
  child.once('close', () => closeSync(log));
  return child;
};

const waitForExit = (child: ChildProcess): Promise<ExitStatus> =>
  child.exitCode !== null || child.signalCode !== null
    ? Promise.resolve({ code: child.exitCode, signal: child.signalCode })
    : new Promise((resolve) => child.once('exit', (code, signal) => resolve({ code, signal })));

const killAndWait = async (child: ChildProcess, signal: NodeJS.Signals): Promise<void> => {
  child.kill(signal);
  await waitForExit(child);
};

export type ExitStatus = { code: number | null; signal: NodeJS.Signals | null };

export type ServerProcess = {
  url: string;
  socketUrl: string;
  /**
   * The URL that agents connect to. It is the server's Unix socket, which is reachable from every network
   * namespace.
   */
  agentUrl: string;
  adminKey: string;
  logPath: string;
  pid(): number;
  /** Settles when the current process exits, for whatever reason. */
  whenEnded(): Promise<ExitStatus>;
  kill9(): Promise<void>;
  stop(): Promise<void>;
  start(): Promise<void>;
};

const listen = async (options: ListenOptions): Promise<Server> => {
  const server = createServer();
  await once(server.listen(options), 'listening');
  return server;
};

/**
 * Returns a free port. On Linux, it is reserved against other callers on this machine until this process exits,
 * because a restarted server needs the same port. Outgoing connections get ports from 32,768 up, so they cannot
 * take it either.
 */
export const reservePort = async (): Promise<number> => {
  // The range starts above 10,080, the highest port that fetch blocks
  // (https://fetch.spec.whatwg.org/#port-blocking).
  const port = randomInt(10_081, 32_768);
  try {
    const probe = await listen({ host: '127.0.0.1', port });
    probe.close();
    // The reservation is an abstract socket, which has no file and which the kernel frees when the process
    // exits. Only Linux has them.
    if (process.platform === 'linux') (await listen({ path: `\0skep-port-${port}` })).unref();
    return port;
  } catch (error) {
    if (error instanceof Error && 'code' in error && error.code === 'EADDRINUSE') return reservePort();
    throw error;
  }
};

/**
 * @param dir the folder for data, log and socket. It must be short, because a socket path is limited to 107
 * bytes, and to 103 on macOS.
 * @param entry the server bundle. Defaults to the build of this checkout.
 */
export const startServer = async ({
  dir,
  port,
  env = {},
  entry = getDistPath('server.cjs'),
}: {
  dir: string;
  port?: number;
  env?: NodeJS.ProcessEnv;
  entry?: string;
}): Promise<ServerProcess> => {
  const serverPort = port ?? (await reservePort());
  const socket = join(dir, 'server.sock');
  const logPath = join(dir, 'server.log');
  const database = await prepareDatabaseEnv(dir);
  let adminKey = '';
  let child: ChildProcess | null = null;
  const start = async (): Promise<void> => {
    const settings = {
      SKEP_DATA_DIR: join(dir, 'data'),
      SKEP_PORT: String(serverPort),
      SKEP_SOCKET: socket,
      ...database,
      ...env,
    };
    const tail: string[] = [];
    await new Promise<void>((resolve, reject) => {
      const started = spawnWithLog(
        process.execPath,
        [...getServerNodeFlags(), entry],
        settings,
        logPath,
        (line) => {
          tail.push(line);
          if (tail.length > 5) tail.shift();
          adminKey = /skep_key_\w{8}_[\w-]{43}/.exec(line)?.[0] ?? adminKey;
          // The first start prints the key before this line.
          if (line.includes('"msg":"listening"')) resolve();
        },
      );
      child = started;
      started.once('exit', () => reject(new Error(`the server ended: ${tail.join('\n')}`)));
    });
  };
  await start();
  const getChild = (): ChildProcess => {
    if (!child) throw new Error('the server was not started');
    return child;
  };
  return {
    url: `http://127.0.0.1:${serverPort}/graphql`,
    socketUrl: `ws://127.0.0.1:${serverPort}/graphql`,
    agentUrl: `ws+unix:${socket}:/agent`,
    adminKey,
    logPath,
    pid: () => getChild().pid ?? 0,
    whenEnded: () => waitForExit(getChild()),
    kill9: () => killAndWait(getChild(), 'SIGKILL'),
    stop: () => killAndWait(getChild(), 'SIGTERM'),
    start,
  };
};

export type AgentProcess = {
  stateDir: string;
  logPath: string;
  pid(): number;
  /** Settles when the current process exits, for whatever reason. */
  whenEnded(): Promise<ExitStatus>;
  kill9(): Promise<void>;
  stop(): Promise<void>;
  start(): Promise<void>;
  /** Stops the agent as quickly as possible, for the teardown of a test. */
  end(): Promise<void>;
};

/** What an agent needs of its host. */
export type AgentHost = Pick<LabHost, 'hostname' | 'address' | 'socketPath' | 'netns' | 'files'>;

type AgentOptions = {
  dir: string;
  host: AgentHost;
  server: string;
  /** The one-time enrolment secret, which is needed only on the first start. */
  enrolment?: string;
  env?: NodeJS.ProcessEnv;
};

/** Returns the environment variables for the agent of a lab host. */
export const createAgentEnv = ({
  dir,
  host,
  server,
  enrolment,
  env = {},
}: AgentOptions): NodeJS.ProcessEnv => ({
  SKEP_AGENT_SERVER: server,
  SKEP_AGENT_STATE: getAgentPaths(dir, host).stateDir,
  SKEP_AGENT_DOCKER_SOCKET: host.socketPath,
  SKEP_AGENT_ALLOW: 'default,services',
  ...(enrolment === undefined ? {} : { SKEP_AGENT_ENROLMENT: enrolment }),
  // A simulated host has no network interfaces that the agent could inspect.
  ...(host.netns === undefined ? { SKEP_AGENT_ADDRESSES: host.address, SKEP_AGENT_INTERFACES: 'none' } : {}),
  ...(host.files && { SKEP_AGENT_HOST_ROOT: host.files() }),
  ...env,
});

export const getAgentPaths = (dir: string, host: AgentHost): { stateDir: string; logPath: string } => ({
  stateDir: join(dir, `agent-${host.hostname}`),
  logPath: join(dir, `agent-${host.hostname}.log`),
});

/** SKEP_TEST_AGENT_NODE selects another version of Node for the agents, such as `20.19.0`. */
const getAgentNode = (): string =>
  process.env.SKEP_TEST_AGENT_NODE ? installNode(process.env.SKEP_TEST_AGENT_NODE) : process.execPath;

/** @param entry the agent bundle. Defaults to the build of this checkout. */
export const startAgent = async ({
  entry = getDistPath('agent.cjs'),
  ...options
}: AgentOptions & { entry?: string }): Promise<AgentProcess> => {
  // The copy keeps the hostname, and so the state folder, when the machine is renamed.
  const host = { ...options.host };
  const { dir } = options;
  const { stateDir, logPath } = getAgentPaths(dir, host);
  let child: ChildProcess | null = null;
  const start = async (): Promise<void> => {
    const nodeCommand = [getAgentNode(), entry];
    const [command = '', ...args] =
      host.netns === undefined ? nodeCommand : ['nsenter', `--net=${host.netns}`, ...nodeCommand];
    child = spawnWithLog(command, args, createAgentEnv({ ...options, host }), logPath);
  };
  await start();
  const getChild = (): ChildProcess => {
    if (!child) throw new Error('the agent was not started');
    return child;
  };
  return {
    stateDir,
    logPath,
    pid: () => getChild().pid ?? 0,
    whenEnded: () => waitForExit(getChild()),
    kill9: () => killAndWait(getChild(), 'SIGKILL'),
    stop: () => killAndWait(getChild(), 'SIGTERM'),
    start,
    end: () => killAndWait(getChild(), 'SIGKILL'),
  };
};

/** Reads a log file, for tests that check that it does not contain something. */
export const readLog = (path: string): string => readFileSync(path, 'utf8');
