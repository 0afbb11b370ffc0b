// Finds the services whose tasks already wait for nodes that are down or drained. All functions are pure.

import { formatNames } from '../../../../shared/format-names.ts';
import { followsPin } from '../../../../shared/service-pins.ts';
import type { ServiceImpact } from '../../../operations/service-impact.ts';
import type { ClusterModel } from './cluster-model.ts';

/** Returns the services that have no task on a node, and can run only on these nodes. */
export const findStrandedServices = (model: ClusterModel, nodeIds: readonly string[]): ServiceImpact[] => {
  const lost = new Set(nodeIds.map((id) => model.positions.get(id)));
  return [...model.waitingTasks].flatMap(([{ spec, tasks }, count]): ServiceImpact[] => {
    const eligible = model.getEligible(spec);
    const isTied = eligible.length > 0 && eligible.every((at) => lost.has(at) && !model.schedulable[at]);
    if (tasks.length > 0 || !isTied) return [];
    const hostnames = eligible.map((at) => model.getNode(at).hostname);
    const reason = `it ${followsPin(spec) ? 'is pinned to' : 'can run only on'} ${formatNames(hostnames, 3)}`;
    return [
      {
        serviceId: spec.id,
        name: spec.name,
        mode: spec.mode,
        fate: 'UNPLACEABLE',
        isCertain: true,
        summary: `Stays down: ${reason}`,
        runningBefore: 0,
        minRunning: 0,
        tasksStopping: 0,
        tasksMoving: 0,
        tasksUnplaced: count,
        likelyNodes: [],
        localData: [],
        isTied,
        ...(followsPin(spec) && { pinnedTo: hostnames }),
        reason,
        unchecked: [],
      },
    ];
  });
};
