// The rollMaintenance action: takes a cluster's nodes through drain, go-ahead, recovery and activation, a few
// at a time and without losing quorum.
// https://docs.docker.com/engine/swarm/admin_guide/#maintain-the-quorum-of-managers

import { defineAction, type Run } from '../../../operations/action.ts';
import { defineMutation } from '../../../operations/mutation.ts';
import { skipPendingTargets } from '../../../operations/skip-targets.ts';
import { mergeGuards } from '../../../operations/validation.ts';
import { toNodeTargets } from '../../../operations/writes.ts';
import { pickFindingDetails } from '../../../platform/finding.ts';
import { computeQuorum, getCurrentQuorum } from '../../../swarm/clusters/health/quorum.ts';
import { requireNodes } from '../../../swarm/nodes/plan.ts';
import { toQuorumImpact } from '../../../swarm/nodes/role-rules.ts';
import { releaseServiceLocks } from '../../../swarm/services/temporary/repeat-write.ts';
import { rebalanceServices } from '../rebalance/execute.ts';
import { assertCanRebalance } from '../rebalance/plan.ts';
import { warnOfUnavailableNodes } from './already-unavailable.ts';
import type { MaintenanceDeps } from './deps.ts';
import { assertBootIdsKnown } from './detect-reboot.ts';
import { maintainNode } from './maintain.ts';
import { type NodeReservation, resumeReservation, waitForNextNode } from './next-node.ts';
import { warnOfOtherMaintenances } from './other-maintenances.ts';
import { validateNode } from './outage.ts';
import { defaultWorkloadDeadlineSeconds, type MaintenancePlan, maintenanceInputSchema } from './plan.ts';
import { previewMaintenance } from './preview.ts';
import { getFaultToleranceWarnings } from './rules.ts';
import { resolveMaintenanceNodes } from './select.ts';
import { listRunningServers, warnOfStoppedServers } from './stopped-services.ts';

/**
 * Maintains several nodes concurrently. The next node is chosen only after the previous one is observed in
 * drain or has finished. Until then that node holds the availability lock, so that no other drain is
 * validated against state that is about to change.
 */
const runRollingMaintenance = async (
  deps: MaintenanceDeps,
  run: Run,
  plan: MaintenancePlan,
): Promise<void> => {
  const running: Promise<void>[] = [];
  const reportProgress = (): void => {
    const { targets } = run.operation;
    const done = targets.filter(({ state }) => state === 'SUCCEEDED').length;
    run.progress({ done, total: targets.length, unit: 'nodes' });
  };
  /** Starts a node's maintenance. Resolves when the next node may be chosen. */
  const start = ({ node, releaseAvailabilityLock, release }: NodeReservation): Promise<void> =>
    new Promise((resolve) => {
      const onDrained = (): void => {
        releaseAvailabilityLock();
        resolve();
      };
      const work = run
        .runTarget(node.target, () => maintainNode(deps, run, plan, node, onDrained))
        .finally(() => {
          onDrained();
          release();
        })
        .then(reportProgress);
      // The promise is awaited below. Until then, a server shutdown must not cause an unhandled rejection.
      work.catch(() => undefined);
      running.push(work);
    });
  reportProgress();
  await releaseServiceLocks(run);
  const resumed: Promise<void>[] = [];
  for (const target of run.operation.targets) {
    const work = target.id === null ? undefined : plan.works[target.id];
    if (target.state !== 'RUNNING' || target.id === null || !work) continue;
    resumed.push(start(await resumeReservation(run, plan, { nodeId: target.id, target, work })));
  }
  try {
    await Promise.all(resumed);
    for (;;) {
      const reservation = await waitForNextNode(deps, run, plan);
      if (reservation === null) break;
      await start(reservation);
    }
    skipPendingTargets(run);
  } finally {
    await Promise.allSettled(running);
  }
  await Promise.all(running);
};

