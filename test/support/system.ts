// Starts the real system for a test: engines, the built server, and an agent on each host.
import { existsSync, mkdtempSync, readFileSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { createRequester, type GraphQLRequester } from '../../lab/client.ts';
import { createProcessPrefix } from '../../lab/engines/lab.ts';
import type { LabHost } from '../../lab/host.ts';
import { type EngineKind, type Machines, startMachines } from '../../lab/machines.ts';
import { type AgentProcess, type ServerProcess, startAgent, startServer } from '../../lab/processes.ts';
import type { Transition } from '../../lab/simulated/model.ts';
import { createFreezableProcessClock, type WithFrozenClock } from './frozen-clock.ts';
import { type InProcessServer, startInProcessAgent, startInProcessServer } from './in-process.ts';
import { until } from './until.ts';

export type Member = { host: LabHost; hostId: string; agent: AgentProcess };

export type System = {
  /** The directory with the data, state and logs of all its processes. */
  dir: string;
  machines: Machines;
  server: ServerProcess;
  members: readonly Member[];
  /** Returns the current time on the server's clock. */
  now(): Date;
  /** If the server is a separate process, this requires `canFreezeClock`. */
  withFrozenClock: WithFrozenClock;
  /** Runs `action` while simulated engines postpone a transition. Real engines do not postpone it. */
  whileHolding<T>(transition: Transition, action: () => Promise<T>): Promise<T>;
  /** Sends a request as the first admin, who has every permission. */
  graphql: GraphQLRequester;
  /** Returns a requester for another API key. */
  as(key: string): GraphQLRequester;
  /**
   * Enrols a machine and waits until its agent has reported. The host is named after the hostname, with a
   * suffix such as `-2` if that name is taken.
   */
  enrol(host: LabHost, launchAgent?: typeof startAgent): Promise<Member>;
  /**
   * Destroys a member's machine with its agent, removes it from `members`, and starts a blank machine with the
   * same hostname and address.
   * @returns the blank machine, which has no agent until `enrol`.
   */
  replaceMachine(member: Member): Promise<LabHost>;
  /**
   * Forms a swarm of all members. The first `managers` of them become managers, the rest workers.
   * @returns the cluster's id.
   */
  formSwarm(options?: { managers?: number; listenAddr?: string }): Promise<string>;
  stop(): Promise<void>;
};

/** The fields of an operation that most tests use. */
export const operationFields =
  'id action state clusterId: cluster { id } reason actor { kind id name } guards { guard message } warnings { code message target } failure { code message hint retryable } targets { kind id name state failure { code message } } steps { name target state detail startedAt endedAt } overrides observedAt startedAt endedAt impact { managersBefore managersAfter reachableAfter toleratesBefore toleratesAfter tasksMoving servicesWithGap unplaceable standaloneContainers } progress { done total unit }';

let systemCount = 0;

const isInProcessServer = (server: ServerProcess): server is InProcessServer => 'withFrozenClock' in server;

/**
 * @param engines see engines.ts for those of the current run.
 * @param enrolledHosts how many of the hosts get an agent; by default all.
 * @param launch starts the server; by default the built one.
 * @param launchAgent starts each agent, for example `startUnitAgent`.
 * @param processes what runs as a separate process, which a test can kill and give failpoints; slower by
 * seconds.
 * @param canFreezeClock prepares a server process for `withFrozenClock`.
 * @param hasOverlay lets simulated engines gossip, and their agents in this process probe each other.
 * @param env extra server settings; read at each start, so that a test may change the object in between.
 * @param agentEnv the same for each agent.
 * @param agentEntry the agent's program; by default the one built from this checkout.
 * @param syncClocks if false, server and agents run in real time although simulated engines are faster.
 * @param prefix the prefix of the hostnames; by default one that is unique to this process.
 * @param subnet the first three octets of the hosts' addresses.
 * @param resolveAgentUrl returns the URL that an agent connects to instead of the server's, such as a fault
 * proxy.
 */
export const startSystem = async ({
  engines,
  hosts = 3,
  enrolledHosts = hosts,
  processes,
  canFreezeClock = false,
  hasOverlay = false,
  env = {},
  launch,
  launchAgent,
  agentEnv = () => ({}),
  agentEntry,
  syncClocks = true,
  prefix,
  subnet,
  resolveAgentUrl = async (url) => url,
}: {
  engines: EngineKind;
  hosts?: number;
  enrolledHosts?: number;
  processes?: 'server' | 'all';
  canFreezeClock?: boolean;
  hasOverlay?: boolean;
  env?: NodeJS.ProcessEnv;
  launch?: typeof startServer;
  launchAgent?: typeof startAgent;
  agentEnv?: (host: LabHost) => NodeJS.ProcessEnv;
  agentEntry?: string;
  syncClocks?: boolean;
  prefix?: string;
  subnet?: string;
  resolveAgentUrl?: (agentUrl: string, host: LabHost) => Promise<string>;
}): Promise<System> => {
  const letter = String.fromCharCode(97 + (systemCount % 26));
  systemCount += 1;
  const dir = mkdtempSync(join(tmpdir(), 'skep-'));
  const isSingleProcess =
    syncClocks &&
    processes === undefined &&
    launch === undefined &&
    launchAgent === undefined &&
    agentEntry === undefined;
  const machines = await startMachines({
    isSingleProcess,
    engines,
    count: hosts,
    ...(subnet === undefined ? {} : { subnet }),
    prefix: createProcessPrefix(`s${letter}`),
    ...(prefix === undefined ? {} : { hostnamePrefix: prefix }),
  });
  const overlay = hasOverlay ? machines.world?.simulateOverlay() : undefined;
  const clockEnv = syncClocks ? machines.clockEnv : {};
  // One test key does in a minute what users do in a day. test/server/api tests the rate limits.
  const unlimited = { SKEP_MUTATIONS_PER_MINUTE: '1000000', SKEP_REVEALS_PER_HOUR: '1000000' };
  const freezableClock = canFreezeClock ? createFreezableProcessClock(dir) : null;
  // This must be the caller's object, not a copy, because it is read again at each start.
  const sharedClock = isSingleProcess ? { clock: machines.clock } : {};
  const server = await (launch ?? (processes === undefined ? startInProcessServer : startServer))({
    ...sharedClock,
    dir,
    env: Object.assign(env, { ...unlimited, ...env, ...clockEnv, ...freezableClock?.env }),
  });
  const graphql = createRequester(() => server.url, server.adminKey);
  const members: Member[] = [];
  const agents: AgentProcess[] = [];
  const enrolledHostIds = new Set<string>();
  const usedHostnames = new Set<string>();

  const startMember = async (host: LabHost, launchOwnAgent = launchAgent): Promise<Member> => {
    const { hostname } = host;
    // The state folder of an agent is named after its hostname, which an earlier machine may have had.
    const isHostnameReused = usedHostnames.has(hostname);
    usedHostnames.add(hostname);
    const { createEnrolment } = await graphql(
      'mutation($name: String) { createEnrolment(input: { name: $name }) { secret } }',
      { name: isHostnameReused ? null : hostname },
    );
    // A real host has its own network namespace, which only a separate process can enter.
    const isInProcess = processes !== 'all' && agentEntry === undefined && host.netns === undefined;
    const agent = await (launchOwnAgent ?? (isInProcess ? startInProcessAgent : startAgent))({
      ...sharedClock,
      ...(overlay && { network: overlay.getHostNetwork(host.address) }),
      dir: isHostnameReused ? mkdtempSync(join(dir, 'reused-')) : dir,
      host,
      server: await resolveAgentUrl(server.agentUrl, host),
      enrolment: createEnrolment.secret,
      env: Object.assign(agentEnv(host), clockEnv),
      ...(agentEntry === undefined ? {} : { entry: agentEntry }),
    });
    agents.push(agent);
    const hostId = await until(
      async () => {
        const { hosts: page } = await graphql(
          'query($text: String) { hosts(filter: { text: $text }, first: 1000) { edges { node { id name engine { id } } } } }',
          { text: hostname },
        );
        return page.edges.find(
          ({ node }: { node: { id: string; name: string; engine: unknown } }) =>
            (node.name === hostname || (isHostnameReused && node.name.startsWith(`${hostname}-`))) &&
            node.engine !== null &&
            !enrolledHostIds.has(node.id),
        )?.node.id as string | undefined;
      },
      `the agent of ${host.hostname} has reported`,
      60_000,
    );
    enrolledHostIds.add(hostId);
    return { host, hostId, agent };
  };

  const system: System = {
    dir,
    machines,
    server,
    members,
    now: syncClocks ? machines.clock.now : () => new Date(),
    withFrozenClock: (action) => {
      const owner = isInProcessServer(server) ? server : freezableClock;
      if (!owner) throw new Error('Start the system with canFreezeClock');
      return owner.withFrozenClock(action);
    },
    whileHolding: async (transition, action) => {
      const release = machines.world?.hold(transition);
      try {
        return await action();
      } finally {
        release?.();
      }
    },
    graphql,
    as: (key) => createRequester(() => server.url, key),
    enrol: async (host, launchOwnAgent) => {
      const member = await startMember(host, launchOwnAgent);
      members.push(member);
      return member;
    },
    replaceMachine: async (member) => {
      await member.agent.end();
      await member.host.replace();
      if (members.includes(member)) members.splice(members.indexOf(member), 1);
      return member.host;
    },
    formSwarm: async ({ managers = 1, listenAddr } = {}) => {
      const [first, ...others] = members;
      if (!first) throw new Error('no host');
      const { initCluster } = await graphql(
        `mutation($input: InitClusterInput!) { initCluster(input: $input) { ${operationFields} } }`,
        { input: { host: first.hostId, name: 'test', advertiseAddr: first.host.address, listenAddr } },
      );
      if (initCluster.state !== 'SUCCEEDED') throw new Error(`init: ${JSON.stringify(initCluster)}`);
      const cluster: string = initCluster.clusterId.id;
      const join = async (joining: readonly Member[], role: string): Promise<void> => {
        if (joining.length === 0) return;
        const { joinHosts } = await graphql(
          `mutation($input: JoinHostsInput!) { joinHosts(input: $input) { ${operationFields} } }`,
          {
            input: {
              cluster,
              hosts: joining.map(({ hostId }) => ({ host: hostId, listenAddr })),
              role,
              waitSeconds: 120,
            },
          },
        );
        if (joinHosts.state !== 'SUCCEEDED') throw new Error(`join: ${JSON.stringify(joinHosts)}`);
      };
      await join(others.slice(0, managers - 1), 'MANAGER');
      await join(others.slice(managers - 1), 'WORKER');
      return cluster;
    },
    stop: async () => {
      await Promise.all(agents.map((agent) => agent.end()));
      await server.stop();
      await machines.down();
      // Skep retries some failed operations by itself, so a test may not notice the one that failed this check.
      const log = existsSync(server.logPath) ? readFileSync(server.logPath, 'utf8') : '';
      if (!process.env.SKEP_KEEP_TEST_DIRS) rmSync(dir, { recursive: true, force: true });
      const undeclared = /undeclared write: [^"]*/.exec(log);
      if (undeclared) throw new Error(undeclared[0]);
    },
  };
  try {
    members.push(
      ...(await Promise.all(machines.hosts.slice(0, enrolledHosts).map((host) => startMember(host)))),
    );
  } catch (error) {
    await system.stop();
    throw error;
  }
  return system;
};
