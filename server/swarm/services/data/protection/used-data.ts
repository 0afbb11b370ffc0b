// Tells the data that a cluster protects from stale and unused volumes.

import type { Cluster } from '../../../clusters/cluster.ts';
import type { SwarmState } from '../../state.ts';
import { hasService } from '../inventory/follow-hosts.ts';
import { type DataRecord, holdsLocalData } from '../inventory/record.ts';
import type { DataTracker } from '../inventory/tracker.ts';
import { isHome } from '../locate-data.ts';
import type { PinStore } from '../pins/store.ts';
import { locateCachedData } from '../service-data.ts';

export type UsedDataDeps = { state: SwarmState; dataTracker: DataTracker };

/** Whether a service that still exists needs this data, which only one host has. */
export const isInUse = (deps: UsedDataDeps, cluster: Cluster, record: DataRecord): boolean => {
  if (!holdsLocalData(record) || !hasService(deps.state, record)) return false;
  if (record.role === 'ANONYMOUS') return record.taskId !== null;
  const service = deps.state.service(cluster.id, record.serviceId ?? '');
  // The services have not been read yet.
  if (!service) return record.role === 'HOME';
  const place = locateCachedData(deps, cluster, service).find((item) => item.record?.id === record.id);
  if (!place) return false;
  // A global service or a job can return to a node without being scaled.
  if (place.use === 'SCALED_AWAY') return service.mode !== 'REPLICATED';
  return isHome(place) || place.use === 'SUBSTITUTE';
};

/** Like `isInUse`, and also true for the data that a pin keeps for a removed service. */
export const isCurrentData = (
  deps: UsedDataDeps & { pins: PinStore },
  cluster: Cluster,
  record: DataRecord,
): boolean => {
  if (hasService(deps.state, record)) return isInUse(deps, cluster, record);
  const pin = deps.pins.find(cluster.id, record.serviceName ?? '');
  // The pin for a tie only holds tasks back.
  return (
    pin?.tie === undefined &&
    record.role === 'HOME' &&
    holdsLocalData(record) &&
    (pin?.hostIds.includes(record.hostId ?? '') ?? false)
  );
};
