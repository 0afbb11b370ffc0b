// rollMaintenance: nodes of a cluster, some at a time, each drained, let go on, seen back and activated, never below quorum.
// https://docs.docker.com/engine/swarm/admin_guide/#maintain-the-quorum-of-managers
import { defineAction, type Run } from '../../operations/action.ts';
import type { Target } from '../../operations/operation.ts';
import { skipPendingTargets } from '../../operations/skip-rest.ts';
import { mergeGuards } from '../../operations/verdict.ts';
import { computeQuorum, getCurrentQuorum } from '../../swarm/clusters/health/quorum.ts';
import { presentNodes } from '../../swarm/nodes/plan.ts';
import { impactOf } from '../../swarm/nodes/role-rules.ts';
import { maintainNode } from './maintain.ts';
import type { MaintenanceDeps } from './parts.ts';
import { type MaintenancePlan, maintenanceInputSchema } from './plan.ts';
import { isUnavailable, judgeTolerance, warnOfTolerance, whyNever } from './rule.ts';
import { selectNodes } from './select.ts';
import { awaitTurn, resumedTurn, type Turn } from './turn.ts';

/**
 * Carries out several at once. The next turn is looked for once the node of the turn before is seen in drain, or has
 * ended: until then that one holds the lock by which no other drain of the cluster is judged on what is about to change.
 */
const roll = async (deps: MaintenanceDeps, run: Run, plan: MaintenancePlan): Promise<void> => {
  const works: Promise<void>[] = [];
  const tellProgress = (): void => {
    const { targets } = run.operation;
    const done = targets.filter(({ state }) => state === 'SUCCEEDED').length;
    run.progress({ done, total: targets.length, unit: 'nodes' });
  };
  /** Resolves when a further one may be looked for. */
  const start = ({ target, begin, release }: Turn): Promise<void> =>
    new Promise((resolve) => {
      const drained = (): void => {
        begin.onDrained();
        resolve();
      };
      const work = run
        .runTarget(target, (one: Target) =>
          maintainNode(deps, run, plan, one, { ...begin, onDrained: drained }),
        )
        .finally(() => {
          drained();
          release();
        })
        .then(tellProgress);
      // It is waited for below; until then a stop of the server is nobody's unhandled rejection.
      work.catch(() => undefined);
      works.push(work);
    });
  tellProgress();
  const resumed: Promise<void>[] = [];
  for (const target of run.operation.targets) {
    const work = target.id === null ? undefined : plan.works[target.id];
    if (target.state !== 'RUNNING' || target.id === null || !work) continue;
    resumed.push(start(await resumedTurn(run, plan, target, target.id, work)));
  }
  try {
    await Promise.all(resumed);
    for (;;) {
      const turn = await awaitTurn(deps, run, plan);
      if (turn === null) break;
      await start(turn);
    }
    skipPendingTargets(run);
  } finally {
    await Promise.allSettled(works);
  }
  await Promise.all(works);
};

export const rollMaintenanceAction = (deps: MaintenanceDeps) =>
  defineAction({
    name: 'rollMaintenance',
    permission: 'maintenance:run',
    input: maintenanceInputSchema,
    namedTargets: ({ nodes }) => (nodes ?? []).map((name) => ({ kind: 'NODE', name })),
    resolve: async (asked, requester) => selectNodes(deps, asked, requester),
    isReachable: ({ clusterId }) => deps.change.reachable(clusterId),
    validate: async ({ clusterId, nodeIds }, operation) => {
      const { nodes, ...state } = await deps.change.readForRoles(clusterId);
      const targets = presentNodes({ ...state, nodes }, nodeIds);
      const never = whyNever(nodes, targets);
      if (never) throw never;
      const managers = targets.filter(({ role }) => role === 'MANAGER');
      const before = getCurrentQuorum(nodes);
      const { managers: all, reachable } = before;
      return {
        impact: impactOf(before, computeQuorum(all, managers.length > 0 ? reachable - 1 : reachable)),
        guards: mergeGuards(
          targets.flatMap((node) => [
            ...deps.guards.validate(operation, nodes, [node]),
            ...judgeTolerance(nodes, node),
          ]),
        ),
        warnings: [
          ...warnOfTolerance(nodes, targets),
          ...targets.filter(isUnavailable).map(({ id, hostname, availability, status }) => ({
            code: 'ALREADY_UNAVAILABLE',
            message: `${hostname} takes no tasks already (${status.state === 'READY' ? availability.toLowerCase() : status.state.toLowerCase()}), so it counts as one of the nodes at the same time`,
            target: id,
          })),
        ],
      };
    },
    execute: (run, plan) => roll(deps, run, plan),
  });
