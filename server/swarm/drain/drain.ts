// The drainNodes action sets nodes to drain and waits until each is empty. By default it drains one at a
// time, so that few tasks move at once. https://docs.docker.com/engine/swarm/swarm-tutorial/drain-node/

import * as z from 'zod';
import { defineAction, type ResolvedAction, type Run } from '../../operations/action.ts';
import { optional } from '../../operations/input.ts';
import type { Target } from '../../operations/operation.ts';
import { skipTarget } from '../../operations/skip-targets.ts';
import { checkGuards } from '../../operations/validation.ts';
import { computeDeadline } from '../../operations/wait.ts';
import { Failure } from '../../platform/failure.ts';
import type { Availability } from '../clusters/observe/observation.ts';
import type { DrainGuards } from '../nodes/drain-guards.ts';
import { awaitEmpty, restoreAvailability } from '../nodes/empty.ts';
import {
  type NodesPlan,
  nodesInputSchema,
  requireNodes,
  resolveNodes,
  toNamedNodeTargets,
} from '../nodes/plan.ts';
import type { FindNodes } from '../nodes/reference.ts';
import { hasNotEnded } from '../nodes/tasks.ts';
import { releaseServiceLocks } from '../services/write-temporary.ts';
import { warnOfPendingReplacements } from './await-workload.ts';
import { type GracefulDeps, type GracefulPlan, startDrain } from './graceful.ts';
import { validateDrain } from './plan-moves.ts';

export const deadlineSecondsSchema = optional(z.number().int().min(1).max(86_400), 600);

const inputSchema = nodesInputSchema.extend({
  deadlineSeconds: deadlineSecondsSchema,
  parallel: optional(z.boolean(), false),
  graceful: optional(z.boolean(), false),
});
type Plan = NodesPlan &
  GracefulPlan & {
    deadlineSeconds: number;
    parallel: boolean;
    /** Each node's availability at validation, by node id. Cancelling restores it. */
    earlier: Record<string, Availability>;
  };

export type DrainDeps = GracefulDeps & { find: FindNodes; guards: DrainGuards };

/** Reports progress as the number of ended tasks, out of all that the nodes had when first read. */
export const createTaskProgress = (run: Run) => {
  const nodes = new Map<string, { initial: number; left: number }>();
  return (nodeId: string, left: number): void => {
    const before = nodes.get(nodeId);
    nodes.set(nodeId, { initial: Math.max(left, before?.initial ?? 0), left });
    const all = [...nodes.values()];
    const total = all.reduce((sum, { initial }) => sum + initial, 0);
    const done = total - all.reduce((sum, node) => sum + node.left, 0);
    const { progress } = run.operation;
    if (progress?.done !== done || progress.total !== total) run.progress({ done, total, unit: 'tasks' });
  };
};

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
      const guards = deps.guards
        .validate(run.operation, state.nodes, [node])
        .filter(({ guard }) => guard === 'LAST_ACTIVE_NODE');
      checkGuards({ guards }, run.operation);
      if (node.availability === 'DRAIN')
        run.warn({ code: 'ALREADY_DRAINED', message: `${target.name} was already in drain`, target: nodeId });
    }
    const restored =
      node && (await startDrain(deps, run, plan, { node, earlier, purpose: 'DRAIN', deadline }));
    if (restored) return skipTarget(target, `cancelled; ${restored}`);
    const result = await awaitEmpty(deps, run, clusterId, nodeId, deadline, (left) => progress(nodeId, left));
    if (result === 'EMPTY')
      return warnOfPendingReplacements(deps, run, {
        clusterId,
        nodeId,
        baseline: plan.baselines?.[nodeId] ?? [],
      });
    if (earlier !== 'DRAIN') await restoreAvailability(deps, run, clusterId, nodeId, earlier);
    skipTarget(target, `cancelled; ${target.name} is ${earlier} again`);
  };

  return defineAction({
    name: 'drainNodes',
    permission: 'node:availability',
    input: inputSchema,
    namedTargets: toNamedNodeTargets,
    resolve: async (
      { deadlineSeconds: seconds, parallel, graceful, ...nodes },
      requester,
    ): Promise<ResolvedAction<Plan>> =>
      resolveNodes(deps.find, nodes, requester, {
        deadlineSeconds: seconds,
        parallel,
        graceful,
        earlier: {},
      }),
    isReachable: ({ clusterId }) => change.isReachable(clusterId),
    validate: async (plan, operation) => {
      const state = await change.readForChange(plan.clusterId);
      const targets = requireNodes(state, plan.nodeIds);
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
          code: 'NODE_NOT_READY',
          message: `${hostname} is ${status.state}; its tasks cannot end until it is back`,
          target: id,
        }));
      return {
        impact: preview.impact,
        warnings: [...preview.warnings, ...notReadyWarnings],
        guards: [...deps.guards.validate(operation, state.nodes, targets), ...preview.guards],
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
      await run.forEachTarget(
        async (target) => {
          if (target.id !== null) await drainNode(run, plan, target, target.id, progress);
        },
        { parallel: plan.parallel },
      );
    },
  });
};
