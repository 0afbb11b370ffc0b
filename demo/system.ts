// The demo's parts, started one after the other: machines, the server, an agent on each machine.
import { existsSync, mkdirSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { setTimeout as delay } from 'node:timers/promises';
import { type Ask, createAsk } from '../lab/client.ts';
import type { LabHost } from '../lab/host.ts';
import type { Lifetime } from '../lab/lifetime.ts';
import type { Machines } from '../lab/machines.ts';
import { type AgentProcess, startAgent, startServer } from '../lab/processes.ts';
import { startDemoMachines } from './machines.ts';

/** A machine of the demo and its name in Skep. */
export type DemoHost = { id: string; machine: LabHost };

/** The running demo. */
export type DemoSystem = {
  url: string;
  /** The console's address. */
  console: string;
  adminKey: string;
  engines: Machines['kind'];
  hosts: readonly DemoHost[];
  ask: Ask;
};

const endWithParent = new URL('../lab/end-with-parent.mjs', import.meta.url).href;

/** SIGTERM, and SIGKILL for what does not heed it. */
const endProcess = async (child: { stop(): Promise<void>; kill9(): Promise<void> }): Promise<void> => {
  await Promise.race([child.stop(), delay(5_000, undefined, { ref: false }).then(() => child.kill9())]);
};

/** Starts an agent again that ended unasked, as systemd and Docker do elsewhere. */
const keepRunning = async (agent: AgentProcess, lifetime: Lifetime): Promise<void> => {
  for (;;) {
    await agent.whenEnded();
    await delay(1_000, undefined, { ref: false });
    if (lifetime.isEnding()) return;
    await agent.start();
  }
};

/** The engine's sockets' own folder: short, for the path of a socket has 107 bytes at most. */
const socketFolder = ({ kind, hosts }: Machines): string => {
  const folder = dirname(hosts[0]?.socketPath ?? '');
  return kind === 'real' ? dirname(folder) : folder;
};

type KnownHost = { id: string; hostname: string; engine: unknown };

const listHosts = async (ask: Ask): Promise<KnownHost[]> => {
  const { hosts } = await ask<{ hosts: { edges: { node: KnownHost }[] } }>(
    '{ hosts(first: 1000) { edges { node { id hostname engine { id } } } } }',
  );
  return hosts.edges.map(({ node }) => node);
};

/** @param earlierIds hosts of earlier demos, which --keep retains and which have the same hostnames */
const waitForReport = async (
  ask: Ask,
  agent: AgentProcess,
  hostname: string,
  earlierIds: ReadonlySet<string>,
): Promise<string> => {
  const deadline = performance.now() + 60_000;
  for (;;) {
    const host = (await listHosts(ask)).find(
      (each) => each.hostname === hostname && each.engine !== null && !earlierIds.has(each.id),
    );
    if (host) return host.id;
    if (performance.now() > deadline)
      throw new Error(`the agent of ${hostname} did not report within a minute; its log: ${agent.logPath}`);
    await delay(100);
  }
};

/**
 * Starts all; each part ends with the lifetime.
 * @param dir folder of data and logs
 * @param noteFolder told the folder outside the checkout that was made
 */
export const startDemoSystem = async ({
  dir,
  count,
  port,
  lifetime,
  noteFolder,
  say,
}: {
  dir: string;
  count: number;
  port: number;
  lifetime: Lifetime;
  noteFolder: (folder: string) => void;
  say: (line: string) => void;
}): Promise<DemoSystem> => {
  const machines = await startDemoMachines({ count, lifetime, say });
  const sockets = socketFolder(machines);
  if (machines.kind === 'simulated') noteFolder(sockets);

  say('server and agents: starting …');
  mkdirSync(dir, { recursive: true, mode: 0o700 });
  const socket = join(sockets, 'server.sock');
  const withParent = { NODE_OPTIONS: `${process.env.NODE_OPTIONS ?? ''} --import=${endWithParent}` };
  const server = await lifetime.own(
    // `development` is what brings GraphiQL.
    () => startServer({ dir, port, env: { ...withParent, SKEP_SOCKET: socket, NODE_ENV: 'development' } }),
    endProcess,
  );
  // Shown at a database's first start only; --keep has it from here.
  const keyFile = join(dir, 'admin-key');
  if (server.adminKey) writeFileSync(keyFile, server.adminKey, { mode: 0o600 });
  const adminKey = server.adminKey || (existsSync(keyFile) ? readFileSync(keyFile, 'utf8') : '');
  const ask = createAsk(() => server.url, adminKey);

  const earlierIds = new Set((await listHosts(ask)).map(({ id }) => id));
  const startOne = async (host: LabHost): Promise<AgentProcess> => {
    const { createEnrolment } = await ask(
      'mutation($name: String) { createEnrolment(input: { name: $name, reason: "the demo sets up its hosts" }) { secret } }',
      { name: host.hostname },
    );
    // What the demo's service runs: these engines can pull nothing.
    await host.importImage?.();
    // A folder of that name is another machine's, of a demo before.
    rmSync(join(dir, `agent-${host.hostname}`), { recursive: true, force: true });
    const enrolment: string = createEnrolment.secret;
    const env = { ...withParent, SKEP_AGENT_ALLOW: 'default,services,logs,exec' };
    return startAgent({ dir, host, server: `ws+unix:${socket}:/agent`, enrolment, env });
  };
  const hosts = await Promise.all(
    machines.hosts.map(async (machine) => {
      const agent = await lifetime.own(() => startOne(machine), endProcess);
      void keepRunning(agent, lifetime);
      return { id: await waitForReport(ask, agent, machine.hostname, earlierIds), machine };
    }),
  );
  const { origin } = new URL(server.url);
  return { url: server.url, console: origin, adminKey, engines: machines.kind, hosts, ask };
};
