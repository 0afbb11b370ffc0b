// Runs the built server and agent inside the test process, so that the startup cost (a second) is paid once
// per worker.
import { openSync, writeSync } from 'node:fs';
import { createRequire } from 'node:module';
import { join } from 'node:path';
import type { HostNetwork } from '../../agent/observe/host-network.ts';
import type * as InsideAgent from '../../lab/inside/agent.ts';
import type * as InsideServer from '../../lab/inside/server.ts';
import {
  type AgentProcess,
  createAgentEnv,
  getAgentPaths,
  getDistPath,
  reservePort,
  type ServerProcess,
  type startAgent,
} from '../../lab/processes.ts';
import { prepareDatabaseEnv } from '../../lab/test-database.ts';
import type { SlowReaderLimits } from '../../server/api/live/slow-readers.ts';
import type { App } from '../../server/app.ts';
import type { Clock } from '../../shared/clock.ts';
import { createClockFromSpec } from '../../shared/fast-clock.ts';
import { createFreezableClock, type WithFrozenClock } from './frozen-clock.ts';

const require = createRequire(import.meta.url);
const loadServer = (): typeof InsideServer => require(getDistPath('inside-server.cjs'));
const loadAgent = (): typeof InsideAgent => require(getDistPath('inside-agent.cjs'));

/** Stands in for the methods that only a separate process supports. */
const throwNeedsProcess = (): never => {
  throw new Error('this runs inside the test; start the system with `processes`');
};
const processOnlyMethods = { pid: throwNeedsProcess, whenEnded: throwNeedsProcess, kill9: throwNeedsProcess };

/** Writes synchronously, so that a test finds a line as soon as it was logged. Stays open for lines logged after a stop. */
const openLog = (path: string): ((line: string) => void) => {
  const file = openSync(path, 'a');
  return (line) => void writeSync(file, line);
};

export type InProcessServer = ServerProcess & { app(): App; withFrozenClock: WithFrozenClock };

/** The in-process equivalent of `startServer` in lab/processes.ts. */
export const startInProcessServer = async ({
  dir,
  port,
  env = {},
  slowReaderLimits,
  hasRealTimeouts = false,
  clock: ownClock,
  web = getDistPath('web'),
}: {
  dir: string;
  port?: number;
  env?: NodeJS.ProcessEnv;
  slowReaderLimits?: SlowReaderLimits;
  /** On a fast clock, waits for work keep their full length in real time instead of ten seconds. */
  hasRealTimeouts?: boolean;
  /** Replaces the clock of the settings. */
  clock?: Clock;
  /** The directory of the console, or null to serve none. */
  web?: string | null;
}): Promise<InProcessServer> => {
  const { createApp, createLog, readConfig } = loadServer();
  const boundPort = port ?? (await reservePort());
  const database = await prepareDatabaseEnv(dir);
  const socket = join(dir, 'server.sock');
  const logPath = join(dir, 'server.log');
  const writeLog = openLog(logPath);
  let adminKey = '';
  let app: App | null = null;
  let freezable: ReturnType<typeof createFreezableClock> | null = null;
  const getApp = (): App => app ?? throwStopped();
  const start = async (): Promise<void> => {
    const config = readConfig({
      SKEP_DATA_DIR: join(dir, 'data'),
      SKEP_PORT: String(boundPort),
      SKEP_SOCKET: socket,
      SKEP_MUTATIONS_PER_MINUTE: '1000000',
      SKEP_REVEALS_PER_HOUR: '1000000',
      SKEP_CHECK_WRITES: 'true',
      ...database,
      ...env,
    });
    const log = createLog({ level: config.logLevel, destination: { write: writeLog } });
    const clock = ownClock ?? createClockFromSpec(config.clockSpeed, log);
    freezable = createFreezableClock(
      hasRealTimeouts ? { ...clock, workTimeoutMs: (ms) => clock.workTimeoutMs(ms, ms) } : clock,
    );
    app = await createApp({
      config,
      clock: freezable.clock,
      migrations: getDistPath('migrations'),
      program: getDistPath('server.cjs'),
      web,
      showFirstStart: ({ key }) => {
        adminKey = key;
      },
      ...(slowReaderLimits && { slowReaderLimits }),
      log,
    });
  };
  await start();
  return {
    ...processOnlyMethods,
    app: getApp,
    withFrozenClock: (action) => (freezable ?? throwStopped()).withFrozenClock(action),
    url: `http://127.0.0.1:${boundPort}/graphql`,
    socketUrl: `ws://127.0.0.1:${boundPort}/graphql`,
    agentUrl: `ws+unix:${socket}:/agent`,
    adminKey,
    logPath,
    stop: async () => {
      const closing = app;
      app = null;
      await closing?.close();
    },
    start,
  };
};

const throwStopped = (): never => {
  throw new Error('the server is stopped');
};

/**
 * The in-process equivalent of `startAgent` in lab/processes.ts. It works only for simulated hosts, because a
 * real one has its own network.
 */
export const startInProcessAgent = async ({
  clock,
  network,
  ...options
}: Parameters<typeof startAgent>[0] & { clock?: Clock; network?: HostNetwork }): Promise<AgentProcess> => {
  const { createLog, readConfig, startAgent: startBuiltAgent, version } = loadAgent();
  // The copy keeps the hostname, and so the state folder, when the machine is renamed.
  const host = { ...options.host };
  const files = getAgentPaths(options.dir, host);
  const writeLog = openLog(files.logPath);
  let agent: RunningAgent | null = null;
  const start = async (): Promise<void> => {
    const config = readConfig({
      args: [],
      environment: createAgentEnv({ ...options, host }),
    });
    const log = createLog({ level: config.logLevel, write: writeLog });
    agent = await startBuiltAgent({
      config,
      version,
      log,
      ...(clock && { clock }),
      ...(network && { network }),
    });
  };
  await start();
  const stop = async (graceMs: number): Promise<void> => {
    const stopping = agent;
    agent = null;
    await stopping?.stop(graceMs);
  };
  return { ...processOnlyMethods, ...files, stop: () => stop(5_000), start, end: () => stop(0) };
};

type RunningAgent = Awaited<ReturnType<typeof InsideAgent.startAgent>>;
