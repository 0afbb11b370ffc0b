// Starts a small simulated swarm with everything that runs unasked: full protection, automatic pins and probes.
import { at } from '../test/support/at.ts';
import { createService, writingCommand } from '../test/support/services.ts';
import { type System, startSystem } from '../test/support/system.ts';
import { until } from '../test/support/until.ts';
import { buildInProcessBundles } from './in-process-build.ts';
import type { MeasureContext } from './measure.ts';
import { protectCluster } from './server.ts';

/** Creates a service with a local volume as `docker service create` does, and waits for its automatic pin. */
export const createPinnedService = async (system: System, name: string): Promise<void> => {
  await createService(at(system.members, 0).host, {
    name,
    command: writingCommand,
    container: { Mounts: [{ Type: 'volume', Source: name, Target: '/data' }] },
    updateConfig: { Monitor: 1e9 },
  });
  await until(
    async () => {
      const { service } = await system.graphql('query($id: ID!) { service(id: $id) { constraints } }', {
        id: name,
      });
      return service?.constraints.includes(`node.labels.skep.pin.${name}==true`);
    },
    `${name} is pinned`,
    120_000,
    500,
  );
};

/**
 * Only the server is a separate process, because simulated hosts can probe each other only from within this one. The
 * first of the services has a pinned volume.
 */
export const startProtectedSwarm = async (
  { manage }: Pick<MeasureContext, 'manage'>,
  {
    hosts,
    managers = 1,
    services,
    env = {},
  }: { hosts: number; managers?: number; services: number; env?: NodeJS.ProcessEnv },
): Promise<System> => {
  await buildInProcessBundles();
  const system = await manage(
    () =>
      startSystem({
        processes: 'server',
        syncClocks: false,
        hasOverlay: true,
        engines: { kind: 'simulated', version: '28.5', speed: 1 },
        hosts,
        env: { SKEP_LOG_LEVEL: 'info', ...env },
      }),
    (started) => started.stop(),
  );
  system.machines.world?.createTaskVolumes();
  await protectCluster(system, await system.formSwarm({ managers }));
  for (let index = 1; index < services; index += 1)
    await createService(at(system.members, 0).host, {
      name: `app-${index}`,
      replicas: 2,
      endpoint: { Ports: [{ TargetPort: 80, PublishedPort: 8_000 + index }] },
    });
  await createPinnedService(system, 'db');
  return system;
};
