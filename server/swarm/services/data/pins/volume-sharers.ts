// Finds the services that mount the same named volume as another one, but use it on a different node.

import type { Cluster } from '../../../clusters/cluster.ts';
import type { CachedService, SwarmState } from '../../state.ts';
import type { DataTracker } from '../inventory/tracker.ts';
import type { DataPlace } from '../locate-data.ts';
import { isHome, isLocal } from '../locate-data.ts';
import { locateCachedData } from '../service-data.ts';

const indexes = new WeakMap<readonly CachedService[], ReadonlyMap<string, readonly CachedService[]>>();

/** Global services are left out, because they use the volume of each node on purpose. */
const listMountingServices = (
  services: readonly CachedService[],
  volume: string,
): readonly CachedService[] => {
  const cached = indexes.get(services);
  if (cached) return cached.get(volume) ?? [];
  const index = new Map<string, CachedService[]>();
  for (const service of services.filter(({ mode }) => !mode.startsWith('GLOBAL')))
    for (const { source } of service.mounts) {
      if (!source) continue;
      const users = index.get(source) ?? [];
      index.set(source, users);
      users.push(service);
    }
  indexes.set(services, index);
  return index.get(volume) ?? [];
};

/** Returns another service with one of these volumes, and its copy on a node that has none of the places. */
export const findSeparatedSharer = (
  deps: { state: SwarmState; dataTracker: DataTracker },
  cluster: Cluster,
  serviceId: string,
  places: readonly DataPlace[],
): { name: string; copy: DataPlace } | null => {
  const volumes = places.filter(({ kind }) => kind === 'VOLUME');
  const isOtherCopy = (copy: DataPlace): boolean =>
    volumes.some(({ source }) => source === copy.source) &&
    !volumes.some(({ nodeId }) => nodeId === copy.nodeId);
  for (const { mount } of volumes)
    for (const other of listMountingServices(deps.state.services(cluster.id), mount)) {
      if (other.id === serviceId) continue;
      const copy = locateCachedData(deps, cluster, other).filter(isHome).filter(isLocal).find(isOtherCopy);
      if (copy) return { name: other.name, copy };
    }
  return null;
};
