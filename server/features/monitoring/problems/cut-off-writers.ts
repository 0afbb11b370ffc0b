// Names the tasks on a cut-off node that write to shared storage, as their replacements do.

import { formatNames } from '../../../../shared/format-names.ts';
import { quoteForShell } from '../../../../shared/shell-quote.ts';
import type { NodeObservation } from '../../../swarm/clusters/observe/observation.ts';
import type { DataTracker } from '../../../swarm/services/data/inventory/tracker.ts';
import { findContestedMount } from '../../../swarm/services/data/old-task-reader.ts';
import type { SwarmState } from '../../../swarm/services/state.ts';
import { suggestKillingOldWriters } from '../../../swarm/tasks/old-tasks.ts';
import type { CauseAndSteps } from './detect-nodes.ts';

/** If there are such tasks, ending them becomes the first step. */
export const addCutOffWriters = (
  sources: { state: SwarmState; dataTracker: DataTracker },
  clusterId: string,
  node: NodeObservation,
  explanation: CauseAndSteps,
): CauseAndSteps => {
  const { state } = sources;
  const writers = state.services(clusterId).flatMap(({ id: serviceId, name: serviceName, mounts }) =>
    (mounts.length === 0 ? [] : state.tasks(clusterId, serviceId)).flatMap((task) => {
      // The managers keep the last state that the node has reported.
      if (task.nodeId !== node.id || task.state !== 'RUNNING' || !task.containerId) return [];
      const mount = findContestedMount(sources, clusterId, [], { taskId: task.id, serviceId, serviceName });
      return mount === null ? [] : [{ serviceName, mount, container: task.containerId.slice(0, 12) }];
    }),
  );
  if (writers.length === 0) return explanation;
  const formatDistinct = (texts: readonly string[]): string => formatNames([...new Set(texts)], 3);
  const storage = formatDistinct(writers.map(({ serviceName, mount }) => `${serviceName} (${mount})`));
  return {
    cause: `${explanation.cause}. Old and new tasks may write to the same storage: ${storage}`,
    next: suggestKillingOldWriters(
      formatDistinct(writers.map(({ serviceName }) => serviceName)),
      node.hostname,
      `docker kill ${writers
        .map(({ container }) => container)
        .map(quoteForShell)
        .join(' ')}`,
    ),
    alternative: explanation.next,
  };
};
