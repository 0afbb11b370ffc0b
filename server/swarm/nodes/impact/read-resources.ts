// Queries the agents for the services' volumes, bind sources and images on their hosts.
import { maxLocalResources } from '../../../../protocol/commands.ts';
import type { ResultOf } from '../../../../protocol/results.ts';
import type { HostDeps } from '../../../hosts/deps.ts';
import { ignoreFailure } from '../../../platform/failure.ts';
import { mapInSlices, startInSlices } from '../../../platform/time-slices.ts';
import type { ManagerDeps } from '../../clusters/managers/query-manager.ts';
import { expandSource, type HostResources, type StorageMount } from './local-data.ts';
import { needsImageCheck } from './obstacles.ts';
import type { ImpactService, ImpactState, ImpactTask } from './state.ts';

export type ResourceDeps = Pick<HostDeps, 'hosts'> & Pick<ManagerDeps, 'commands'>;

/** A host that is slower counts as unchecked. */
const resourcesTimeoutMs = 3_000;

type MountQuery = { service: ImpactService; mount: StorageMount; slots: readonly (number | null)[] };

/** Returns null if the node's agent is not connected, is too old or may not read the disk. */
export const readNodeResources = async (
  { hosts, commands }: ResourceDeps,
  nodeId: string,
  body: Record<'volumes' | 'paths' | 'images', string[]>,
): Promise<ResultOf<'ReadLocalResources'> | null> => {
  const host = hosts.findByNode(nodeId);
  if (!host?.report?.allow.includes('ReadLocalResources') || host.status !== 'CONNECTED') return null;
  if (Object.values(body).some(({ length }) => length > maxLocalResources)) return null;
  return commands
    .read(host.id, { kind: 'ReadLocalResources', ...body }, resourcesTimeoutMs)
    .catch(ignoreFailure);
};

/**
 * A node that could not be read is missing from the result.
 * @param services the services whose tasks may move.
 */
export const readHostResources = async (
  deps: ResourceDeps,
  { nodes, tasks }: Pick<ImpactState, 'nodes'> & { tasks: readonly Pick<ImpactTask, 'serviceId' | 'slot'>[] },
  services: readonly ImpactService[],
): Promise<Map<string, HostResources>> => {
  const images = [...new Set(services.map(({ image }) => image).filter(needsImageCheck))];
  const mountQueries = (
    await mapInSlices(services, (service): MountQuery[] =>
      service.mounts
        .filter(({ holdsData, mustExist }) => holdsData || mustExist)
        .map((mount) => ({
          service,
          mount,
          slots: mount.source.includes('{{')
            ? tasks.filter(({ serviceId }) => serviceId === service.id).map(({ slot }) => slot)
            : [null],
        })),
    )
  ).flat();
  const resources = new Map<string, HostResources>();
  if (images.length + mountQueries.length === 0) return resources;
  const devices = mountQueries.flatMap(({ mount }) => mount.device ?? []);
  await startInSlices(nodes, async (node) => {
    const sources = { VOLUME: new Set<string>(), BIND: new Set(devices) };
    for (const { service, mount, slots } of mountQueries)
      for (const slot of slots) sources[mount.kind].add(expandSource(mount.source, { service, node, slot }));
    const body = { volumes: [...sources.VOLUME], paths: [...sources.BIND], images };
    const found = await readNodeResources(deps, node.id, body);
    if (found)
      resources.set(node.id, {
        volumes: new Map(found.volumes.map((volume) => [volume.name, volume])),
        paths: new Map([
          ...found.paths.map(({ path, state }) => [path, state] as const),
          ...(found.unseenLocalPaths ?? []).map((path) => [path, 'LOCAL'] as const),
        ]),
        unseenPaths: new Set(found.unseenLocalPaths),
        images: new Map(found.images.map((image) => [image.name, image])),
      });
  });
  return resources;
};
