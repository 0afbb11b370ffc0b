// Notes once for each cluster that it has local data, and does not protect it.
import { mutationStep } from '../../../platform/next-step.ts';
import { skep } from '../../../platform/steps/skep.ts';
import type { Cluster } from '../../../swarm/clusters/cluster.ts';
import { protectsData } from '../../../swarm/clusters/cluster.ts';
import { isInUse, type UsedDataDeps } from '../../../swarm/services/data/protection/used-data.ts';
import type { DetectedProblem } from './problem.ts';

export const detectUnprotectedData = (deps: UsedDataDeps, cluster: Cluster): DetectedProblem[] => {
  const { id, name, adoptedAt } = cluster;
  if (protectsData(cluster) || adoptedAt === null) return [];
  if (!deps.dataTracker.listInCluster(id).some((record) => isInUse(deps, cluster, record))) return [];
  return [
    {
      kind: 'DATA_UNPROTECTED',
      severity: 'NOTE',
      clusterId: id,
      subject: { kind: 'CLUSTER', id, name },
      what: `${name} does not protect its data`,
      since: null,
      graceMs: 0,
      cause: 'its services have local data, and a script that puts this data at risk gets only a warning',
      next: mutationStep(
        'Protect the cluster, which pins its services to their data',
        skep.setProtection(cluster, 'FULL'),
      ),
    },
  ];
};
