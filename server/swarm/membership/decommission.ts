// decommissionNodes: takes nodes out of the cluster for good, by the steps that fit: drain, demote, leave, wait for Down,
// remove. What is done is seen in the cluster, so that it goes on from there after a restart.

import * as z from 'zod';
import { hints } from '../../../shared/hints.ts';
import { defineAction, type Run, type ValidationResult } from '../../operations/action.ts';
import { optional } from '../../operations/input.ts';
import type { Operation, Target } from '../../operations/operation.ts';
import { skipTarget } from '../../operations/skip-rest.ts';
import { computeDeadline } from '../../operations/wait.ts';
import { Failure, needsPermission } from '../../platform/failure.ts';
import { isFormerManager } from '../clusters/cluster.ts';
import type { Availability, NodeObservation } from '../clusters/observe/observation.ts';
import { setAvailability } from '../nodes/availability.ts';
import { createTaskProgress, type DrainDeps, deadlineSeconds } from '../nodes/drain.ts';
import { awaitEmpty, restore } from '../nodes/empty.ts';
import {
  asAsked,
  type NodesPlan,
  namedNodes,
  nodesInput,
  presentNodes,
  resolveNodes,
} from '../nodes/plan.ts';
import { previewDrain } from '../nodes/preview.ts';
import { demotionOrder } from '../nodes/role-rules.ts';
import { demoteToLeave } from '../nodes/roles.ts';
import { demotionReachable, weighDemotion } from '../nodes/weigh-roles.ts';
import { hasLeft } from './cleanup.ts';
import type { MembershipDeps } from './join.ts';
import { awaitDown, leaveOne } from './leave.ts';
import { hostToLeave, leaveCutOff, mayStillRun, removeOne } from './remove.ts';

const input = nodesInput.extend({
  force: optional(z.boolean(), false),
  deadlineSeconds,
});
type Plan = NodesPlan & {
  force: boolean;
  /** Of each node's drain, from its beginning. */
  deadlineSeconds: number;
  /** As of the judgement, by node id: what a cancelled drain gives back. */
  earlier: Record<string, Availability>;
  /** As of the judgement: hosts whose agents are to let them leave. */
  leaving: string[];
};

/**
 * Which steps fit. DOWN: nothing there answers. CUT_OFF: Down for the managers, but its agent can let it leave, which
 * ends the containers that still run there. LEAVES: Ready, and its host's agent can let it leave. LEFT: its host has left,
 * its managers may not know yet. FORCED: not Down, and no agent to let it leave.
 */
type Way = 'DOWN' | 'CUT_OFF' | 'LEAVES' | 'LEFT' | 'FORCED';

/** What the caller must hold beside the action's own permission: it does what these allow. */
const partsPermissions = ['node:availability', 'node:demote', 'host:leave'];

