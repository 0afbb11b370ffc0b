// removeService: like `docker service rm`. It succeeds once the service is no longer listed and none of its
// tasks is left. https://docs.docker.com/engine/swarm/services/#remove-a-service

import * as z from 'zod';
import { toCommandFailure } from '../../hosts/agents/command-result.ts';
import { defineAction } from '../../operations/action.ts';
import { defineMutation } from '../../operations/mutation.ts';
import { skipTarget } from '../../operations/skip-targets.ts';
import { computeDeadline, waitFor } from '../../operations/wait.ts';
import { diffValues } from '../../platform/changes.ts';
import { Failure, ignoreFailure } from '../../platform/failure.ts';
import { referenceSchema } from '../../platform/reference-schema.ts';
import { getWritableCluster } from '../clusters/find.ts';
import { changeThroughManager } from '../clusters/managers/change-through-manager.ts';
import { findSuitableManagers } from '../clusters/managers/suitable-managers.ts';
import { hasNotEnded, type Task } from '../tasks/tasks.ts';
import { toServiceSubject } from '../versions/service-state.ts';
import { emptyContent } from '../versions/version.ts';
import type { LocalDataDeps } from './data/warnings/local-data-warnings.ts';
import { requireService, resolveService, type ServicesDeps } from './deps.ts';
import { deadlineSchema } from './input.ts';
import { getServiceKind } from './kinds/service-kind.ts';
import { predictServiceEffect } from './plan/service-effect.ts';
import { warnOfMixedEngines } from './plan/warnings.ts';
import { isStuck } from './rollout/stuck.ts';
import { saveBeforeWrite } from './save-before-write.ts';
import { getUserSetFields } from './swarm-service.ts';

const inputSchema = z.object({
  cluster: referenceSchema,
  service: referenceSchema,
  deadlineSeconds: deadlineSchema,
});

type RemoveDeps = ServicesDeps & {
  /** Returns all tasks that the managers know on a node, including those of removed services. */
  tasksOf: (clusterId: string, nodeId: string) => Promise<Task[]>;
};

const pollIntervalMs = 250;

export const removeServiceMutation = defineMutation('removeService', 'service:write', inputSchema);

export const removeServiceAction = (deps: RemoveDeps & LocalDataDeps) =>
  defineAction({
    ...removeServiceMutation,
    traits: { stackAccess: 'object', outOfService: null, waitsForTasks: 'never' },
    namedTargets: ({ service }) => [{ kind: 'SERVICE', name: service }],
    resolve: async ({ deadlineSeconds, ...refs }, requester) =>
      resolveService(deps, refs, requester, { deadlineSeconds, nodeIds: [] as string[] }),
    interrupts: isStuck(deps),
    isReachable: ({ clusterId }) => deps.services.reachable(clusterId),
    writes: (_, { targets }) => ({ services: { targets, isEdit: true } }),
    validate: async (plan, { targets }) => {
      const cluster = getWritableCluster(deps, plan.clusterId);
      const read = await requireService(deps, plan.clusterId, plan.serviceId, targets);
      // Once the service is removed, its tasks can be found only through their nodes.
      plan.nodeIds = [...new Set(read.tasks.filter(hasNotEnded).flatMap(({ nodeId }) => nodeId ?? []))];
      findSuitableManagers(deps.managers, cluster, ['RemoveService']);
      const effect = await predictServiceEffect(deps, cluster, [{ read, spec: null }]);
      return { warnings: warnOfMixedEngines(cluster), effect };
    },
    execute: (run, { clusterId, serviceId, deadlineSeconds, nodeIds }) =>
      run.forEachTarget(async (target) => {
        const before = await deps.services.one(clusterId, serviceId);
        if (before) await saveBeforeWrite(deps, run, clusterId, before);
        await run.step('remove', serviceId, async (reportDetail) => {
          const body = { kind: 'RemoveService' as const, service: serviceId };
          const change = { step: `remove:${serviceId}:1`, body };
          const result = await changeThroughManager(deps, run, clusterId, change, reportDetail);
          if (result.outcome === 'UNKNOWN' && (await deps.services.one(clusterId, serviceId)))
            throw toCommandFailure(result);
        });
        await deps.versions.begin(toServiceSubject(clusterId, target.name), run.operation, {
          cause: 'REMOVE',
          content: {
            ...emptyContent,
            ...(before && { kinds: { [target.name]: getServiceKind(before).kind } }),
          },
          outcome: 'SUCCEEDED',
        });
        const deadline = computeDeadline(run.clock, run.operation.startedAt, deadlineSeconds);
        const total = before?.tasks.filter(hasNotEnded).length ?? 0;
        const removedAt = await run.step('observe', serviceId, (reportDetail) =>
          waitFor(
            run,
            async () => {
              if (run.cancel.aborted) return 'cancelled';
              const polledAt = deps.clock.now();
              const remainingTasks = await countRemainingTasks(deps, clusterId, serviceId, nodeIds).catch(
                ignoreFailure,
              );
              if (remainingTasks === null) return null;
              run.progress({ done: Math.max(0, total - remainingTasks), total, unit: 'tasks' });
              reportDetail(`${remainingTasks} of its tasks have not ended`);
              return remainingTasks === 0 ? polledAt : null;
            },
            { deadline, intervalMs: pollIntervalMs },
          ),
        );
        if (removedAt === 'cancelled')
          return skipTarget(target, `cancelled; ${target.name} is removed, but its tasks are still ending`);
        if (removedAt === null)
          throw new Failure(
            'NOT_CONVERGED',
            `${target.name} is removed, but some of its tasks have not ended`,
            'see the tasks of the nodes: skep node ps',
          );
        run.setUnknown(false);
        run.observed(removedAt);
        if (before) run.changed(serviceId, diffValues(getUserSetFields(before.service), null));
      }),
  });

/** Counts the tasks that have not ended, plus one if the service itself still exists. */
const countRemainingTasks = async (
  { services, tasksOf }: RemoveDeps,
  clusterId: string,
  serviceId: string,
  nodeIds: readonly string[],
): Promise<number> => {
  const found = await services.one(clusterId, serviceId);
  if (found) return found.tasks.filter(hasNotEnded).length + 1;
  const lists = await Promise.all(nodeIds.map((id) => tasksOf(clusterId, id)));
  return lists.flat().filter((task) => task.serviceId === serviceId && hasNotEnded(task)).length;
};
