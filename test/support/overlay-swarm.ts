// A simulated swarm whose agents probe each other, with a global service on an overlay network.
import { onTestFinished } from 'vitest';
import type { DropRule } from '../../lab/simulated/model.ts';
import { at } from './at.ts';
import { callDocker } from './docker.ts';
import { engines } from './engines.ts';
import { createPerform } from './perform.ts';
import { createProblemLog } from './problem-log.ts';
import { createAdminCli } from './skep.ts';
import { startSystem } from './system.ts';
import { until } from './until.ts';

export type OverlaySwarm = Awaited<ReturnType<typeof startOverlaySwarm>>;

/** The hosts are named n1, n2 and so on, and n1 is the manager. */
export const startOverlaySwarm = async (options: Partial<Parameters<typeof startSystem>[0]> = {}) => {
  const system = await startSystem({ engines, prefix: 'n', hasOverlay: true, ...options });
  const overlay = system.machines.world?.simulateOverlay().state;
  if (!overlay) throw new Error('this needs simulated engines');
  const cluster = await system.formSwarm();
  const getMember = (name: string) => at(system.members, Number(name.slice(1)) - 1);
  const getAddress = (name: string): string => getMember(name).host.address;
  const manager = getMember('n1').host;
  const network = await callDocker<{ Id: string }>(manager, 'POST', '/networks/create', {
    Name: 'back',
    Driver: 'overlay',
  });
  const skep = createAdminCli(system);

  /** Returns the cause of each node that is not healthy, by its name. */
  const readCauses = async (): Promise<Record<string, string>> => {
    const { nodes } = await system.graphql('{ nodes { edges { node { hostname health { cause } } } } }');
    return Object.fromEntries(
      nodes.edges.flatMap(({ node }: any) => (node.health.cause ? [[node.hostname, node.health.cause]] : [])),
    );
  };

  const waitForTasks = (names: readonly string[], count: number): Promise<unknown> =>
    until(async () => {
      const { nodes } = await system.graphql('{ nodes { edges { node { hostname runningTaskCount } } } }');
      return nodes.edges.every(
        ({ node }: any) => !names.includes(node.hostname) || node.runningTaskCount === count,
      );
    }, `${names} run ${count} tasks each`);
  const allNames = system.members.map((_, index) => `n${index + 1}`);

  return {
    system,
    overlay,
    cluster,
    skep,
    problems: createProblemLog(system, skep),
    perform: createPerform(system.server.url, system.server.adminKey),
    getMember,
    getAddress,
    readCauses,
    waitForTasks,
    deploy: async (): Promise<void> => {
      await callDocker(manager, 'POST', '/services/create', {
        Name: 'web',
        Mode: { Global: {} },
        TaskTemplate: { ContainerSpec: { Image: 'bb:1' }, Networks: [{ Target: network.Id }] },
      });
      await waitForTasks(allNames, 1);
    },
    undeploy: async (): Promise<void> => {
      await callDocker(manager, 'DELETE', '/services/web');
      await waitForTasks(allNames, 0);
    },
    /** `from` and `to` are names. Returns a function that removes the rule. */
    drop: ({ from, to, ...rest }: DropRule): (() => void) => {
      const rule = { ...rest, ...(from && { from: getAddress(from) }), ...(to && { to: getAddress(to) }) };
      const remove = (): void => void overlay.rules.delete(rule);
      overlay.rules.add(rule);
      onTestFinished(remove);
      return remove;
    },
    /** Waits until a host has received probes that many times. */
    waitForProbes: async (name: string, times: number): Promise<void> => {
      for (let count = 0; count < times; count++) {
        const before = overlay.received.get(getAddress(name));
        await until(() => overlay.received.get(getAddress(name)) !== before, `${name} is probed`, 60_000);
      }
    },
  };
};
