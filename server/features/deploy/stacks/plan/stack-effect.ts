import { carryOverPin } from '../../../../../shared/service-pins.ts';
import type { Warning } from '../../../../operations/operation.ts';
import type { TaskEffect } from '../../../../operations/task-effect.ts';
import { mapInSlices } from '../../../../platform/time-slices.ts';
import type { Cluster } from '../../../../swarm/clusters/cluster.ts';
import type { LocalDataDeps } from '../../../../swarm/services/data/warnings/local-data-warnings.ts';
import { predictSpecChanges, type SpecChange } from '../../../../swarm/services/plan/service-effect.ts';
import type { TaskWait } from '../../../../swarm/services/plan/short-deadline.ts';
import { indexByName } from '../by-name.ts';
import { createNetworkNameResolver } from '../stack-state.ts';
import { diffServiceSpec } from './compare.ts';
import type { StackPlan } from './plan-stack.ts';
import { isServiceStep } from './step.ts';

/** @param warnings those of the plan, including its data warnings. The effect contains them. */
export const predictStackEffect = async (
  deps: LocalDataDeps,
  cluster: Cluster,
  { steps, current }: StackPlan,
  warnings: readonly Warning[],
  wait?: TaskWait,
): Promise<TaskEffect> => {
  const [live, networkName] = [indexByName(current.services), createNetworkNameResolver(current)];
  const changes = await mapInSlices(
    steps.filter(isServiceStep),
    ({ name, does, reason, write, restarts }): SpecChange[] => {
      const found = live.get(name);
      const existing = found
        ? {
            id: found.id,
            spec: carryOverPin(found.engineSpec, found.spec),
            tasks: deps.state.tasks(cluster.id, found.id),
          }
        : null;
      if (does === 'REMOVE') return [{ current: existing, spec: null, replacesAll: true }];
      if (!write) return [];
      const replacesAll =
        !found || reason === 'RESUME_UPDATE' || diffServiceSpec(found, write.spec, networkName).restartsTasks;
      // A rollback keeps the tasks that the failed update had not replaced yet, which the plan has counted.
      const keepsTasks = restarts === 0 && (found?.runningTasks ?? 0) > 0;
      return [{ current: existing, spec: write.spec, replacesAll: replacesAll && !keepsTasks }];
    },
  );
  return predictSpecChanges(deps, cluster, changes.flat(), warnings, wait);
};
