// Boots machines with an ephemeral install command, and makes them vanish, return and leave.
import { spawn } from 'node:child_process';
import { randomUUID } from 'node:crypto';
import { once } from 'node:events';
import { join } from 'node:path';
import { text } from 'node:stream/consumers';
import { fileURLToPath } from 'node:url';
import { expect } from 'vitest';
import type { LabHost } from '../../lab/host.ts';
import { type AgentProcess, readLog, startAgent } from '../../lab/processes.ts';
import { createConcurrencyLimit } from '../../server/platform/concurrency-limit.ts';
import { at } from './at.ts';
import { listNodes } from './docker.ts';
import { createFaultProxy, type FaultProxy } from './fault-proxy.ts';
import { startInProcessAgent } from './in-process.ts';
import { createPerform } from './perform.ts';
import { createRandom } from './random.ts';
import type { System } from './system.ts';
import { until } from './until.ts';

const agentFile = fileURLToPath(new URL('../../dist/agent.cjs', import.meta.url));

export type EphemeralMachine = {
  host: LabHost;
  agent: AgentProcess;
  proxy: FaultProxy;
  /** The settings of the agent's next start. */
  env: NodeJS.ProcessEnv;
  hostId: string;
  /** The node of its first join. */
  nodeId: string;
};

/** Runs `skep-agent leave` as a user of the machine does. */
export const runLeave = async ({ stateDir }: Pick<AgentProcess, 'stateDir'>, ...args: string[]) => {
  const child = spawn(process.execPath, [agentFile, 'leave', '--state', stateDir, ...args]);
  const [out, err, [code]] = await Promise.all([
    text(child.stdout),
    text(child.stderr),
    once(child, 'close'),
  ]);
  return { code, output: `${out}${err}` };
};

export const createEphemeralFixture = (system: System, cluster: string) => {
  const perform = createPerform(system.server.url, system.server.adminKey);
  const manager = at(system.members, 0).host;
  // A simulated machine gets its number from those that have already started.
  const oneAtATime = createConcurrencyLimit(1);
  const cleanUps: (() => Promise<void>)[] = [];

  const readHost = async (id: string) =>
    (
      await system.graphql(
        'query($id: ID!) { host(id: $id) { name status isEphemeral memberships { nodeId } node { id availability } } }',
        { id },
      )
    ).host;

  /** @returns the node's id, once the engine lists it as Ready with the label of its line. */
  const waitUntilJoined = (hostId: string, availability = 'active'): Promise<string> =>
    until(
      async () => {
        const { node } = await readHost(hostId);
        const listed = (await listNodes(manager)).find(({ ID }) => ID === node.id);
        expect(listed).toMatchObject({
          Status: { State: 'ready' },
          Spec: { Availability: availability, Labels: { pool: 'spot' } },
        });
        const { operations } = await system.graphql(
          '{ operations(filter: { open: true }) { edges { node { targets { id } } } } }',
        );
        expect(JSON.stringify(operations)).not.toContain(hostId);
        return node.id as string;
      },
      'the machine has joined',
      120_000,
    );

  /** Starts the agent of a new machine, and resolves when it has enrolled. */
  const enrol = async (
    secret: string,
    { env: extraEnv = {}, launchAgent }: { env?: NodeJS.ProcessEnv; launchAgent?: typeof startAgent } = {},
    existing?: LabHost,
  ): Promise<Omit<EphemeralMachine, 'nodeId'>> => {
    const host = existing ?? (await oneAtATime(() => system.machines.addHost()));
    await host.importImage?.();
    const path = join(system.dir, `proxy-${host.index}.sock`);
    const proxy = await createFaultProxy({ path, server: system.server.agentUrl, random: createRandom() });
    const env = { SKEP_AGENT_BOOT_ID: randomUUID(), ...extraEnv };
    const options = { dir: system.dir, host, server: proxy.url, enrolment: secret, env };
    const agent = await (host.netns === undefined
      ? startInProcessAgent({ ...options, clock: system.machines.clock })
      : (launchAgent ?? startAgent)(options));
    cleanUps.push(() => agent.end().then(proxy.close));
    const hostId = await until(async () => {
      const { hosts } = await system.graphql('{ hosts(first: 100) { edges { node { id hostname } } } }');
      return hosts.edges.find(({ node }: any) => node.hostname === host.hostname)?.node.id as string;
    }, 'the machine has enrolled');
    return { host, agent, proxy, env, hostId };
  };

  return {
    perform,
    readHost,
    waitUntilJoined,
    enrol,
    /** Its hosts get the label `pool=spot`, and are removed after a minute. */
    createLine: async (hosts = 10): Promise<{ id: string; secret: string }> => {
      const labels = [{ key: 'pool', value: 'spot' }];
      const input = { hosts, minutes: 1_440, join: { cluster, labels, ephemeralMinutes: 1 } };
      const { payload } = await perform('createEnrolment', input);
      return { id: payload.enrolment.id, secret: payload.secret };
    },
    /** Resolves when the machine has joined. */
    boot: async (...args: Parameters<typeof enrol>): Promise<EphemeralMachine> => {
      const machine = await enrol(...args);
      return { ...machine, nodeId: await waitUntilJoined(machine.hostId) };
    },
    /** The machine keeps running, but reaches neither the managers nor the server. */
    cut: async ({ host, proxy }: Pick<EphemeralMachine, 'host' | 'proxy'>): Promise<void> => {
      proxy.refuse(true);
      proxy.reset();
      await host.cut();
    },
    heal: async ({ host, proxy }: Pick<EphemeralMachine, 'host' | 'proxy'>): Promise<void> => {
      await host.heal();
      proxy.heal();
    },
    waitUntilRemoved: async ({ hostId, nodeId }: { hostId: string; nodeId?: string }): Promise<void> => {
      await until(async () => (await readHost(hostId)) === null, 'the host is removed', 180_000);
      expect((await listNodes(manager)).map(({ ID }) => ID)).not.toContain(nodeId);
    },
    /** Waits until the agent has logged this reason for not being connected. */
    waitForRefusal: ({ agent }: Pick<EphemeralMachine, 'agent'>, reason: string): Promise<unknown> =>
      until(() => readLog(agent.logPath).includes(reason), `the agent logs "${reason}"`, 60_000),
    stop: (): Promise<unknown> => Promise.all(cleanUps.map((cleanUp) => cleanUp())),
  };
};

export type EphemeralFixture = ReturnType<typeof createEphemeralFixture>;
