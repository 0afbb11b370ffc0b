// Starts the components of the demo in order: the machines, the server, and an agent on each machine.
import { existsSync, mkdirSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { setTimeout as delay } from 'node:timers/promises';
import { createRequester, type GraphQLRequester } from '../lab/client.ts';
import type { LabHost } from '../lab/host.ts';
import type { Lifetime } from '../lab/lifetime.ts';
import type { Machines } from '../lab/machines.ts';
import { type ServerProcess, startServer } from '../lab/processes.ts';
import { createProcessAgentStarter, createSimulatedAgentStarter, type DemoAgent } from './agents.ts';
import { exitWithParentEnv, stopProcess } from './child-process.ts';
import { startDemoMachines } from './machines.ts';

/** A machine of the demo and its host id in Skep. */
export type DemoHost = { id: string; machine: LabHost; agent: DemoAgent };

/** The running demo. */
export type DemoSystem = {
  url: string;
  /** The URL of the console. */
  console: string;
  adminKey: string;
  server: ServerProcess;
  engines: Machines['kind'];
  world: Machines['world'];
  hosts: readonly DemoHost[];
  /** A folder for Unix sockets, which is removed with the machines. */
  socketFolder: string;
  request: GraphQLRequester;
};

/**
 * Returns the folder of the engine sockets. Its path is short, because a socket path is limited to 107 bytes,
 * and to 103 on macOS.
 */
const getSocketFolder = ({ kind, hosts }: Machines): string => {
  const folder = dirname(hosts[0]?.socketPath ?? '');
  return kind === 'real' ? dirname(folder) : folder;
};

type HostSummary = { id: string; hostname: string; engine: unknown };

const listHosts = async (request: GraphQLRequester): Promise<HostSummary[]> => {
  const { hosts } = await request<{ hosts: { edges: { node: HostSummary }[] } }>(
    '{ hosts(first: 1000) { edges { node { id hostname engine { id } } } } }',
  );
  return hosts.edges.map(({ node }) => node);
};

/** @param earlierIds the hosts of earlier demos, which --keep retains and which have the same hostnames. */
const waitForReport = async (
  request: GraphQLRequester,
  agent: DemoAgent,
  hostname: string,
  earlierIds: ReadonlySet<string>,
): Promise<string> => {
  const deadline = performance.now() + 60_000;
  for (;;) {
    const host = (await listHosts(request)).find(
      (candidate) =>
        candidate.hostname === hostname && candidate.engine !== null && !earlierIds.has(candidate.id),
    );
    if (host) return host.id;
    if (performance.now() > deadline)
      throw new Error(`the agent of ${hostname} did not report within a minute; its log: ${agent.logPath}`);
    await delay(100);
  }
};

/**
 * Starts all components. Each one stops when the lifetime ends.
 * @param dir the folder for data and logs.
 * @param serverEntry the server's bundle. Defaults to the build of this checkout.
 * @param dashboardUrl the URL to which the server may redirect after a sign-in.
 * @param registerFolder called with the folder that was created outside the checkout.
 */
export const startDemoSystem = async ({
  dir,
  count,
  port,
  serverEntry,
  dashboardUrl,
  lifetime,
  registerFolder,
  print,
}: {
  dir: string;
  count: number;
  port: number;
  serverEntry?: string;
  dashboardUrl: string;
  lifetime: Lifetime;
  registerFolder: (folder: string) => void;
  print: (line: string) => void;
}): Promise<DemoSystem> => {
  const machines = await startDemoMachines({ count, lifetime, print });
  const socketFolder = getSocketFolder(machines);
  if (machines.kind === 'simulated') registerFolder(socketFolder);

  print('server and agents: starting …');
  mkdirSync(dir, { recursive: true, mode: 0o700 });
  const socket = join(socketFolder, 'server.sock');
  const server = await lifetime.manage(
    () =>
      startServer({
        dir,
        port,
        entry: serverEntry,
        env: { ...exitWithParentEnv, SKEP_SOCKET: socket, SKEP_REDIRECT_URLS: dashboardUrl },
      }),
    stopProcess,
  );
  // The server prints the key only on the first start with a new database, so --keep reads it from this file.
  const keyFile = join(dir, 'admin-key');
  if (server.adminKey) writeFileSync(keyFile, server.adminKey, { mode: 0o600 });
  const adminKey = server.adminKey || (existsSync(keyFile) ? readFileSync(keyFile, 'utf8') : '');
  const request = createRequester(() => server.url, adminKey);

  const earlierIds = new Set((await listHosts(request)).map(({ id }) => id));
  const startAgent = machines.world
    ? createSimulatedAgentStarter(machines.world, socketFolder)
    : createProcessAgentStarter(lifetime);
  const enrolAndStartAgent = async (host: LabHost): Promise<DemoAgent> => {
    const { createEnrolment } = await request(
      'mutation($name: String) { createEnrolment(input: { name: $name, reason: "the demo sets up its hosts" }) { secret } }',
      { name: host.hostname },
    );
    // These engines cannot pull images, so the image of the demo's service is imported.
    await host.importImage?.();
    // An existing folder with this name belongs to a different machine of an earlier demo.
    rmSync(join(dir, `agent-${host.hostname}`), { recursive: true, force: true });
    const enrolment: string = createEnrolment.secret;
    return startAgent({ dir, host, server: `ws+unix:${socket}:/agent`, enrolment });
  };
  const hosts = await Promise.all(
    machines.hosts.map(async (machine) => {
      const agent = await lifetime.manage(
        () => enrolAndStartAgent(machine),
        ({ stop }) => stop(),
      );
      return { id: await waitForReport(request, agent, machine.hostname, earlierIds), machine, agent };
    }),
  );
  const { origin } = new URL(server.url);
  return {
    url: server.url,
    console: origin,
    adminKey,
    server,
    engines: machines.kind,
    world: machines.world,
    hosts,
    socketFolder,
    request,
  };
};
