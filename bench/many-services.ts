// Starts a simulated swarm with thousands of services.
import type { SimulatedEngine } from '../lab/simulated/world.ts';
import { at } from '../test/support/at.ts';
import { callDocker } from '../test/support/docker.ts';
import { type System, startSystem } from '../test/support/system.ts';
import type { MeasureContext } from './measure.ts';

export const startManyServices = async (
  context: MeasureContext,
  {
    hosts,
    count,
    replicas,
    getLabels = () => ({}),
    constraints = [],
  }: {
    hosts: number;
    count: number;
    replicas: number;
    getLabels?: (index: number) => Record<string, string>;
    constraints?: readonly string[];
  },
): Promise<{ system: System; cluster: string; manager: SimulatedEngine }> => {
  const system = await context.manage(
    () =>
      startSystem({
        processes: 'all',
        engines: { kind: 'simulated', version: '20.10', speed: 1 },
        hosts,
        // Periodic polling must not be counted as the cost of a change.
        env: { SKEP_OBJECTS_INTERVAL_MS: '600000' },
      }),
    (started) => started.stop(),
  );
  const cluster = await system.formSwarm();
  const manager = at(system.machines.world?.engines() ?? [], 0);
  // Stop the agents during setup. They would track every step, which is not being measured.
  await Promise.all(system.members.map(({ agent }) => agent.stop()));
  for (let index = 0; index < count; index += 1)
    await callDocker(manager, 'POST', '/services/create', {
      Name: `service-${index}`,
      Labels: getLabels(index),
      TaskTemplate: {
        ContainerSpec: { Image: `registry.example/team/app-${index}:1`, Env: ['MODE=live'] },
        Placement: { Constraints: constraints },
      },
      Mode: { Replicated: { Replicas: replicas } },
    });
  context.log(`${count} services are made`);
  await Promise.all(system.members.map(({ agent }) => agent.start()));
  return { system, cluster, manager };
};
