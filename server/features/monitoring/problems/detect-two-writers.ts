// Detects replicas that had a volume each, and share one since the data of a node was abandoned. Nothing else reports
// them, because their service counts as at home wherever it runs.

import { formatNames } from '../../../../shared/format-names.ts';
import { groupBy } from '../../../../shared/group-by.ts';
import { mutationStep } from '../../../platform/next-step.ts';
import { skep } from '../../../platform/steps/skep.ts';
import { formatLocalData } from '../../../swarm/nodes/impact/local-data.ts';
import { suggestConcurrentWriters } from '../../../swarm/nodes/impact/remedies.ts';
import type { DataRecord } from '../../../swarm/services/data/inventory/record.ts';
import type { DataTracker } from '../../../swarm/services/data/inventory/tracker.ts';
import { toCachedImpactService } from '../../../swarm/services/impact-state.ts';
import type { CachedService, SwarmState } from '../../../swarm/services/state.ts';
import { isRunning, type Task } from '../../../swarm/tasks/tasks.ts';
import type { DetectedProblem } from './problem.ts';

const isAbandoned = ({ role, isExempt }: DataRecord): boolean => role === 'OTHER' && isExempt;

const listJointVolumes = (
  service: CachedService,
  records: readonly DataRecord[],
  running: readonly Task[],
): DataRecord[] => {
  const { mounts } = toCachedImpactService(service, running);
  const homes = records.filter(
    ({ role, kind, isShared }) => role === 'HOME' && kind === 'VOLUME' && !isShared,
  );
  return homes.filter(({ source, mount, nodeId }) => {
    const copies = [...homes, ...records.filter(isAbandoned)].filter((other) => other.source === source);
    return (
      mounts.some((other) => other.source === mount && other.isExclusive) &&
      copies.some(isAbandoned) &&
      // More replicas than volumes have shared one before, or were added after a warning.
      (service.replicas ?? 0) <= copies.length &&
      !mount.includes('.Slot') &&
      new Set(running.filter((task) => task.nodeId === nodeId).map(({ slot }) => slot)).size > 1
    );
  });
};

export const detectTwoWriters = (
  { state, dataTracker }: { state: SwarmState; dataTracker: DataTracker },
  clusterId: string,
): DetectedProblem[] => {
  const abandoned = dataTracker.listInCluster(clusterId).filter(isAbandoned);
  return [...groupBy(abandoned, ({ serviceId }) => serviceId ?? '')].flatMap(
    ([id, records]): DetectedProblem[] => {
      const service = state.service(clusterId, id);
      if (service?.mode !== 'REPLICATED') return [];
      const { name } = service;
      const running = state.tasks(clusterId, id).filter(isRunning);
      const joint = listJointVolumes(service, dataTracker.listOfService(clusterId, id), running);
      if (joint.length === 0) return [];
      const nodeCount = new Set(running.map(({ nodeId }) => nodeId)).size;
      const formerNodes = formatNames([...new Set(records.map(({ hostname }) => hostname))], 3);
      return [
        {
          kind: 'TWO_WRITERS',
          severity: 'WARNING',
          clusterId,
          subject: { kind: 'SERVICE', id, name },
          what: `several tasks of ${name} write to one volume`,
          summary: 'several tasks write to one volume',
          since: null,
          graceMs: 0,
          cause: `each replica had its own volume until the data on ${formerNodes} was left behind. They now share the ${formatNames(joint.map(formatLocalData), 3)}, which can corrupt a database`,
          next: mutationStep(
            'Run one replica on each node',
            skep.scaleService(name, nodeCount, id),
            clusterId,
          ),
          alternative: suggestConcurrentWriters(service),
        },
      ];
    },
  );
};
