// Finds the node on which a scheduled service of a lost cluster has its data.

import { carryOverPin } from '../../../../shared/service-pins.ts';
import type { ObservedNode } from '../../../swarm/clusters/cluster.ts';
import { matchesAllConstraints } from '../../../swarm/tasks/constraints.ts';
import type { LostService } from './lost-state.ts';

/**
 * Docker deletes the tasks of a service that is scaled to 0, so without a task its constraints decide.
 * @returns null if the service could run on several nodes, and no run is known.
 */
export const findScheduledDataNode = (
  { spec, engineSpec, tasks }: LostService,
  nodes: readonly ObservedNode[],
): { nodeId: string; hasRun: boolean } | null => {
  const lastRun = tasks
    .filter(({ containerId }) => containerId !== null)
    .sort((a, b) => Date.parse(a.createdAt) - Date.parse(b.createdAt))
    .at(-1);
  if (lastRun?.nodeId) return { nodeId: lastRun.nodeId, hasRun: true };
  const constraints = carryOverPin(engineSpec, spec).TaskTemplate?.Placement?.Constraints ?? [];
  const [only, ...others] = nodes.filter((node) => matchesAllConstraints(constraints, node));
  return only && others.length === 0 ? { nodeId: only.id, hasRun: false } : null;
};
