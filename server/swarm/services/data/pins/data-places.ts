// Selects the places of a service's data that a pin must include.
import type { Cluster } from '../../../clusters/cluster.ts';
import { hasNotEnded, isEnding } from '../../../tasks/tasks.ts';
import type { ServiceRead } from '../../read.ts';
import type { DataTracker } from '../inventory/tracker.ts';
import { type DataPlace, isHome, isLocal } from '../locate-data.ts';
import { locateServiceData, type ServiceWithSpec } from '../service-data.ts';

/** Returns the ids of the nodes on which the service has a task. */
export const listOccupiedNodeIds = (read: Pick<ServiceRead, 'tasks'> | null): string[] => [
  ...new Set(
    (read?.tasks ?? []).flatMap((task) => (hasNotEnded(task) && !isEnding(task) && task.nodeId) || []),
  ),
];

/** @param read null if the service was removed. */
export const listDataPlaces = (
  dataTracker: Pick<DataTracker, 'listInCluster'>,
  cluster: Cluster,
  name: string,
  read: ServiceWithSpec | null,
): DataPlace[] =>
  locateServiceData(dataTracker, cluster, read ?? name)
    .filter((place) => isHome(place) || place.use === 'CANDIDATE')
    .filter((place) => (read ? isLocal(place) : place.content === 'DATA'));
