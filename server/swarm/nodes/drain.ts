// drainNodes: sets nodes in drain and waits until each is empty; one after the other, so that few tasks move at once.
// https://docs.docker.com/engine/swarm/swarm-tutorial/drain-node/

import * as z from 'zod';
import { defineAction, type Run } from '../../operations/action.ts';
import { optional } from '../../operations/input.ts';
import type { Target } from '../../operations/operation.ts';
import { skipTarget } from '../../operations/skip-rest.ts';
import { checkGuards } from '../../operations/verdict.ts';
import { computeDeadline } from '../../operations/wait.ts';
import { Failure } from '../../platform/failure.ts';
import type { Availability } from '../clusters/observe/observation.ts';
import { setAvailability } from './availability.ts';
import type { DrainGuards } from './drain-guards.ts';
import { awaitEmpty, type EmptyDeps, restore } from './empty.ts';
import { type NodesPlan, namedNodes, nodesInput, presentNodes, resolveNodes } from './plan.ts';
import { previewDrain } from './preview.ts';
import type { FindNodes } from './reference.ts';
import { hasNotEnded } from './tasks.ts';

export const deadlineSeconds = optional(z.number().int().min(1).max(86_400), 600);

const input = nodesInput.extend({
  deadlineSeconds,
  parallel: optional(z.boolean(), false),
});
type Plan = NodesPlan & {
  deadlineSeconds: number;
  parallel: boolean;
  /** What cancelling gives back: by node id, as of the judgement. */
  earlier: Record<string, Availability>;
};

export type DrainDeps = EmptyDeps & { find: FindNodes; guards: DrainGuards };

/** Tasks that have ended, of all that the nodes had when they were looked at first. */
export const createTaskProgress = (run: Run) => {
  const nodes = new Map<string, { had: number; left: number }>();
  return (nodeId: string, left: number): void => {
    const before = nodes.get(nodeId);
    nodes.set(nodeId, { had: Math.max(left, before?.had ?? 0), left });
    const all = [...nodes.values()];
    const total = all.reduce((sum, { had }) => sum + had, 0);
    const done = total - all.reduce((sum, node) => sum + node.left, 0);
    const { progress } = run.operation;
    if (progress?.done !== done || progress.total !== total) run.progress({ done, total, unit: 'tasks' });
  };
};

export const drainNodesAction = (deps: DrainDeps) => {
  const { change, workload, clock } = deps;

  const drainOne = async (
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
    const [node] = presentNodes(state, [nodeId]);
    const begun = run.resumed && node?.availability === 'DRAIN';
    if (!begun && clock.now() > deadline)
      throw new Failure(
        'DRAIN_DEADLINE',
        `the deadline passed before ${target.name} began; its availability did not change`,
        'use a longer deadline, or parallel',
      );
    if (!run.cancel.aborted && !begun && node) {
      // Those before it took a while: the rule is applied to what is so now.
      const guards = deps.guards
        .validate(run.operation, state.nodes, [node])
        .filter(({ guard }) => guard === 'LAST_ACTIVE_NODE');
      checkGuards({ guards }, run.operation);
      if (node.availability === 'DRAIN')
        run.warn({ code: 'ALREADY_DRAINED', message: `${target.name} was already in drain`, target: nodeId });
      else await setAvailability(deps, run, clusterId, nodeId, 'DRAIN');
    }
    const emptied = await awaitEmpty(deps, run, clusterId, nodeId, deadline, (left) =>
      progress(nodeId, left),
    );
    if (emptied === 'EMPTY') return;
    if (earlier !== 'DRAIN') await restore(deps, run, clusterId, nodeId, earlier);
    skipTarget(target, `cancelled; ${target.name} is ${earlier} again`);
  };

  return defineAction({
    name: 'drainNodes',
    permission: 'node:availability',
    input,
    namedTargets: namedNodes,
    resolve: async ({ deadlineSeconds: seconds, parallel, ...nodes }, requester) =>
      resolveNodes(deps.find, nodes, requester, {
        deadlineSeconds: seconds,
        parallel,
        earlier: {},
      }),
    isReachable: ({ clusterId }) => change.reachable(clusterId),
    validate: async (plan, operation) => {
      const state = await change.readForChange(plan.clusterId);
      const targets = presentNodes(state, plan.nodeIds);
      // Under the locks of the nodes: nobody else of ours changes it from now on.
      plan.earlier = Object.fromEntries(targets.map(({ id, availability }) => [id, availability]));
      const preview = await previewDrain(workload, plan.clusterId, state.nodes, targets);
      const silent = targets
        .filter(({ status }) => status.state !== 'READY')
        .map(({ id, hostname, status }) => ({
          code: 'NODE_NOT_READY',
          message: `${hostname} is ${status.state}; its tasks cannot end until it is back`,
          target: id,
        }));
      return {
        impact: preview.impact,
        warnings: [...preview.warnings, ...silent],
        guards: deps.guards.validate(operation, state.nodes, targets),
      };
    },
    execute: async (run, plan) => {
      const progress = createTaskProgress(run);
      // What is still to come counts, too.
      for (const { id, state } of run.operation.targets) {
        if (id === null || state !== 'PENDING') continue;
        const tasks = await workload.ofNode(plan.clusterId, id).catch(() => []);
        progress(id, tasks.filter(hasNotEnded).length);
      }
      await run.forEachTarget(
        async (target) => {
          if (target.id !== null) await drainOne(run, plan, target, target.id, progress);
        },
        { parallel: plan.parallel },
      );
    },
  });
};
