// The input, plan and progress that drainNodes and decommissionNodes have in common.
import * as z from 'zod';
import type { Run } from '../../operations/action.ts';
import { optional } from '../../operations/input.ts';
import type { Target } from '../../operations/operation.ts';
import { skipPendingTargets } from '../../operations/skip-targets.ts';
import type { Availability } from '../clusters/observe/observation.ts';
import type { DrainGuards } from '../nodes/drain-guards.ts';
import { type NodesPlan, nodesInputSchema } from '../nodes/plan.ts';
import type { FindNodes } from '../nodes/reference.ts';
import type { GracefulDeps, GracefulPlan } from './graceful.ts';

export type DrainDeps = GracefulDeps & { find: FindNodes; guards: DrainGuards };

export const drainInputSchema = nodesInputSchema.extend({
  deadlineSeconds: optional(z.number().int().min(1).max(86_400), 600),
  graceful: optional(z.boolean(), false),
});

export type DrainPlan = NodesPlan &
  GracefulPlan & {
    /** A drain counts it from the start of the operation, and a decommission from the start of each node. */
    deadlineSeconds: number;
    /** Each node's availability at validation, by node id. Cancelling restores it. */
    earlier: Record<string, Availability>;
  };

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

/** Stops after a node whose tasks were not replaced, because the next node may have the last healthy ones. */
export const forEachNodeInTurn = async (run: Run, work: (target: Target) => Promise<void>): Promise<void> => {
  for (const target of run.operation.targets) {
    await run.runTarget(target, work);
    if (['REPLACEMENT_FAILED', 'WORKLOAD_INCOMPLETE'].includes(target.failure?.code ?? ''))
      skipPendingTargets(run);
  }
};
