// The drainNodes action sets nodes to drain and waits until each is empty. By default it drains one at a
// time, so that few tasks move at once. https://docs.docker.com/engine/swarm/swarm-tutorial/drain-node/

import * as z from 'zod';
import { defineAction, type ResolvedAction, type Run } from '../../operations/action.ts';
import { optional } from '../../operations/input.ts';
import { defineMutation } from '../../operations/mutation.ts';
import type { Target } from '../../operations/operation.ts';
import { skipTarget } from '../../operations/skip-targets.ts';
import { markUnchanged, predictUnchanged } from '../../operations/unchanged.ts';
import { checkGuards } from '../../operations/validation.ts';
import { computeDeadline } from '../../operations/wait.ts';
import { writesWhileDraining } from '../../operations/writes.ts';
import { Failure } from '../../platform/failure.ts';
import { nodeSubject } from '../../platform/finding.ts';
import { awaitEmpty } from '../nodes/empty.ts';
import { assertExpectedValues, expectedValuesSchema } from '../nodes/expected-values.ts';
import { requireNodes, resolveNodes, toNamedNodeTargets } from '../nodes/plan.ts';
import { restoreAvailability } from '../nodes/restore-availability.ts';
import {
  joinSharedDrain,
  listUnsharedNodes,
  type SharedDrainPlan,
  shareMaintainedNodes,
} from '../nodes/shared-drain.ts';
import { releaseServiceLocks } from '../services/temporary/repeat-write.ts';
import { hasNotEnded } from '../tasks/tasks.ts';
import { warnOfPendingReplacements } from './await-workload.ts';
import {
  createTaskProgress,
  type DrainDeps,
  type DrainPlan,
  drainInputSchema,
  forEachNodeInTurn,
} from './drain-plan.ts';
import { startDrain } from './graceful.ts';
import { validateDrain } from './validate-drain.ts';

const inputSchema = drainInputSchema.extend({
  parallel: optional(z.boolean(), false),
  expected: optional(expectedValuesSchema, []),
});
type Plan = DrainPlan & SharedDrainPlan & { parallel: boolean };

export const drainNodesMutation = defineMutation('drainNodes', 'node:availability', inputSchema, [
  'service:write',
]);

export const drainNodesAction = (deps: DrainDeps) => {
  const { change, workload, clock } = deps;

  const drainNode = async (
    run: Run,
    plan: Plan,
    target: Target,
    nodeId: string,
    progress: (nodeId: string, left: number) => void,
  ): Promise<void> => {
    const { clusterId } = plan;
    const earlier = plan.earlier[nodeId] ?? 'ACTIVE';
    const deadline = computeDeadline(clock, run.operation.startedAt, plan.deadlineSeconds);
    const state = await change.readForChange(clusterId);
    const [node] = requireNodes(state, [nodeId]);
    const hasStarted =
      run.resumed &&
      (node?.availability === 'DRAIN' || (plan.graceful && plan.baselines?.[nodeId] !== undefined));
    if (!hasStarted && clock.now() > deadline)
      throw new Failure(
        'DRAIN_DEADLINE',
        `the deadline passed before ${target.name} began; its availability did not change`,
        'use a longer deadline, or parallel',
      );
    if (!run.cancel.aborted && !hasStarted && node) {
      // The previous nodes took time, so validate again against the current state.
      assertExpectedValues(run.operation, [node]);
      const guards = deps.guards
        .validate(run.operation, state.nodes, [node])
        .filter(({ guard }) => guard === 'LAST_ACTIVE_NODE');
      checkGuards({ guards }, run.operation);
      if (node.availability === 'DRAIN') {
        markUnchanged(run, target);
        run.warn({ code: 'ALREADY_DRAINED', message: `${target.name} was already in drain`, target: nodeId });
      }
    }
    await joinSharedDrain(deps, run, plan, { id: nodeId, hostname: target.name });
    const restored =
      node && (await startDrain(deps, run, plan, { node, earlier, purpose: 'DRAIN', deadline }));
    if (restored) return skipTarget(target, `cancelled; ${restored}`);
    const result = await awaitEmpty(deps, run, clusterId, nodeId, deadline, (left) => progress(nodeId, left));
    if (result === 'EMPTY')
      return warnOfPendingReplacements(deps, run, {
        clusterId,
        nodeId,
        baseline: plan.baselines?.[nodeId] ?? [],
        node: 'LEAVING',
      });
    const { description } = await restoreAvailability(deps, run, {
      clusterId,
      id: nodeId,
      hostname: target.name,
      earlier,
    });
    skipTarget(target, `cancelled; ${description}`);
  };

  return defineAction({
    ...drainNodesMutation,
    traits: { stackAccess: 'none', outOfService: { isDrain: true }, waitsForTasks: 'never' },
    namedTargets: toNamedNodeTargets,
    resolve: async (
      { deadlineSeconds, parallel, graceful, ...nodes },
      requester,
    ): Promise<ResolvedAction<Plan>> =>
      shareMaintainedNodes(
        deps,
        resolveNodes(deps.find, nodes, requester, { deadlineSeconds, parallel, graceful, earlier: {} }),
      ),
    isReachable: ({ clusterId }) => change.isReachable(clusterId),
    writes: writesWhileDraining,
    validate: async (plan, operation) => {
      const state = await change.readForChange(plan.clusterId);
      const targets = requireNodes(state, plan.nodeIds);
      assertExpectedValues(operation, targets);
      const unshared = listUnsharedNodes(deps, plan, targets);
      if (targets.some(({ availability }) => availability !== 'DRAIN')) change.assertAllowed(plan.clusterId);
      predictUnchanged(
        operation,
        targets.filter(({ availability }) => availability === 'DRAIN'),
      );
      // The nodes are locked, so no other operation changes their availability from here on.
      plan.earlier = Object.fromEntries(targets.map(({ id, availability }) => [id, availability]));
      const preview = await validateDrain(
        deps,
        {
          clusterId: plan.clusterId,
          actor: operation.actor,
          purpose: 'DRAIN',
          nodes: state.nodes,
          batches: [targets],
        },
        plan.graceful === true,
      );
      const notReadyWarnings = targets
        .filter(({ status }) => status.state !== 'READY')
        .map(({ id, hostname, status }) => ({
          code: 'NODE_NOT_READY' as const,
          message: `${hostname} is ${status.state}; its tasks cannot end until it is back`,
          target: id,
          title: `${hostname} is ${status.state}`,
          subjects: [nodeSubject({ id, hostname }, 'cannot end its tasks until it is back')],
        }));
      return {
        effect: preview.effect,
        warnings: notReadyWarnings,
        guards: [
          ...(unshared.length > 0 ? deps.guards.validate(operation, state.nodes, unshared) : []),
          ...preview.guards,
        ],
      };
    },
    execute: async (run, plan) => {
      await releaseServiceLocks(run);
      const progress = createTaskProgress(run);
      // Count the tasks of the pending nodes too.
      for (const { id, state } of run.operation.targets) {
        if (id === null || state !== 'PENDING') continue;
        const tasks = await workload.ofNode(plan.clusterId, id).catch(() => []);
        progress(id, tasks.filter(hasNotEnded).length);
      }
      const drainTarget = async (target: Target): Promise<void> => {
        if (target.id !== null) await drainNode(run, plan, target, target.id, progress);
      };
      if (plan.parallel) await run.forEachTarget(drainTarget, { parallel: true });
      else await forEachNodeInTurn(run, drainTarget);
    },
  });
};
