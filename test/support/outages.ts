// Takes simulated nodes Down and brings them back. From its creation on, tasks stop and restart in SwarmKit's order.
import { expect } from 'vitest';
import type { Machines } from '../../lab/machines.ts';
import { until } from './until.ts';

export type Outages = ReturnType<typeof createOutages>;

export const createOutages = ({ world }: Pick<Machines, 'world'>) => {
  if (!world) throw new Error('outages need simulated engines');
  const controls = world.simulateOutages();
  const findEngine = (hostname: string) =>
    world.engines().find((engine) => engine.hostname === hostname) ?? expect.fail(`no engine ${hostname}`);
  const findNode = (hostname: string) =>
    world
      .clusters()
      .flatMap(({ nodes }) => nodes)
      .findLast((node) => node.hostname === hostname);
  const waitForState = async (state: string, hostnames: readonly string[]): Promise<void> => {
    const isReached = () => hostnames.every((hostname) => findNode(hostname)?.state === state);
    await until(isReached, `${hostnames.join(', ')}: ${state}`, 60_000);
  };
  const takeDown = async (
    fault: 'cut' | 'pause' | 'powerOff',
    hostnames: readonly string[],
  ): Promise<void> => {
    await Promise.all(hostnames.map((hostname) => findEngine(hostname)[fault]()));
    await waitForState('down', hostnames);
  };
  return {
    ...controls,
    /** Cuts the nodes off and waits until they are Down. Their containers run on, and their agents stay connected. */
    cut: (...hostnames: string[]) => takeDown('cut', hostnames),
    /** Like `cut`, but freezes dockerd. */
    stall: (...hostnames: string[]) => takeDown('pause', hostnames),
    /** Like `cut`, but the containers end. */
    powerOff: (...hostnames: string[]) => takeDown('powerOff', hostnames),
    /** Ends any of these faults and waits until the nodes are Ready. */
    restore: async (...hostnames: string[]): Promise<void> => {
      for (const engine of hostnames.map(findEngine)) {
        await engine.heal();
        await engine.resume();
        await engine.start();
      }
      await waitForState('ready', hostnames);
    },
    /** Returns the value of the service's pin label on a node, also without a reachable manager. */
    readPinLabel: (service: string, hostname: string): string | undefined =>
      findNode(hostname)?.labels[`skep.pin.${service}`],
  };
};
