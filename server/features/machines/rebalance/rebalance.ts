// The rebalanceCluster action: spreads the tasks of uneven services, which Swarm never does by itself.
// https://docs.docker.com/engine/swarm/admin_guide/#force-the-swarm-to-rebalance

import * as z from 'zod';
import { defineAction } from '../../../operations/action.ts';
import { optional } from '../../../operations/input.ts';
import { defineMutation } from '../../../operations/mutation.ts';
import { skipTarget } from '../../../operations/skip-targets.ts';
import { writesTargetServices } from '../../../operations/writes.ts';
import { referenceSchema } from '../../../platform/reference-schema.ts';
import { findWritableCluster } from '../../../swarm/clusters/find.ts';
import { getStackName } from '../../../swarm/clusters/object-rules/stack-scope.ts';
import { findServiceByRef } from '../../../swarm/services/deps.ts';
import { deadlineSchema } from '../../../swarm/services/input.ts';
import { getRebalanceLock, rebalanceService, selectServices } from './execute.ts';
import { assertCanRebalance, type RebalanceDeps } from './plan.ts';

const inputSchema = z.object({
  cluster: referenceSchema,
  services: optional(z.array(referenceSchema).min(1, 'must name at least one service').max(500)),
  deadlineSeconds: deadlineSchema,
});

export const rebalanceClusterMutation = defineMutation('rebalanceCluster', 'service:write', inputSchema);

export const rebalanceClusterAction = (deps: RebalanceDeps) =>
  defineAction({
    ...rebalanceClusterMutation,
    traits: { stackAccess: 'none', outOfService: null, waitsForTasks: 'never' },
    namedTargets: ({ services }) => (services ?? []).map((name) => ({ kind: 'SERVICE', name })),
    resolve: async ({ cluster: ref, services: refs, deadlineSeconds }, requester) => {
      const cluster = findWritableCluster(deps, ref, requester);
      assertCanRebalance(deps, cluster, requester.actor);
      const named = refs && (await Promise.all(refs.map((name) => findServiceByRef(deps, cluster, name))));
      const serviceIds = named?.map(({ service }) => service.id);
      const { services, warnings } = await selectServices(deps, cluster.id, requester.actor, serviceIds);
      return {
        clusterId: cluster.id,
        affectedStacks: named?.map(({ service }) => getStackName(service)),
        plan: { clusterId: cluster.id, deadlineSeconds, warnings },
        targets: services.map((service) => ({ kind: 'SERVICE', ...service })),
        locks: [getRebalanceLock(cluster.id)],
      };
    },
    isReachable: ({ clusterId }) => deps.services.reachable(clusterId),
    writes: writesTargetServices,
    // Each service is checked again on fresh state before each of its moves.
    validate: async ({ warnings }) => ({ effect: { analysis: null, warnings } }),
    execute: (run, plan) =>
      run.forEachTarget(async (target) => {
        const skipReason = await rebalanceService(deps, run, plan, {
          id: target.id ?? '',
          name: target.name,
        });
        if (skipReason !== null)
          skipTarget(target, skipReason, run.cancel.aborted ? 'CANCELLED' : 'NOT_BEGUN');
      }),
  });
