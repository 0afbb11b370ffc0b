// Names the tasks on a cut-off node that write to shared storage, as their replacements do.

import { quoteForShell } from '../../../../shared/shell-quote.ts';
import { formatNames } from '../../../platform/format-names.ts';
import { nextStep } from '../../../platform/next-step.ts';
import type { NodeObservation } from '../../../swarm/clusters/observe/observation.ts';
import { formatMount } from '../../../swarm/nodes/impact/local-data.ts';
import type { DataTracker } from '../../../swarm/services/data/inventory/tracker.ts';
import { toCachedImpactService } from '../../../swarm/services/impact-state.ts';
import type { SwarmState } from '../../../swarm/services/state.ts';
import type { CauseAndSteps } from './detect-nodes.ts';

/** If there are such tasks, stopping them becomes the first step. */
export const addCutOffWriters = (
  { state, dataTracker }: { state: SwarmState; dataTracker: DataTracker },
  clusterId: string,
  node: NodeObservation,
  explanation: CauseAndSteps,
): CauseAndSteps => {
  const writers = state.services(clusterId).flatMap((service) => {
    if (service.mode !== 'REPLICATED' || service.mounts.length === 0) return [];
    const tasks = state.tasks(clusterId, service.id);
    // The managers keep the last state that the node has reported.
    const running = tasks.filter((task) => task.state === 'RUNNING');
    const isReplaced = (slot: number | null): boolean =>
      running.some((task) => task.slot === slot && task.nodeId !== node.id);
    const containers = running.flatMap(({ nodeId, slot, containerId }) =>
      nodeId === node.id && containerId && isReplaced(slot) ? [containerId.slice(0, 12)] : [],
    );
    if (containers.length === 0) return [];
    const homes = dataTracker.listHomes(clusterId).get(service.id) ?? [];
    const shared = toCachedImpactService(service, tasks).mounts.find(
      ({ isExclusive, isDeclaredShared, source }) =>
        isExclusive && (homes.find(({ mount }) => mount === source)?.isShared ?? isDeclaredShared),
    );
    return shared ? [{ text: `${service.name} (${formatMount(shared)})`, containers }] : [];
  });
  if (writers.length === 0) return explanation;
  return {
    cause: `${explanation.cause}. Old and new tasks may write to the same storage: ${formatNames(
      writers.map(({ text }) => text),
      3,
    )}`,
    next: nextStep(
      `Stop the old tasks on ${node.hostname}`,
      `docker stop ${writers
        .flatMap(({ containers }) => containers)
        .map(quoteForShell)
        .join(' ')}`,
    ),
    alternative: explanation.next,
  };
};
