// Decides whether a task may have left data on an absent host since Skep last read that host's volumes.

import { toLabelMap } from '../../../../shared/labels.ts';
import type { TaskSpec } from '../../../../shared/service-spec.ts';
import { maxClockSkewMs } from '../../../swarm/clusters/line-attempts.ts';
import {
  classifyMounts,
  expandSource,
  hasPerTaskVolume,
  type StorageMount,
} from '../../../swarm/nodes/impact/local-data.ts';
import { holdsLocalData } from '../../../swarm/services/data/inventory/record.ts';
import type { DataTracker } from '../../../swarm/services/data/inventory/tracker.ts';
import type { CachedService } from '../../../swarm/services/state.ts';
import { hasNotEnded, type Task } from '../../../swarm/tasks/tasks.ts';

type ScannedNode = { id: string; hostname: string; scannedAt: Date };

/** A task in any other state may have started, even if its node did not live to report that. */
const neverStartedStates: ReadonlySet<string> = new Set(['NEW', 'PENDING', 'REJECTED']);

const isUnscanned = (dataTracker: DataTracker, task: Task, scannedAt: Date): boolean => {
  if (neverStartedStates.has(task.state) || dataTracker.isScanned(task)) return false;
  if (hasNotEnded(task) && task.state !== 'RUNNING') return true;
  const changedAtMs = Math.max(Date.parse(task.stateAt), Date.parse(task.createdAt));
  return changedAtMs >= scannedAt.getTime() - maxClockSkewMs;
};

/** Follows the inventory, which leaves out the bind mounts of global services and jobs. */
const isDataMount = ({ mode }: CachedService, { kind, holdsData, isDeclaredShared }: StorageMount): boolean =>
  holdsData && !isDeclaredShared && (kind === 'VOLUME' || mode === 'REPLICATED');

export const mayHaveUnscannedData = (
  dataTracker: DataTracker,
  service: CachedService,
  task: Task,
  node: ScannedNode,
): boolean => {
  if (!isUnscanned(dataTracker, task, node.scannedAt)) return false;
  const mounts = (task.spec as TaskSpec).ContainerSpec?.Mounts ?? [];
  const labels = toLabelMap(service.labels);
  const records = dataTracker.listOnNode(node.id);
  // A volume that was empty may have been filled. For any other, its record decides.
  const isRecorded = ({ source: template }: StorageMount): boolean => {
    const source = expandSource(template, { service, node, slot: task.slot });
    return records.some((record) => record.source === source && !record.isEmpty);
  };
  if (classifyMounts(mounts, labels).some((mount) => isDataMount(service, mount) && !isRecorded(mount)))
    return true;
  // The anonymous volumes of an ended task are no data. No spec names those of an image, but other tasks show them.
  return (
    hasNotEnded(task) &&
    (hasPerTaskVolume(mounts, labels) ||
      dataTracker
        .listOfService(service.clusterId, service.id)
        .some((record) => record.role === 'ANONYMOUS' && holdsLocalData(record)))
  );
};