const rebalanceAtEnd = async (deps: MaintenanceDeps, run: Run, plan: MaintenancePlan): Promise<void> => {
  if (run.operation.targets.some(({ state }) => state !== 'SUCCEEDED'))
    return run.skip('rebalance', null, 'not all nodes were maintained');
  const deadlineSeconds = plan.workloadDeadlineSeconds ?? defaultWorkloadDeadlineSeconds;
  await rebalanceServices(deps, run, { clusterId: plan.clusterId, deadlineSeconds });
};

export const rollMaintenanceMutation = defineMutation(
  'rollMaintenance',
  'maintenance:run',
  maintenanceInputSchema,
  ['node:availability', 'service:write'],
);

export const rollMaintenanceAction = (deps: MaintenanceDeps) =>
  defineAction({
    ...rollMaintenanceMutation,
    traits: {
      stackAccess: 'none',
      outOfService: { isDrain: true, isSequential: true },
      waitsForTasks: 'never',
    },
    namedTargets: ({ nodes }) => (nodes ?? []).map((name) => ({ kind: 'NODE', name })),
    resolve: async (input, requester) => resolveMaintenanceNodes(deps, input, requester),
    isReachable: ({ clusterId }) => deps.change.isReachable(clusterId),
    writes: (plan, { targets }) => ({
      // While a manager restarts, it also pauses nodes with data that are late to reconnect (late-nodes.ts).
      nodes: {
        targets: [
          ...targets,
          ...toNodeTargets(Object.values(plan.works).flatMap(({ lateNodeIds = [] }) => lateNodeIds)),
        ],
      },
      services: { targets: 'any' },
    }),
    validate: async ({ clusterId, nodeIds, graceful, rebalance, proceed }, operation) => {
      const { nodes, ...state } = await deps.change.readForRoles(clusterId);
      const targets = requireNodes({ ...state, nodes }, nodeIds);
      if (targets.some(({ availability }) => availability !== 'DRAIN')) deps.change.assertAllowed(clusterId);
      if (proceed === 'REBOOT') assertBootIdsKnown(deps, targets);
      if (rebalance) assertCanRebalance(deps, { id: clusterId }, operation.actor);
      const managers = targets.filter(({ role }) => role === 'MANAGER');
      const before = getCurrentQuorum(nodes);
      const { managers: managerCount, reachable } = before;
      const after = computeQuorum(managerCount, managers.length > 0 ? reachable - 1 : reachable);
      const batches = targets.map((node) => [node]);
      const request = { clusterId, actor: operation.actor, purpose: 'MAINTENANCE', nodes, batches } as const;
      const preview = await previewMaintenance(deps, request, graceful === true);
      // The first guard names the refusal.
      const guards = mergeGuards([
        ...preview.guards,
        ...targets.flatMap((node) => validateNode(deps, operation, clusterId, nodes, node)),
      ]).sort((a, b) => Number(b.guard === 'MANAGER_OUTAGE') - Number(a.guard === 'MANAGER_OUTAGE'));
      const outage = guards.find(
        ({ guard }) => guard === 'MANAGER_OUTAGE' && operation.overrides.includes(guard),
      );
      return {
        impact: toQuorumImpact(before, after),
        effect: preview.effect,
        guards,
        warnings: [
          ...(outage
            ? [
                {
                  code: 'MANAGER_OUTAGE' as const,
                  message: outage.message,
                  target: null,
                  ...pickFindingDetails(outage),
                },
              ]
            : []),
          ...getFaultToleranceWarnings(nodes, targets),
          ...warnOfUnavailableNodes(deps, clusterId, nodes, targets),
          ...warnOfOtherMaintenances(deps, operation),
        ],
      };
    },
    execute: async (run, plan) => {
      plan.runningAtStart ??= listRunningServers(deps, plan.clusterId);
      await runRollingMaintenance(deps, run, plan);
      if (!run.cancel.aborted) await warnOfStoppedServers(deps, run, plan.clusterId, plan.runningAtStart);
      if (plan.rebalance) await rebalanceAtEnd(deps, run, plan);
    },
  });
