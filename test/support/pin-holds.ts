// A simulated swarm whose pinned services run on one worker, with helpers to hold their pins as a late agent would.
import { expect } from 'vitest';
import { at } from './at.ts';
import { startAutomaticPinFixture } from './automatic-pins.ts';
import { callDocker, changeNode, listNodes } from './docker.ts';
import { createOutages } from './outages.ts';
import { createService } from './services.ts';
import { until } from './until.ts';

type Fields = Record<string, any>;

export type PinHoldFixture = Awaited<ReturnType<typeof startPinHoldFixture>>;

export const startPinHoldFixture = async (options: Parameters<typeof startAutomaticPinFixture>[0] = {}) => {
  const swarm = await startAutomaticPinFixture({
    engines: { kind: 'simulated', version: '28.5', speed: 10 },
    ...options,
  });
  const { system, host } = swarm;
  const outages = createOutages(system.machines);
  const home = at(swarm.workers, 0);
  const homeHost = at(system.members, 1).host;
  const findNodeId = async (hostname: string): Promise<string> =>
    (await listNodes(host)).find(({ Description }) => Description.Hostname === hostname)?.ID ??
    expect.fail(hostname);
  const setPinLabels = async (names: readonly string[], value: string, hostname = home): Promise<void> =>
    changeNode(host, await findNodeId(hostname), ({ Labels }) => ({
      Labels: { ...Labels, ...Object.fromEntries(names.map((name) => [`skep.pin.${name}`, value])) },
    }));
  const waitForTask = (name: string, what: string, matches: (task: Fields) => unknown): Promise<Fields> =>
    until(
      async () => {
        const tasks: Fields[] = await swarm.listTasks(name);
        return tasks.find(matches) ?? expect.fail(JSON.stringify(tasks.map(({ Status }) => Status)));
      },
      `${name} has ${what}`,
      60_000,
    );
  return {
    ...swarm,
    outages,
    home,
    homeHost,
    findNodeId,
    setPinLabels,
    waitForTask,
    /** Creates a service with a volume on the first worker. */
    createOnHome: async (
      name: string,
      { restartPolicy = {}, graceSeconds = 1, constraint = `node.hostname==${home}` }: Fields = {},
    ): Promise<void> => {
      await createService(host, {
        name,
        updateConfig: { Monitor: 1e9 },
        container: {
          Mounts: [{ Type: 'volume', Source: `${name}_data`, Target: '/data' }],
          StopGracePeriod: graceSeconds * 1e9,
        },
        template: {
          Placement: { Constraints: [constraint] },
          RestartPolicy: { Condition: 'any', Delay: 1e9, ...restartPolicy },
        },
      });
      await swarm.waitUntilOn(name, home);
    },
    pin: (name: string) => swarm.run('pinService', { service: name, hosts: [home] }),
    /** Lets the node return with its pins not held, and holds them once the replacements are assigned. */
    holdLate: async (names: readonly string[]): Promise<void> => {
      const unblockers = names.map(outages.blockStops);
      await outages.cut(home);
      await outages.restore(home);
      await setPinLabels(names, 'true');
      await setPinLabels(names, 'held');
      for (const name of names)
        await waitForTask(name, 'a rejected task', ({ Status }) => Status.State === 'rejected');
      for (const unblock of unblockers) unblock();
      for (const name of names)
        await waitForTask(name, 'a stopped task', ({ Status }) => Status.State === 'shutdown');
      await setPinLabels(names, 'true');
    },
    /** Kills the running task of the service, and returns once Swarm has reacted. */
    crash: async (name: string): Promise<void> => {
      const isRunning = ({ Status, DesiredState }: Fields) =>
        Status.State === 'running' && DesiredState === 'running';
      const { ID, Status } = await waitForTask(name, 'a running task', isRunning);
      await callDocker(homeHost, 'POST', `/containers/${Status.ContainerStatus.ContainerID}/kill`);
      await waitForTask(name, 'a failed task', (task) => task.ID === ID && task.DesiredState === 'shutdown');
    },
    /** Returns the states of the server's operations with this action on the service. */
    listOperations: async (action: string, name: string): Promise<string[]> => {
      const { operations } = await system.graphql(
        '{ operations(first: 100) { edges { node { action state targets { name } } } } }',
      );
      return operations.edges
        .map(({ node }: Fields) => node)
        .filter(
          (item: Fields) => item.action === action && item.targets.some((to: Fields) => to.name === name),
        )
        .map(({ state }: Fields) => state);
    },
  };
};
