// Lists this host's volumes and the containers that mount them, without measuring anything.

import type { ResultOf } from '../../protocol/results.ts';
import { copyLabel } from '../../protocol/volume-transfer.ts';
import type { Engine } from '../engine/engine.ts';
import { listContainers } from '../volumes/holders.ts';

type Volume = ResultOf<'ReadVolumes'>['volumes'][number];

export async function readVolumes(engine: Engine): Promise<ResultOf<'ReadVolumes'>> {
  const { Volumes } = await engine.volumes();
  const containers = Volumes.length === 0 ? [] : await listContainers(engine);
  const volumes = new Map(
    Volumes.map(({ Name, Driver, Labels, CreatedAt }): [string, Volume] => [
      Name,
      {
        name: Name,
        driver: Driver,
        stack: Labels['com.docker.stack.namespace'] ?? null,
        copiedBy: Labels[copyLabel] ?? null,
        createdAt: CreatedAt,
        containers: [],
      },
    ]),
  );
  for (const { Id, Names, Labels, Mounts, State } of containers)
    for (const { Name, Destination } of Mounts ?? [])
      volumes.get(Name ?? '')?.containers.push({
        name: (Names[0] ?? Id.slice(0, 12)).replace(/^\//, ''),
        serviceId: Labels['com.docker.swarm.service.id'] ?? null,
        target: Destination,
        isRunning: State === 'running' || State === 'paused',
      });
  return { volumes: [...volumes.values()] };
}
