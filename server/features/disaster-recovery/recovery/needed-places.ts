// Selects the places of its data that a service of a lost cluster needs. A rebuild and its advice both decide by this.
import type { ObservedNode } from '../../../swarm/clusters/cluster.ts';
import { toImpactService } from '../../../swarm/nodes/impact/state.ts';
import type { DataRecord } from '../../../swarm/services/data/inventory/record.ts';
import { type DataPlace, type DataUse, locateData } from '../../../swarm/services/data/locate-data.ts';
import type { Task } from '../../../swarm/tasks/tasks.ts';
import type { LostService } from './lost-state.ts';

export type TaskLocation = Pick<Task, 'nodeId' | 'slot'>;

const isNeededWithoutTask: Record<DataUse, boolean> = {
  IN_USE: true,
  AWAITED: true,
  LEFT_BEHIND: true,
  SUBSTITUTE: true,
  SCALED_AWAY: false,
  UNMOUNTED: false,
  ANONYMOUS: false,
  STALE: false,
  GIVEN_UP: false,
  CANDIDATE: false,
};

/** @param records those of the service. */
export const listNeededPlaces = (
  { id, spec, isScheduled }: LostService,
  tasks: readonly TaskLocation[],
  lostNodes: readonly ObservedNode[],
  records: readonly DataRecord[],
): DataPlace[] => {
  const service = { ...toImpactService(id, spec), replicas: spec.Mode?.Replicated?.Replicas ?? 0 };
  const nodes = new Map(lostNodes.map((node) => [node.id, node]));
  return locateData(service, { tasks, nodes, records }).filter((place) => {
    // Data on a node that was removed earlier counts only if the service still waited for it.
    if (!nodes.has(place.nodeId)) return place.use === 'AWAITED' && place.content === 'DATA';
    // A short run leaves no home, but a scan may have seen its container on the volume.
    if (isScheduled && place.use === 'CANDIDATE') return true;
    return place.tasks.length > 0 || isNeededWithoutTask[place.use];
  });
};
