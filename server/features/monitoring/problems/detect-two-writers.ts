// Detects replicas that share a volume. That is an error for protected data. For other data it is a warning, and only
// if each replica had its own volume until the data of a node was abandoned.

import { formatNames } from '../../../../shared/format-names.ts';
import { groupBy } from '../../../../shared/group-by.ts';
import { mutationStep } from '../../../platform/next-step.ts';
import { skep } from '../../../platform/steps/skep.ts';
import type { Cluster } from '../../../swarm/clusters/cluster.ts';
import { formatLocalData } from '../../../swarm/nodes/impact/local-data.ts';
import { suggestConcurrentWriters } from '../../../swarm/nodes/impact/remedies.ts';
import type { DataRecord } from '../../../swarm/services/data/inventory/record.ts';
import type { DataTracker } from '../../../swarm/services/data/inventory/tracker.ts';
import { toCachedImpactService } from '../../../swarm/services/impact-state.ts';
import type { CachedService } from '../../../swarm/services/state.ts';
import { isRunning, type Task } from '../../../swarm/tasks/tasks.ts';
import { listSharedData, type MountSources } from '../overlaps/protected-mounts.ts';
import { confirmationTimeoutMs } from '../overlaps/receive.ts';
import type { DetectedProblem } from './problem.ts';

type Sources = MountSources & { dataTracker: DataTracker };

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

const detectAfterAbandonment = ({ state, dataTracker }: Sources, clusterId: string): DetectedProblem[] => {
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

const detectOnProtectedData = (
  sources: Sources,
  cluster: Cluster,
  service: CachedService,
): DetectedProblem[] => {
  const shared = listSharedData(sources, cluster, service);
  if (shared.length === 0) return [];
  const { id, name } = service;
  const places = shared.flatMap(({ mounts, nodeId, hostname }) =>
    mounts.map((mount) => ({ ...mount, nodeId, hostname })),
  );
  const nodeCount = new Set(
    sources.state
      .tasks(cluster.id, id)
      .filter(isRunning)
      .map(({ nodeId }) => nodeId),
  ).size;
  return [
    {
      kind: 'TWO_WRITERS',
      severity: 'ERROR',
      clusterId: cluster.id,
      subject: { kind: 'SERVICE', id, name },
      what: `several tasks of ${name} write to one volume`,
      summary: 'several tasks write to one volume',
      since: null,
      graceMs: places.some(({ isConfirmed }) => isConfirmed) ? 0 : confirmationTimeoutMs,
      cause: `its replicas share the ${formatNames(places.map(formatLocalData), 3)}. This can corrupt a database, and the damage may show only after a minute, or much later`,
      next: mutationStep('Run one replica on each node', skep.scaleService(name, nodeCount, id), cluster.id),
      alternative: suggestConcurrentWriters(service),
    },
  ];
};

export const detectTwoWriters = (sources: Sources, cluster: Cluster): DetectedProblem[] => {
  const errors = sources.state
    .services(cluster.id)
    .flatMap((service) => detectOnProtectedData(sources, cluster, service));
  const warnings = detectAfterAbandonment(sources, cluster.id);
  return [
    ...errors,
    ...warnings.filter(({ subject }) => !errors.some((error) => error.subject.id === subject.id)),
  ];
};
