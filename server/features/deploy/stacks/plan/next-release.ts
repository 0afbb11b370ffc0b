// Announces in the plan of a deployment what a protected cluster will refuse in the release after it.

import type { Warning } from '../../../../operations/operation.ts';
import { mapInSlices } from '../../../../platform/time-slices.ts';
import type { Cluster } from '../../../../swarm/clusters/cluster.ts';
import { protectsData } from '../../../../swarm/clusters/cluster.ts';
import { toImpactService } from '../../../../swarm/nodes/impact/state.ts';
import { toPinCandidate } from '../../../../swarm/services/data/pins/rules.ts';
import type { LocalDataDeps } from '../../../../swarm/services/data/warnings/local-data-warnings.ts';
import { warnAboutNextRelease } from '../../../../swarm/services/data/warnings/next-release-warning.ts';
import { indexByName } from '../by-name.ts';
import type { StacksDeps } from './checks.ts';
import type { StackPlan } from './plan-stack.ts';
import { isServiceStep } from './step.ts';

/** @param dataWarnings of this deployment. The services that they put at risk now are left out. */
export const warnAboutPlannedRelease = async (
  deps: StacksDeps & LocalDataDeps,
  cluster: Cluster,
  { stack, steps, current }: StackPlan,
  dataWarnings: readonly Warning[],
): Promise<Warning[]> => {
  if (!protectsData(cluster) || steps.some(({ problems }) => problems.length > 0)) return [];
  const live = indexByName(current.services);
  const atRisk = new Set(
    dataWarnings.flatMap(({ dataRisk, subjects = [] }) => (dataRisk ? subjects.map(({ name }) => name) : [])),
  );
  const services = await mapInSlices(steps.filter(isServiceStep), ({ id, name, desired, write }) => {
    const spec = write?.spec ?? live.get(name)?.engineSpec;
    if (!spec || !desired || atRisk.has(name)) return [];
    const tasks = id === null ? [] : deps.state.tasks(cluster.id, id);
    return [{ service: toImpactService(id ?? name, spec), fields: toPinCandidate(spec).service, tasks }];
  });
  return warnAboutNextRelease(deps, cluster, { stack: stack.name, services: services.flat(), isPlan: true });
};