export const decommissionNodesAction = (deps: MembershipDeps & DrainDeps) => {
  const { change, guards, hosts, workload, clock } = deps;

  const wayOf = ({ id, status }: NodeObservation): Way => {
    if (hasLeft(deps, id)) return 'LEFT';
    const host = hostToLeave(deps, id);
    if (status.state === 'DOWN') return host ? 'CUT_OFF' : 'DOWN';
    return host?.report?.swarm?.localState === 'ACTIVE' ? 'LEAVES' : 'FORCED';
  };

  const checkNode = (node: NodeObservation, force: boolean): void => {
    if (wayOf(node) === 'FORCED' && !force)
      throw new Failure(
        'NODE_NOT_DOWN',
        `node ${node.hostname} is ${node.status.state}, but has no connected agent that could make its engine leave`,
        hints.startHostOrForce.api,
      );
  };

  const validate = async (plan: Plan, operation: Operation): Promise<ValidationResult> => {
    const state = await change.readForRoles(plan.clusterId);
    const targets = presentNodes(state, plan.nodeIds);
    for (const node of targets) checkNode(node, plan.force);
    const roles = await weighDemotion(deps, plan.clusterId, state.nodes, targets);
    plan.earlier = Object.fromEntries(targets.map(({ id, availability }) => [id, availability]));
    plan.leaving = targets
      .filter((node) => ['LEAVES', 'CUT_OFF'].includes(wayOf(node)))
      .flatMap(({ id }) => hosts.ofMember(id)?.id ?? []);
    const drained = targets.filter((node) => ['LEAVES', 'FORCED'].includes(wayOf(node)));
    const preview = await previewDrain(workload, plan.clusterId, state.nodes, drained);
    const left = targets.filter((node) => wayOf(node) === 'FORCED');
    return {
      guards: [...roles.guards, ...guards.validate(operation, state.nodes, drained)],
      warnings: [
        ...roles.warnings,
        ...preview.warnings,
        ...targets.filter((node) => wayOf(node) === 'DOWN').map(mayStillRun),
        ...left.map(({ id, hostname }) => ({
          code: 'ENGINE_NOT_TOLD',
          message: `the engine of ${hostname} cannot be reached and will still think it is a member; when it is back, run on it: docker swarm leave --force`,
          target: id,
        })),
      ],
      impact: roles.impact && {
        ...preview.impact,
        managersBefore: roles.impact.managersBefore,
        managersAfter: roles.impact.managersAfter,
        reachableAfter: roles.impact.reachableAfter,
        toleratesBefore: roles.impact.toleratesBefore,
        toleratesAfter: roles.impact.toleratesAfter,
      },
    };
  };

  const begun = ({ operation }: Run, name: string, ids: readonly string[]): string | null =>
    operation.steps.find(
      (step) => step.name === name && step.state !== 'SKIPPED' && ids.includes(step.target ?? ''),
    )?.startedAt ?? null;

  /** @returns false: cancelled, and the node is as it was. */
  const drain = async (
    run: Run,
    plan: Plan,
    node: NodeObservation,
    way: Way,
    told: (left: number) => void,
  ) => {
    const { id, hostname } = node;
    if (way === 'DOWN' || way === 'CUT_OFF' || way === 'LEFT') {
      if (begun(run, 'drain', [id]) === null)
        run.skip(
          'drain',
          id,
          way === 'LEFT'
            ? `the host of ${hostname} has already left`
            : `${hostname} is Down, so its tasks already run elsewhere`,
        );
      return true;
    }
    const since = begun(run, 'drain', [id]) ?? clock.now().toISOString();
    const emptied = run.cancel.aborted
      ? 'CANCELLED'
      : await run.step('drain', id, async () => {
          if (node.availability !== 'DRAIN') await setAvailability(deps, run, plan.clusterId, id, 'DRAIN');
          const deadline = computeDeadline(clock, new Date(since), plan.deadlineSeconds);
          return awaitEmpty(deps, run, plan.clusterId, id, deadline, told);
        });
    if (emptied === 'EMPTY' && !run.cancel.aborted) return true;
    const earlier = plan.earlier[id] ?? 'ACTIVE';
    if (earlier !== 'DRAIN') await restore(deps, run, plan.clusterId, id, earlier);
    return false;
  };

  const demote = async (
    run: Run,
    { clusterId }: Plan,
    { id, hostname }: NodeObservation,
    isCutOff: boolean,
  ): Promise<void> => {
    const state = await change.readForChange(clusterId);
    const [node] = presentNodes(state, [id]);
    if (!node || (node.role === 'WORKER' && node.managerStatus === null)) {
      if (begun(run, 'demote', [id]) === null) run.skip('demote', id, `${hostname} is a worker`);
      return;
    }
    const cluster = deps.clusters.find(clusterId);
    if (cluster && isFormerManager(cluster, node)) {
      run.skip('demote', id, `${hostname} is not in the raft group since the recovery`);
      return;
    }
    await run.step('demote', id, () => demoteToLeave(deps, run, clusterId, id, id, isCutOff));
  };

  const decommissionOne = async (
    run: Run,
    plan: Plan,
    target: Target,
    nodeId: string,
    told: (left: number) => void,
  ): Promise<void> => {
    const { clusterId } = plan;
    const state = await change.readForChange(clusterId);
    const node = state.nodes.find(({ id }) => id === nodeId);
    if (!node) {
      run.observed(state.began);
      return;
    }
    checkNode(node, plan.force);
    const way = wayOf(node);
    const host = hosts.ofMember(nodeId);
    const both = host ? [nodeId, host.id] : [nodeId];
    const pastDrain = begun(run, 'demote', both) !== null || begun(run, 'leave', both) !== null;
    if (!pastDrain && !(await drain(run, plan, node, way, told)))
      return skipTarget(target, `cancelled; ${target.name} is ${plan.earlier[nodeId]} again`);
    await demote(run, plan, node, way === 'CUT_OFF');
    const leaves = (way === 'LEAVES' || way === 'CUT_OFF') && host !== null;
    if (run.cancel.aborted && begun(run, 'leave', both) === null)
      return skipTarget(target, `cancelled; ${target.name} is a drained worker and still a member`);
    if (leaves && way === 'CUT_OFF') await leaveCutOff(deps, run, host);
    else if (leaves) await leaveOne(deps, run, host.id, nodeId);
    else if (begun(run, 'leave', both) === null)
      run.skip(
        'leave',
        nodeId,
        way === 'LEFT'
          ? `the host of ${node.hostname} has already left`
          : way === 'DOWN'
            ? `${node.hostname} is Down, so its engine cannot be reached`
            : `${node.hostname} has no connected agent`,
      );
    if (way === 'LEAVES' || way === 'LEFT') await awaitDown(deps, run, clusterId, nodeId);
    if (run.cancel.aborted)
      return skipTarget(target, `cancelled; ${target.name} has left the swarm but is still listed`);
    await removeOne(deps, run, clusterId, nodeId, way === 'FORCED');
  };

  return defineAction({
    name: 'decommissionNodes',
    permission: 'node:remove',
    input,
    namedTargets: namedNodes,
    resolve: async ({ force, deadlineSeconds: seconds, ...nodes }, requester) => {
      const resolved = resolveNodes(
        deps.find,
        nodes,
        requester,
        { force, deadlineSeconds: seconds, earlier: {}, leaving: [] },
        (cluster) => [`role:${cluster}`, `availability:${cluster}`],
        { allowPrefix: false },
      );
      const lacking = partsPermissions.find(
        (permission) => !deps.authorize(requester.actor, permission, resolved.clusterId),
      );
      if (lacking) throw needsPermission('decommissionNodes also', lacking);
      const members = resolved.plan.nodeIds.flatMap((id) => hosts.ofMember(id)?.id ?? []);
      return { ...resolved, locks: [...(resolved.locks ?? []), ...members.map((id) => `host:${id}`)] };
    },
    isReachable: async (plan) =>
      plan.leaving.every((id) => deps.links.of(id) !== null) && (await demotionReachable(deps, plan)),
    validate,
    // One by one, the leader last: each may be a manager, and what runs on one may move to the next.
    execute: async (run, plan) => {
      const first = await change.readForChange(plan.clusterId);
      const order = demotionOrder(asAsked(first.nodes, plan.nodeIds)).map(({ id }) => id);
      run.operation.targets.sort((a, b) => order.indexOf(a.id ?? '') - order.indexOf(b.id ?? ''));
      const progress = createTaskProgress(run);
      await run.forEachTarget(async (target) => {
        const { id } = target;
        if (id !== null) await decommissionOne(run, plan, target, id, (left) => progress(id, left));
      });
    },
  });
};
