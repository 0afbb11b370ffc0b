// Detects tasks that use a local volume, although the volume of that name is shared storage on another node. No task has
// to move for that, so the inventory records no move.

import { groupBy } from '../../../../shared/group-by.ts';
import { toLabelMap } from '../../../../shared/labels.ts';
import { sh } from '../../../../shared/shell-quote.ts';
import { nextStep } from '../../../platform/next-step.ts';
import type { Cluster } from '../../../swarm/clusters/cluster.ts';
import { suggestDisposable } from '../../../swarm/nodes/impact/remedies.ts';
import type { DataRecord } from '../../../swarm/services/data/inventory/record.ts';
import type { DataTracker } from '../../../swarm/services/data/inventory/tracker.ts';
import {
  formatHostnames,
  withNamedVolumes,
} from '../../../swarm/services/data/warnings/split-volume-warnings.ts';
import type { CachedService, SwarmState } from '../../../swarm/services/state.ts';
import { isRunning, type Task } from '../../../swarm/tasks/tasks.ts';
import type { DetectedProblem } from './problem.ts';

/** @param copies the records of one volume name, of which at least one is shared. */
const detectForVolume = (
  { id, name, clusterId, labels }: CachedService,
  running: readonly Task[],
  source: string,
  copies: readonly DataRecord[],
): DetectedProblem[] => {
  const Labels = toLabelMap(labels);
  const usesVolume = ({ spec }: Task): boolean =>
    withNamedVolumes(id, { Labels, TaskTemplate: spec }).mounts.some((mount) => mount.source === source);
  const nodeIds = new Set(running.filter(usesVolume).map(({ nodeId }) => nodeId));
  const local = copies.filter(({ isShared, nodeId }) => isShared === false && nodeIds.has(nodeId));
  const shared = copies.filter(
    ({ isShared, nodeId }) => isShared && !local.some((copy) => copy.nodeId === nodeId),
  );
  if (local.length === 0 || !shared[0]) return [];
  const summary = 'runs without its shared storage';
  return [
    {
      kind: 'DATA_LEFT_BEHIND',
      severity: 'ERROR',
      clusterId,
      subject: { kind: 'SERVICE', id, name },
      what: `${name} ${summary}`,
      summary,
      since: null,
      cause: `the volume ${source} is shared storage on ${formatHostnames(shared)}, but local on ${formatHostnames(local)}. What ${name} writes there stays on that node`,
      next: nextStep(
        `Stop ${name} and save what it wrote on ${formatHostnames(local)}. Only then replace the volume there with one that has the driver and options of the shared volume. See them on ${shared[0].hostname}`,
        sh`docker volume inspect ${source}`,
      ),
      alternative: suggestDisposable({ name }, source),
      graceMs: 0,
    },
  ];
};

/** Returns at most one finding for each service. */
export const detectSplitVolumes = (
  { state, dataTracker }: { state: SwarmState; dataTracker: DataTracker },
  { id: clusterId, nodes }: Cluster,
): DetectedProblem[] => {
  const volumes = dataTracker
    .listInCluster(clusterId)
    .filter(({ kind, nodeId }) => kind === 'VOLUME' && nodes.has(nodeId));
  const sharedNames = new Set(volumes.filter(({ isShared }) => isShared).map(({ source }) => source));
  if (!volumes.some(({ source, isShared }) => isShared === false && sharedNames.has(source))) return [];
  const copiesByName = groupBy(volumes, ({ source }) => source);
  return state
    .services(clusterId)
    .flatMap((service) =>
      service.mounts
        .flatMap(({ source }) =>
          source && sharedNames.has(source)
            ? detectForVolume(
                service,
                state.tasks(clusterId, service.id).filter(isRunning),
                source,
                copiesByName.get(source) ?? [],
              )
            : [],
        )
        .slice(0, 1),
    );
};
