// Tells from the inventory whether a move is worth suggesting. Only the planner of moves knows whether it is possible.
import type { NodeObservation } from '../../clusters/observe/observation.ts';
import type { SwarmState } from '../state.ts';
import { type DataRecord, holdsLocalData } from './inventory/record.ts';
import type { DataTracker } from './inventory/tracker.ts';

/** All data of its service must be in named volumes on this one node, and the node must be up. */
export const seemsMovable = (
  { state, dataTracker }: { state: SwarmState; dataTracker: DataTracker },
  node: NodeObservation,
  { clusterId, serviceId, role }: DataRecord,
): boolean =>
  node.status.state === 'READY' &&
  role === 'HOME' &&
  serviceId !== null &&
  state.hasService(clusterId, serviceId) &&
  dataTracker
    .listOfService(clusterId, serviceId)
    .filter((record) => record.role !== 'OTHER' && holdsLocalData(record))
    // A move leaves out the home of a replica that was scaled away.
    .filter((record) => record.role !== 'HOME' || record.slot !== null || record.nodeId === node.id)
    .every(
      (record) =>
        record.role === 'HOME' && record.kind === 'VOLUME' && record.nodeId === node.id && !record.move,
    );
