// The environment for chaos tests: two clusters, each agent behind its own proxy, and the means to break any
// part.
import { appendFileSync, mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import type { LabHost } from '../../../lab/host.ts';
import type { EngineKind } from '../../../lab/machines.ts';
import type { ExitStatus } from '../../../lab/processes.ts';
import type { SimulatedEngine } from '../../../lab/simulated/world.ts';
import { at } from '../../support/at.ts';
import { createFaultProxy, type FaultProxy } from '../../support/fault-proxy.ts';
import { startOperation, waitForOperation } from '../../support/operations.ts';
import type { Random } from '../../support/random.ts';
import { createService } from '../../support/services.ts';
import { type Member, type System, startSystem } from '../../support/system.ts';

/**
 * Matches the secrets that are searched for at the end: they may have been in transit, but must not be stored
 * anywhere.
 */
const secretPattern =
  /SWMTKN-1-[\w-]+|SWMKEY-1-[\w+/=]+|skep_enr_[0-9a-f]{12}\.[\w-]{43}|skep_key_\w{8}_[\w-]{43}/g;

export type Arena = {
  system: System;
  random: Random;
  clusters: readonly string[];
  proxies: ReadonlyMap<LabHost, FaultProxy>;
  /** The environments for the next start of the server, and of the agent on a host. */
  serverEnv: NodeJS.ProcessEnv;
  agentEnv(host: LabHost): NodeJS.ProcessEnv;
  /** The directory of the history files. It is retained after a violation. */
  folder: string;
  /** Appends a line to a history file. */
  appendHistory(history: string, line: object): void;
  /** Secrets that crossed the proxies or appeared in a response. */
  secrets: Set<string>;
  /** Violations found during the run. */
  violations: string[];
  simulated(host: LabHost): SimulatedEngine | null;
  /** Marks the exit of a process as expected, then ends the process. */
  kill(target: 'server' | Member, method: 'kill9' | 'stop'): Promise<void>;
  /**
   * Starts a process and treats any unexpected exit as a violation. `mayDie` means that a failpoint is armed
   * to kill it.
   */
  start(target: 'server' | Member, mayDie?: boolean): Promise<void>;
  stop(options: { keep: boolean }): Promise<void>;
};

/** The engines of each cluster: managers, then workers. */
const clusterLayouts = [
  { name: 'alpha', managers: 3, workers: 1 },
  { name: 'beta', managers: 3, workers: 0 },
];

/**
 * @param engines simulated ones support named faults and record what really happened; real ones can be
 * killed, frozen and disconnected.
 */
export const createArena = async ({
  engines,
  random,
}: {
  engines: EngineKind;
  random: Random;
}): Promise<Arena> => {
  const folder = mkdtempSync(join(tmpdir(), 'skep-chaos-'));
  const proxies = new Map<LabHost, FaultProxy>();
  // The child processes exit with this process, however it ends.
  const endWithParent = new URL('../../../lab/end-with-parent.mjs', import.meta.url).href;
  const baseEnv = { NODE_OPTIONS: `--import ${endWithParent}` };
  const serverEnv: NodeJS.ProcessEnv = { ...baseEnv, SKEP_EVENTS_KEPT: '5000000' };
  const agentEnvs = new Map<LabHost, NodeJS.ProcessEnv>();
  const agentEnv = (host: LabHost): NodeJS.ProcessEnv => {
    const env = agentEnvs.get(host) ?? { ...baseEnv };
    agentEnvs.set(host, env);
    return env;
  };
  const violations: string[] = [];
  const collectedSecrets = new Set<string>();
  const expectedExits = new Set<unknown>();
  const system = await startSystem({
    processes: 'all',
    engines,
    hosts: clusterLayouts.reduce((sum, { managers, workers }) => sum + managers + workers, 0),
    env: serverEnv,
    agentEnv,
    resolveAgentUrl: async (url, host) => {
      const path = join(folder, `p${proxies.size}.sock`);
      const proxy = await createFaultProxy({ path, server: url, random, collect: secretPattern });
      proxies.set(host, proxy);
      return proxy.url;
    },
  });

  const watchExit = (target: 'server' | Member, mayDie: boolean): void => {
    const process = target === 'server' ? system.server : target.agent;
    const name = target === 'server' ? 'the server' : `the agent of ${target.host.hostname}`;
    const pid = process.pid();
    void process.whenEnded().then(({ code, signal }: ExitStatus) => {
      if (expectedExits.delete(pid) || (mayDie && signal === 'SIGKILL')) return;
      violations.push(`${name} ended by itself: code ${code}, signal ${signal}`);
    });
  };
  watchExit('server', false);
  for (const member of system.members) watchExit(member, false);

  const formClusters = async (): Promise<string[]> => {
    const clusters: string[] = [];
    let next = 0;
    for (const { name, managers, workers } of clusterLayouts) {
      const members = system.members.slice(next, next + managers + workers);
      next += members.length;
      const first = at(members, 0);
      const init = await startOperation(system.graphql, 'initCluster', {
        host: first.hostId,
        name,
        advertiseAddr: first.host.address,
        waitSeconds: 60,
      });
      const cluster: string = (await waitForOperation(system.graphql, init.id)).clusterId.id;
      for (const [role, joining] of [
        ['MANAGER', members.slice(1, managers)],
        ['WORKER', members.slice(managers)],
      ] as const) {
        if (joining.length === 0) continue;
        const hosts = joining.map(({ hostId }) => ({ host: hostId }));
        const { id } = await startOperation(system.graphql, 'joinHosts', {
          cluster,
          hosts,
          role,
          waitSeconds: 60,
        });
        const operation = await waitForOperation(system.graphql, id);
        if (operation.state !== 'SUCCEEDED') throw new Error(`join: ${JSON.stringify(operation)}`);
      }
      // This gives a drain tasks to move.
      if (engines.kind === 'simulated') await createService(first.host, { name: 'web', replicas: 4 });
      clusters.push(cluster);
    }
    return clusters;
  };

  const stop: Arena['stop'] = async ({ keep }) => {
    for (const { agent } of system.members) expectedExits.add(agent.pid());
    expectedExits.add(system.server.pid());
    if (keep) process.env.SKEP_KEEP_TEST_DIRS = 'yes';
    await system.stop();
    await Promise.all([...proxies.values()].map((proxy) => proxy.close()));
    if (!keep) rmSync(folder, { recursive: true, force: true });
  };

  try {
    return {
      system,
      random,
      clusters: await formClusters(),
      proxies,
      serverEnv,
      agentEnv,
      folder,
      appendHistory: (history, line) =>
        appendFileSync(join(folder, `${history}.jsonl`), `${JSON.stringify({ t: Date.now(), ...line })}\n`),
      secrets: collectedSecrets,
      violations,
      simulated: (host) =>
        system.machines.world?.engines().find(({ hostname }) => hostname === host.hostname) ?? null,
      kill: async (target, method) => {
        const process = target === 'server' ? system.server : target.agent;
        expectedExits.add(process.pid());
        await process[method]();
      },
      start: async (target, mayDie = false) => {
        const process = target === 'server' ? system.server : target.agent;
        await process.start();
        watchExit(target, mayDie);
      },
      stop,
    };
  } catch (error) {
    await stop({ keep: false });
    throw error;
  }
};
