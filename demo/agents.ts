// Starts the agents of the demo: a process in the namespace of a real machine, or an agent inside the demo's own
// process for a simulated machine, whose network and disk exist only there.
import { appendFileSync } from 'node:fs';
import { setTimeout as delay } from 'node:timers/promises';
import type { Agent } from '../agent/agent.ts';
import type { LabHost } from '../lab/host.ts';
import type { Lifetime } from '../lab/lifetime.ts';
import { createAgentEnv, getAgentPaths, startAgent } from '../lab/processes.ts';
import { createSimulatedStatfs, createSimulatedUsage } from '../lab/simulated/usage.ts';
import type { SimulatedWorld } from '../lab/simulated/world.ts';
import { exitWithParentEnv, stopProcess } from './child-process.ts';

/** Both methods are safe to call twice. */
export type DemoAgent = { logPath: string; start(): Promise<void>; stop(): Promise<void> };

export type StartDemoAgent = (options: {
  dir: string;
  host: LabHost;
  server: string;
  enrolment: string;
}) => Promise<DemoAgent>;

const allowEnv = { SKEP_AGENT_ALLOW: 'default,services,volumes,logs,exec' };
const usageIntervalMs = 1_000;

/** An agent that exits unexpectedly is restarted, as systemd or Docker would in production. */
export const createProcessAgentStarter =
  (lifetime: Lifetime): StartDemoAgent =>
  async (options) => {
    const agent = await startAgent({ ...options, env: { ...exitWithParentEnv, ...allowEnv } });
    let currentRun: AbortController | null = null;
    const restartOnExit = async (): Promise<void> => {
      currentRun = new AbortController();
      const { signal } = currentRun;
      for (;;) {
        await agent.whenEnded();
        await delay(1_000, undefined, { ref: false });
        if (signal.aborted || lifetime.isEnding()) return;
        await agent.start();
      }
    };
    void restartOnExit();
    return {
      logPath: agent.logPath,
      start: async () => {
        if (currentRun) return;
        await agent.start();
        void restartOnExit();
      },
      stop: async () => {
        currentRun?.abort();
        currentRun = null;
        await stopProcess(agent);
      },
    };
  };

/** @param tempDir the folder for the hosts' simulated /proc and cgroups. */
export const createSimulatedAgentStarter = (world: SimulatedWorld, tempDir: string): StartDemoAgent => {
  const overlay = world.simulateOverlay();
  const ports = world.simulatePorts();
  return async (options) => {
    const {
      createLog,
      readConfig,
      startAgent: startInProcess,
      version,
    } = await import('../lab/inside/agent.ts');
    const { address, index, hostname } = options.host;
    const engine = world.engines().find((candidate) => candidate.index === index);
    if (!engine) throw new Error(`${hostname} is not a simulated machine`);
    const usage = createSimulatedUsage(index, tempDir);
    const env = { ...allowEnv, SKEP_AGENT_HOST_ROOT: usage.path };
    const config = readConfig({ args: [], environment: createAgentEnv({ ...options, env }) });
    const { logPath } = getAgentPaths(options.dir, options.host);
    let running: { agent: Agent; timer: NodeJS.Timeout } | null = null;
    const start = async (): Promise<void> => {
      if (running) return;
      usage.tick(engine);
      const agent = await startInProcess({
        config,
        version,
        log: createLog({ level: config.logLevel, write: (line) => appendFileSync(logPath, line) }),
        network: { ...overlay.getHostNetwork(address), sendProbes: ports.createProbeSender(address) },
        probeListener: ports.createProbeListener(address),
        statfs: createSimulatedStatfs(engine),
      });
      running = { agent, timer: setInterval(() => usage.tick(engine), usageIntervalMs) };
    };
    await start();
    return {
      logPath,
      start,
      stop: async () => {
        const stopping = running;
        running = null;
        clearInterval(stopping?.timer);
        await stopping?.agent.stop(0);
      },
    };
  };
};
