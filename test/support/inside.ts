// The built server and agent inside the test's own process: what a process start costs (a second) is paid once a worker.
import { openSync, writeSync } from 'node:fs';
import { createRequire } from 'node:module';
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';
import type * as InsideAgent from '../../lab/inside/agent.ts';
import type * as InsideServer from '../../lab/inside/server.ts';
import {
  type AgentProcess,
  createAgentEnv,
  getAgentPaths,
  reservePort,
  type ServerProcess,
  type startAgent,
} from '../../lab/processes.ts';
import { prepareDatabaseEnv } from '../../lab/test-database.ts';
import type { SlowReaderLimits } from '../../server/api/live/slow-readers.ts';
import type { App } from '../../server/app.ts';
import { createClockFromSpec } from '../../shared/clock.ts';
import { createFreezableClock, type WithFrozenClock } from './frozen-clock.ts';

const require = createRequire(import.meta.url);
const dist = fileURLToPath(new URL('../../dist/', import.meta.url));
const builtServer = (): typeof InsideServer => require(join(dist, 'inside-server.cjs'));
const builtAgent = (): typeof InsideAgent => require(join(dist, 'inside-agent.cjs'));

/** What only a process has. */
const needsProcess = (): never => {
  throw new Error('this runs inside the test; start the system with `processes`');
};
const onlyAsProcess = { pid: needsProcess, whenEnded: needsProcess, kill9: needsProcess };

/** Writes synchronously, so that a test finds a line as soon as it was logged. Stays open for lines logged after a stop. */
const openLog = (path: string): ((line: string) => void) => {
  const file = openSync(path, 'a');
  return (line) => void writeSync(file, line);
};

export type ServerInside = ServerProcess & { app(): App; withFrozenClock: WithFrozenClock };

/** As `startServer` of lab/processes.ts, without a process. */
export const startServerInside = async ({
  dir,
  port,
  env = {},
  slowReaderLimits,
  hasRealTimeouts = false,
  web = join(dist, 'web'),
}: {
  dir: string;
  port?: number;
  env?: NodeJS.ProcessEnv;
  slowReaderLimits?: SlowReaderLimits;
  /** On a fast clock, waits for work keep their full length in real time instead of ten seconds. */
  hasRealTimeouts?: boolean;
  /** Folder of the console; null: none. */
  web?: string | null;
}): Promise<ServerInside> => {
  const { createApp, createLog, readConfig } = builtServer();
  const bound = port ?? (await reservePort());
  const database = await prepareDatabaseEnv(dir);
  const socket = join(dir, 'server.sock');
  const logPath = join(dir, 'server.log');
  const writeLog = openLog(logPath);
  let adminKey = '';
  let app: App | null = null;
  let freezable: ReturnType<typeof createFreezableClock> | null = null;
  const running = (): App => app ?? needsStart();
  const start = async (): Promise<void> => {
    const config = readConfig({
      SKEP_DATA_DIR: join(dir, 'data'),
      SKEP_PORT: String(bound),
      SKEP_SOCKET: socket,
      SKEP_MUTATIONS_PER_MINUTE: '1000000',
      SKEP_REVEALS_PER_HOUR: '1000000',
      ...database,
      ...env,
    });
    const log = createLog({ level: config.logLevel, destination: { write: writeLog } });
    const clock = createClockFromSpec(config.clockSpeed, log);
    freezable = createFreezableClock(
      hasRealTimeouts ? { ...clock, patienceMs: (ms) => clock.patienceMs(ms, ms) } : clock,
    );
    app = await createApp({
      config,
      clock: freezable.clock,
      migrations: join(dist, 'migrations'),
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
    ...onlyAsProcess,
    app: running,
    withFrozenClock: (action) => (freezable ?? needsStart()).withFrozenClock(action),
    url: `http://127.0.0.1:${bound}/graphql`,
    socketUrl: `ws://127.0.0.1:${bound}/graphql`,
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

const needsStart = (): never => {
  throw new Error('the server is stopped');
};

/** As `startAgent` of lab/processes.ts, for simulated hosts: a real one has a network of its own. */
export const startAgentInside = async (options: Parameters<typeof startAgent>[0]): Promise<AgentProcess> => {
  const { createLog, readConfig, startAgent: begin, version } = builtAgent();
  const files = getAgentPaths(options.dir, options.host);
  const writeLog = openLog(files.logPath);
  let agent: InsideAgentRun | null = null;
  const start = async (): Promise<void> => {
    const config = readConfig({
      args: [],
      environment: createAgentEnv(options),
    });
    const log = createLog({ level: config.logLevel, write: writeLog });
    agent = await begin({ config, version, log });
  };
  await start();
  const stop = async (graceMs: number): Promise<void> => {
    const stopping = agent;
    agent = null;
    await stopping?.stop(graceMs);
  };
  return { ...onlyAsProcess, ...files, stop: () => stop(5_000), start, end: () => stop(0) };
};

type InsideAgentRun = Awaited<ReturnType<typeof InsideAgent.startAgent>>;
