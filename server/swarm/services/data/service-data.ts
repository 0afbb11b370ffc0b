// Locates the data of a service that was just read, or that is in the cache.
import type { Cluster } from '../../clusters/cluster.ts';
import type { StorageMount } from '../../nodes/impact/local-data.ts';
import { toImpactService } from '../../nodes/impact/state.ts';
import { hasNotEnded, isEnding, type Task } from '../../tasks/tasks.ts';
import { toCachedImpactService } from '../impact-state.ts';
import { toSpecChange } from '../options.ts';
import type { ServiceRead } from '../read.ts';
import type { CachedService, SwarmState } from '../state.ts';
import type { HomeContext } from './inventory/homes.ts';
import type { DataTracker } from './inventory/tracker.ts';
import { type DataPlace, locateData } from './locate-data.ts';

export type ServiceWithSpec = Pick<ServiceRead, 'service' | 'tasks'> & {
  stored: Pick<ServiceRead['stored'], 'spec'>;
};

const isDesired = (task: Task): boolean => hasNotEnded(task) && !isEnding(task);

/** Only tasks have the options of the mounts, but a service may have no task. */
export const listCachedMounts = (service: CachedService, tasks: readonly Task[]): readonly StorageMount[] => {
  if (tasks.length > 0) return toCachedImpactService(service, tasks).mounts;
  const { id, image, labels, mounts } = service;
  return toImpactService(id, toSpecChange({ image, labels, mounts })).mounts;
};

/**
 * @param read only the name if the service was removed.
 * @param resources what the hosts have just reported.
 */
export const locateServiceData = (
  dataTracker: Pick<DataTracker, 'listInCluster'>,
  { id, nodes }: Pick<Cluster, 'id'> & Pick<HomeContext, 'nodes'>,
  read: ServiceWithSpec | string,
  resources?: HomeContext['resources'],
): DataPlace[] => {
  const records = dataTracker.listInCluster(id);
  if (typeof read === 'string') return locateData(read, { tasks: [], nodes, records });
  const service = { ...toImpactService(read.service.id, read.stored.spec), replicas: read.service.replicas };
  return locateData(service, { tasks: read.tasks.filter(isDesired), nodes, records, resources });
};

/** Uses only the service's own records, so it is cheap enough to call for every service. */
export const locateCachedData = (
  { state, dataTracker }: { state: SwarmState; dataTracker: DataTracker },
  { id, nodes }: Cluster,
  service: CachedService,
  tasks: readonly Task[] = state.tasks(id, service.id),
): DataPlace<Task>[] =>
  locateData(
    { ...service, mounts: listCachedMounts(service, tasks) },
    { tasks: tasks.filter(isDesired), nodes, records: dataTracker.listOfService(id, service.id) },
  );
