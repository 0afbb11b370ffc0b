// The real system, started for a test: engines, the built server, an agent on each host.
import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { createRequester, type GraphQLRequester } from '../../lab/client.ts';
import { createProcessPrefix } from '../../lab/engines/lab.ts';
import type { LabHost } from '../../lab/host.ts';
import { type EngineKind, type Machines, startMachines } from '../../lab/machines.ts';
import { type AgentProcess, type ServerProcess, startAgent, startServer } from '../../lab/processes.ts';
import type { Transition } from '../../lab/simulated/model.ts';
import { createFreezableProcessClock, type WithFrozenClock } from './frozen-clock.ts';
import { type InProcessServer, startInProcessAgent, startInProcessServer } from './inside.ts';
import { until } from './until.ts';

export type Member = { host: LabHost; hostId: string; agent: AgentProcess };

export type System = {
  /** Everything that its processes keep: data, state, logs. */
  dir: string;
  machines: Machines;
  server: ServerProcess;
  members: readonly Member[];
  /** The date by which the server lives. */
  now(): Date;
  /** A server that has a process of its own needs `canFreezeClock` for this. */
  withFrozenClock: WithFrozenClock;
  /** Runs `action` while simulated engines postpone a transition. Real engines do not postpone it. */
  whileHolding<T>(transition: Transition, action: () => Promise<T>): Promise<T>;
  /** As the first admin, who holds every permission. */
  ask: GraphQLRequester;
  /** As somebody else. */
  as(key: string): GraphQLRequester;
  /** Enrols a machine and waits until its agent has reported. */
  enrol(host: LabHost): Promise<Member>;
  /** A swarm of all members: the first the manager, the others as told. @returns the cluster's id. */
  formSwarm(options?: { managers?: number; listenAddr?: string }): Promise<string>;
  stop(): Promise<void>;
};

/** Fields that most tests want of an operation. */
export const operationFields =
  'id action state clusterId: cluster { id } reason actor { kind id name } guards { guard message } warnings { code message target } failure { code message hint retryable } targets { kind id name state failure { code message } } steps { name target state detail startedAt endedAt } overrides observedAt startedAt endedAt impact { managersBefore managersAfter reachableAfter toleratesBefore toleratesAfter tasksMoving servicesWithGap unplaceable standaloneContainers } progress { done total unit }';

let systems = 0;

const isServerInside = (server: ServerProcess): server is InProcessServer => 'withFrozenClock' in server;

/**
 * @param engines which engines; see engines.ts for what a run asks for.
 * @param launch starts the server. @default the built one
 * @param processes what has a process of its own, which a test can kill and give failpoints; slower by seconds.
 * @param canFreezeClock prepares a server process for `withFrozenClock`.
 * @param env more settings of the server; read at each start, so that a test may change the object in between.
 * @param agentEnv the same for each agent.
 * @param agentEntry the agent's program. @default the one that this checkout built
 * @param isInStep false: server and agents live in real time, though simulated engines are faster.
 * @param prefix of the hostnames of simulated engines. @default one of this process
 * @param through what an agent dials instead of the server, such as a proxy that breaks its way.
 */
export const startSystem = async ({
  engines,
  hosts = 3,
  processes,
  canFreezeClock = false,
  env = {},
  launch = processes === undefined ? startInProcessServer : startServer,
  agentEnv = () => ({}),
  agentEntry,
  isInStep = true,
  prefix,
  through = async (url) => url,
}: {
  engines: EngineKind;
  hosts?: number;
  processes?: 'server' | 'all';
  canFreezeClock?: boolean;
  env?: NodeJS.ProcessEnv;
  launch?: typeof startServer;
  agentEnv?: (host: LabHost) => NodeJS.ProcessEnv;
  agentEntry?: string;
  isInStep?: boolean;
  prefix?: string;
  through?: (agentUrl: string, host: LabHost) => Promise<string>;
}): Promise<System> => {
  const letter = String.fromCharCode(97 + (systems % 26));
  systems += 1;
  const dir = mkdtempSync(join(tmpdir(), 'skep-'));
  const machines = await startMachines({
    engines,
    count: hosts,
    prefix: prefix ?? createProcessPrefix(`s${letter}`),
  });
  const pace = isInStep ? machines.clockEnv : {};
  // One key does in a minute what people do in a day; test/server/api has the limits themselves.
  const unlimited = { SKEP_MUTATIONS_PER_MINUTE: '1000000', SKEP_REVEALS_PER_HOUR: '1000000' };
  const freezableClock = canFreezeClock ? createFreezableProcessClock(dir) : null;
  // The caller's own object, not a copy: it is read anew at each start.
  const server = await launch({
    dir,
    env: Object.assign(env, { ...unlimited, ...env, ...pace, ...freezableClock?.env }),
  });
  const ask = createRequester(() => server.url, server.adminKey);
  const members: Member[] = [];
  const agents: AgentProcess[] = [];

  const attach = async (host: LabHost): Promise<Member> => {
    const { createEnrolment } = await ask(
      'mutation($name: String) { createEnrolment(input: { name: $name }) { secret } }',
      { name: host.hostname },
    );
    // A real host has a network of its own, which only a process can be in.
    const isInside = processes !== 'all' && agentEntry === undefined && host.netns === undefined;
    const agent = await (isInside ? startInProcessAgent : startAgent)({
      dir,
      host,
      server: await through(server.agentUrl, host),
      enrolment: createEnrolment.secret,
      env: Object.assign(agentEnv(host), pace),
      ...(agentEntry === undefined ? {} : { entry: agentEntry }),
    });
    agents.push(agent);
    const hostId = await until(
      async () => {
        const { hosts: page } = await ask(
          'query($text: String) { hosts(filter: { text: $text }, first: 1000) { edges { node { id name engine { id } } } } }',
          { text: host.hostname },
        );
        return page.edges.find(
          ({ node }: { node: { name: string; engine: unknown } }) =>
            node.name === host.hostname && node.engine !== null,
        )?.node.id as string | undefined;
      },
      `the agent of ${host.hostname} has reported`,
      60_000,
    );
    return { host, hostId, agent };
  };

  const system: System = {
    dir,
    machines,
    server,
    members,
    now: isInStep ? machines.now : () => new Date(),
    withFrozenClock: (action) => {
      const owner = isServerInside(server) ? server : freezableClock;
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
    ask,
    as: (key) => createRequester(() => server.url, key),
    enrol: async (host) => {
      const member = await attach(host);
      members.push(member);
      return member;
    },
    formSwarm: async ({ managers = 1, listenAddr } = {}) => {
      const [first, ...others] = members;
      if (!first) throw new Error('no host');
      const { initCluster } = await ask(
        `mutation($input: InitClusterInput!) { initCluster(input: $input) { ${operationFields} } }`,
        { input: { host: first.hostId, name: 'test', advertiseAddr: first.host.address, listenAddr } },
      );
      if (initCluster.state !== 'SUCCEEDED') throw new Error(`init: ${JSON.stringify(initCluster)}`);
      const cluster: string = initCluster.clusterId.id;
      const join = async (joining: readonly Member[], role: string): Promise<void> => {
        if (joining.length === 0) return;
        const { joinHosts } = await ask(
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
      if (!process.env.SKEP_KEEP_TEST_DIRS) rmSync(dir, { recursive: true, force: true });
    },
  };
  try {
    members.push(...(await Promise.all(machines.hosts.map(attach))));
  } catch (error) {
    await system.stop();
    throw error;
  }
  return system;
};
