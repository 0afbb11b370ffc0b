// Assesses the next release of a stack at the end of a deployment, when its tasks and pins are known.

import type { Warning } from '../../../operations/operation.ts';
import type { Cluster } from '../../../swarm/clusters/cluster.ts';
import { getStackName } from '../../../swarm/clusters/object-rules/stack-scope.ts';
import { warnAboutNextRelease } from '../../../swarm/services/data/warnings/next-release-warning.ts';
import { toCachedImpactService } from '../../../swarm/services/impact-state.ts';
import type { AutomaticPinDeps } from './validate.ts';

export const warnAboutDeployedRelease = async (
  deps: AutomaticPinDeps,
  cluster: Cluster,
  stack: string,
): Promise<Warning[]> => {
  const services = deps.state
    .services(cluster.id)
    .filter((fields) => getStackName(fields) === stack)
    .map((fields) => {
      const tasks = deps.state.tasks(cluster.id, fields.id);
      return { service: toCachedImpactService(fields, tasks), fields, tasks };
    });
  // Only a host knows the anonymous volumes that an image declares.
  await deps.dataTracker.refreshTasks(
    cluster,
    services.flatMap(({ tasks }) => tasks),
  );
  return warnAboutNextRelease(deps, cluster, { stack, services, isPlan: false });
};
