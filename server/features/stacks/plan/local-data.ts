// Warns before a deployment or rollback that can start a task on another node than the one with its data.
import type { Warning } from '../../../operations/operation.ts';
import { mapInSlices } from '../../../platform/time-slices.ts';
import { requireCluster } from '../../../swarm/clusters/find.ts';
import {
  type LocalDataDeps,
  type ServiceUpdate,
  toServiceWithData,
  warnOfUpdatesLeavingData,
} from '../../../swarm/services/plan/local-data-warnings.ts';
import { indexByName } from '../by-name.ts';
import { createNetworkNameResolver } from '../stack-state.ts';
import type { StacksDeps } from './checks.ts';
import { diffServiceSpec } from './compare.ts';
import type { StackPlan } from './plan-stack.ts';
import { isServiceStep } from './step.ts';

/** @throws Failure if a read fails. Only the updated services with local data are read. */
export const warnOfLeftData = async (
  deps: StacksDeps & LocalDataDeps,
  clusterId: string,
  { steps, current }: StackPlan,
): Promise<Warning[]> => {
  const cluster = requireCluster(deps.clusters, clusterId);
  if (cluster.nodes.size < 2) return [];
  const [live, networkName] = [indexByName(current.services), createNetworkNameResolver(current)];
  const candidates = await mapInSlices(steps.filter(isServiceStep), ({ name, does, reason, write }) => {
    const found = live.get(name);
    if (does !== 'UPDATE' || !write || !found || !toServiceWithData(found.id, found.spec, write.spec))
      return [];
    const replacesAll =
      reason === 'RESUME_UPDATE' || diffServiceSpec(found, write.spec, networkName).restartsTasks;
    return [{ id: found.id, spec: write.spec, replacesAll }];
  });
  const updates = await Promise.all(
    candidates.flat().map(async ({ id, ...update }): Promise<ServiceUpdate[]> => {
      const read = await deps.services.one(clusterId, id);
      return read ? [{ read, ...update }] : [];
    }),
  );
  return warnOfUpdatesLeavingData(
    deps,
    cluster,
    updates.flat(),
    (constraint) => `To keep it there, add ${constraint} to deploy.placement.constraints in the stack file`,
  );
};
