// Warns before a deployment or rollback that puts data at risk.

import type { Warning } from '../../../../operations/operation.ts';
import { mapInSlices } from '../../../../platform/time-slices.ts';
import { requireCluster } from '../../../../swarm/clusters/find.ts';
import { hasLocalData } from '../../../../swarm/nodes/impact/local-data.ts';
import { toImpactService } from '../../../../swarm/nodes/impact/state.ts';
import {
  type LocalDataDeps,
  warnAboutServiceData,
} from '../../../../swarm/services/data/warnings/local-data-warnings.ts';
import { withNamedVolumes } from '../../../../swarm/services/data/warnings/split-volume-warnings.ts';
import { type ServiceChange, toSpecAdvice } from '../../../../swarm/services/data/warnings/start-warnings.ts';
import { indexByName } from '../by-name.ts';
import { createNetworkNameResolver } from '../stack-state.ts';
import type { StacksDeps } from './checks.ts';
import { diffServiceSpec } from './compare.ts';
import { warnAboutOrphanedWriters } from './orphaned-writers.ts';
import type { StackPlan } from './plan-stack.ts';
import { withStackAdvice } from './stack-advice.ts';
import { isServiceStep } from './step.ts';

/** @throws Failure if a read fails. Only the changed services with data are read. */
export const warnOfLeftData = async (
  deps: StacksDeps & LocalDataDeps,
  clusterId: string,
  plan: StackPlan,
): Promise<Warning[]> => {
  const { steps, current } = plan;
  const cluster = requireCluster(deps.clusters, clusterId);
  const [live, networkName] = [indexByName(current.services), createNetworkNameResolver(current)];
  const changing = steps.filter((step) => isServiceStep(step) && step.does !== 'KEEP');
  await deps.dataTracker.refreshTasks(
    cluster,
    changing.flatMap(({ id }) => (id === null ? [] : deps.state.tasks(clusterId, id))),
  );
  const anonymousData = deps.dataTracker.listAnonymousData(clusterId);
  const homes = deps.dataTracker.listHomes(clusterId);
  const candidates = await mapInSlices(changing, ({ name, does, reason, write }) => {
    const [found, spec] = [live.get(name), write?.spec ?? null];
    const hasData =
      anonymousData.has(found?.id ?? '') ||
      (spec !== null && homes.has(found?.id ?? '')) ||
      (spec !== null && found !== undefined && hasLocalData(toImpactService('', found.spec))) ||
      (spec !== null && toImpactService('', spec).mounts.some(({ holdsData }) => holdsData)) ||
      (spec !== null && withNamedVolumes('', spec).mounts.length > 0);
    if (!hasData || (spec === null && does !== 'REMOVE')) return [];
    const replacesAll =
      !found ||
      !spec ||
      reason === 'RESUME_UPDATE' ||
      diffServiceSpec(found, spec, networkName).restartsTasks;
    return [{ id: found?.id, spec, replacesAll }];
  });
  const changes = await Promise.all(
    candidates.flat().map(
      async ({ id, ...change }): Promise<ServiceChange> => ({
        read: id === undefined ? null : await deps.services.one(clusterId, id),
        ...change,
      }),
    ),
  );
  const warnings = await warnAboutServiceData(deps, cluster, changes, (constraint) =>
    toSpecAdvice(`To keep it there, add ${constraint} to deploy.placement.constraints in the stack file`),
  );
  return [...warnAboutOrphanedWriters(plan), ...withStackAdvice(plan.stack.name, warnings)];
};
