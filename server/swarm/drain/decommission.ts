// The decommissionNodes action removes nodes from the cluster permanently, running the steps that apply:
// drain, demote, leave, wait for Down, remove, retire the host. Progress is derived from the cluster's state, so
// the action can resume after a restart.

import * as z from 'zod';
import { wholeCluster } from '../../../shared/grants.ts';
import { sh } from '../../../shared/shell-quote.ts';
import {
  defineAction,
  type ResolvedAction,
  type Run,
  type ValidationWithEffect,
} from '../../operations/action.ts';
import { optional } from '../../operations/input.ts';
import { defineMutation } from '../../operations/mutation.ts';
import { needsPermission } from '../../operations/needs-permission.ts';
import type { Operation, Target } from '../../operations/operation.ts';
import { skipTarget } from '../../operations/skip-targets.ts';
import { computeDeadline } from '../../operations/wait.ts';
import { Failure, ignoreFailure, remedy } from '../../platform/failure.ts';
import { nodeSubject } from '../../platform/finding.ts';
import { nextStep } from '../../platform/next-step.ts';
import { isFormerManager } from '../clusters/cluster.ts';
import type { NodeObservation } from '../clusters/observe/observation.ts';
import { hasLeft } from '../membership/cleanup.ts';
import type { MembershipDeps } from '../membership/deps.ts';
import { assertNoFormerNamesake } from '../membership/former-namesakes.ts';
import { awaitDown, leaveHost } from '../membership/leave.ts';
import {
  findHostToLeave,
  leavePartitionedHost,
  mayStillRunWarning,
  removeNode,
} from '../membership/remove.ts';
import { awaitEmpty } from '../nodes/empty.ts';
import { findHostOfNode } from '../nodes/node-host.ts';
import { inRequestOrder, requireNodes, resolveNodes, toNamedNodeTargets } from '../nodes/plan.ts';
import { sortForDemotion } from '../nodes/role-rules.ts';
import { demoteToLeave } from '../nodes/roles.ts';
import { hasNotEnded } from '../nodes/tasks.ts';
import { isDemotionReachable, validateDemotion } from '../nodes/validate-roles.ts';
import type { DataTracker } from '../services/inventory/tracker.ts';
import { releaseServiceLocks } from '../services/write-temporary.ts';
import {
  createTaskProgress,
  type DrainDeps,
  type DrainPlan,
  drainInputSchema,
  forEachNodeInTurn,
} from './drain-plan.ts';
import { startDrain } from './graceful.ts';
import { warnAboutNodeRemoval } from './removal-warnings.ts';
import { requireReplacements } from './require-replacements.ts';
import { retireHost, warnAboutForgetting } from './retire-host.ts';
import { revertDrain } from './revert-drain.ts';
import { validateDrain } from './validate-drain.ts';

const inputSchema = drainInputSchema.extend({
  force: optional(z.boolean(), false),
  forget: optional(z.boolean(), false),
});
type Plan = DrainPlan & {
  force: boolean;
  /** The hosts that will leave through their agents, as of validation. */
  leaving: string[];
  /** The host of each node. This and `forget` are absent in the plans of 0.3.0 and earlier. */
  hostIds?: Record<string, string>;
  forget?: boolean;
};

/**
 * Determines which steps apply to a node.
 * - DOWN: nothing on the host responds.
 * - CUT_OFF: Down for the managers, but its agent can make it leave, which stops the containers that still
 * run there.
 * - LEAVES: Ready, and its agent can make it leave.
 * - LEFT: its host has left, although the managers may not have noticed yet.
 * - FORCED: not Down, and it has no agent that could make it leave.
 */
type RemovalMode = 'DOWN' | 'CUT_OFF' | 'LEAVES' | 'LEFT' | 'FORCED';

/** The permissions for the individual steps, which the caller needs in addition to the action's own. */
const stepPermissions = ['node:availability', 'node:demote', 'host:leave'];

export const decommissionNodesMutation = defineMutation('decommissionNodes', 'node:remove', inputSchema);

export const decommissionNodesAction = (deps: MembershipDeps & DrainDeps & { dataTracker: DataTracker }) => {
  const { change, guards, hosts, clock } = deps;

  const getRemovalMode = ({ id, status }: NodeObservation): RemovalMode => {
    if (hasLeft(deps, id)) return 'LEFT';
    const host = findHostToLeave(deps, id);
    if (status.state === 'DOWN') return host ? 'CUT_OFF' : 'DOWN';
    return host?.report?.swarm?.localState === 'ACTIVE' ? 'LEAVES' : 'FORCED';
  };

  const checkNode = (node: NodeObservation, force: boolean): void => {
    if (getRemovalMode(node) === 'FORCED' && !force)
      throw new Failure(
        'NODE_NOT_DOWN',
        `node ${node.hostname} is ${node.status.state}, but has no connected agent that could make its engine leave`,
        remedy(
          'start the host’s agent and engine, wait until the node is Down, or use force',
          nextStep('Start the host’s agent and engine, or wait until the node is Down'),
          nextStep('Or remove it by force', sh`skep decommission --force ${node.id}`),
        ),
      );
  };

  const validate = async (plan: Plan, operation: Operation): Promise<ValidationWithEffect> => {
    const state = await change.readForRoles(plan.clusterId);
    const targets = requireNodes(state, plan.nodeIds);
    for (const node of targets) checkNode(node, plan.force);
    const roles = await validateDemotion(deps, plan.clusterId, state.nodes, targets);
    plan.earlier = Object.fromEntries(targets.map(({ id, availability }) => [id, availability]));
    plan.leaving = targets
      .filter((node) => ['LEAVES', 'CUT_OFF'].includes(getRemovalMode(node)))
      .flatMap(({ id }) => hosts.findByMember(id)?.id ?? []);
    const drained = targets.filter((node) => ['LEAVES', 'FORCED'].includes(getRemovalMode(node)));
    const preview = await validateDrain(
      deps,
      {
        clusterId: plan.clusterId,
        actor: operation.actor,
        purpose: 'DECOMMISSION',
        nodes: state.nodes,
        batches: [drained],
      },
      plan.graceful === true,
    );
    const forced = targets.filter((node) => getRemovalMode(node) === 'FORCED');
    return {
      guards: [...roles.guards, ...guards.validate(operation, state.nodes, drained), ...preview.guards],
      warnings: [
        ...(await warnAboutNodeRemoval(deps, plan.clusterId, targets)),
        ...roles.warnings,
        ...targets.flatMap(({ id }) => {
          const host = plan.forget ? hosts.find(plan.hostIds?.[id] ?? '') : null;
          return host ? warnAboutForgetting(host, id) : [];
        }),
        ...targets.filter((node) => getRemovalMode(node) === 'DOWN').map(mayStillRunWarning),
        ...forced.map(({ id, hostname }) => ({
          code: 'ENGINE_NOT_TOLD',
          message: `the engine of ${hostname} cannot be reached and will still think it is a member; when it is back, run on it: docker swarm leave --force`,
          target: id,
          title: `the engine of ${hostname} cannot be reached`,
          subjects: [nodeSubject({ id, hostname }, 'will still think it is a member')],
          nextSteps: [nextStep(`When ${hostname} is back, run on it`, 'docker swarm leave --force')],
        })),
      ],
      impact: roles.impact,
      effect: preview.effect,
    };
  };

  const getStepStart = ({ operation }: Run, name: string, ids: readonly string[]): string | null =>
    operation.steps.find(
      (step) => step.name === name && step.state !== 'SKIPPED' && ids.includes(step.target ?? ''),
    )?.startedAt ?? null;

  /** @returns null, or after a cancellation a description of the node's restored state. */
  const drain = async (
    run: Run,
    plan: Plan,
    node: NodeObservation,
    mode: RemovalMode,
    onProgress: (left: number) => void,
  ): Promise<string | null> => {
    const { id, hostname } = node;
    // A graceful drain that began before a restart has to end, because services may have temporary constraints.
    const isMoving = plan.graceful && plan.baselines?.[id] !== undefined;
    const isAbsent = mode === 'DOWN' || mode === 'CUT_OFF' || mode === 'LEFT';
    if (isAbsent && !isMoving) {
      if (getStepStart(run, 'drain', [id]) === null)
        run.skip(
          'drain',
          id,
          mode === 'LEFT'
            ? `the host of ${hostname} has already left`
            : `${hostname} is Down, so its tasks already run elsewhere`,
        );
      return null;
    }
    const since = getStepStart(run, 'drain', [id]) ?? clock.now().toISOString();
    const deadline = computeDeadline(clock, new Date(since), plan.deadlineSeconds);
    const earlier = plan.earlier[id] ?? 'ACTIVE';
    const restored = await run.step('drain', id, async () => {
      // Count the tasks first, because they may have moved or ended by the time the node is polled.
      const tasks = await deps.workload.ofNode(plan.clusterId, id).catch(ignoreFailure);
      if (tasks) onProgress(tasks.filter(hasNotEnded).length);
      const cancelled = await startDrain(deps, run, plan, {
        node,
        earlier,
        purpose: 'DECOMMISSION',
        deadline,
      });
      if (cancelled === null && !isAbsent)
        await awaitEmpty(deps, run, plan.clusterId, id, deadline, onProgress);
      return cancelled;
    });
    if (restored) return restored;
    if (!run.cancel.aborted) await requireReplacements(deps, run, plan, { node, earlier, deadline });
    return run.cancel.aborted
      ? revertDrain(deps, run, { clusterId: plan.clusterId, id, hostname, earlier })
      : null;
  };

  const demote = async (
    run: Run,
    { clusterId }: Plan,
    { id, hostname }: NodeObservation,
    isCutOff: boolean,
  ): Promise<void> => {
    const state = await change.readForChange(clusterId);
    const [node] = requireNodes(state, [id]);
    if (!node || (node.role === 'WORKER' && node.managerStatus === null)) {
      if (getStepStart(run, 'demote', [id]) === null) run.skip('demote', id, `${hostname} is a worker`);
      return;
    }
    const cluster = deps.clusters.find(clusterId);
    if (cluster && isFormerManager(cluster, node)) {
      run.skip('demote', id, `${hostname} is not in the raft group since the recovery`);
      return;
    }
    await run.step('demote', id, () => demoteToLeave(deps, run, clusterId, id, id, isCutOff));
  };

  const retire = async (run: Run, { hostIds, forget = false }: Plan, nodeId: string): Promise<void> => {
    const hostId = hostIds?.[nodeId];
    if (hostId) await retireHost(deps, run, { hostId, nodeId, forget });
    else if (forget) run.skip('forget', nodeId, 'the node has no host');
  };

  const decommissionNode = async (
    run: Run,
    plan: Plan,
    target: Target,
    nodeId: string,
    onProgress: (left: number) => void,
  ): Promise<void> => {
    const { clusterId } = plan;
    const state = await change.readForChange(clusterId);
    const node = state.nodes.find(({ id }) => id === nodeId);
    if (!node) {
      run.observed(state.began);
      return retire(run, plan, nodeId);
    }
    checkNode(node, plan.force);
    const mode = getRemovalMode(node);
    const host = hosts.findByMember(nodeId);
    const targetIds = host ? [nodeId, host.id] : [nodeId];
    const pastDrain =
      getStepStart(run, 'demote', targetIds) !== null || getStepStart(run, 'leave', targetIds) !== null;
    const restored = pastDrain ? null : await drain(run, plan, node, mode, onProgress);
    if (restored) return skipTarget(target, `cancelled; ${restored}`);
    await demote(run, plan, node, mode === 'CUT_OFF');
    const leaves = (mode === 'LEAVES' || mode === 'CUT_OFF') && host !== null;
    if (run.cancel.aborted && getStepStart(run, 'leave', targetIds) === null)
      return skipTarget(target, `cancelled; ${target.name} is a drained worker and still a member`);
    if (leaves && mode === 'CUT_OFF') await leavePartitionedHost(deps, run, host);
    else if (leaves) await leaveHost(deps, run, host.id, nodeId);
    else if (getStepStart(run, 'leave', targetIds) === null)
      run.skip(
        'leave',
        nodeId,
        mode === 'LEFT'
          ? `the host of ${node.hostname} has already left`
          : mode === 'DOWN'
            ? `${node.hostname} is Down, so its engine cannot be reached`
            : `${node.hostname} has no connected agent`,
      );
    if (mode === 'LEAVES' || mode === 'LEFT') await awaitDown(deps, run, clusterId, nodeId);
    if (run.cancel.aborted)
      return skipTarget(target, `cancelled; ${target.name} has left the swarm but is still listed`);
    await removeNode(deps, run, clusterId, nodeId, mode === 'FORCED');
    await retire(run, plan, nodeId);
  };

  return defineAction({
    ...decommissionNodesMutation,
    namedTargets: toNamedNodeTargets,
    resolve: async (
      { force, forget, deadlineSeconds, graceful, ...nodes },
      requester,
    ): Promise<ResolvedAction<Plan>> => {
      const resolved = resolveNodes(
        deps.find,
        nodes,
        requester,
        { force, forget, graceful, deadlineSeconds, earlier: {}, leaving: [] },
        (cluster) => [`role:${cluster}`, `availability:${cluster}`],
        { isRemoval: true },
      );
      const missing = [...stepPermissions, ...(forget ? ['host:update'] : [])].filter(
        (permission) => !deps.authorize(requester.actor, permission, wholeCluster(resolved.clusterId)),
      );
      if (missing.length > 0)
        throw needsPermission(
          deps,
          requester.actor,
          wholeCluster(resolved.clusterId),
          { mutation: 'decommissionNodes', isAdditional: true },
          ...missing,
        );
      await assertNoFormerNamesake(deps, nodes.nodes, resolved.plan);
      const members = resolved.plan.nodeIds.flatMap((id) => hosts.findByMember(id)?.id ?? []);
      const hostIds = Object.fromEntries(
        resolved.plan.nodeIds.flatMap((id) => {
          const node = deps.clusters.findByNode(id)?.nodes.get(id);
          const host = node && findHostOfNode(hosts, node);
          return host ? [[id, host.id]] : [];
        }),
      );
      return {
        ...resolved,
        plan: { ...resolved.plan, hostIds },
        locks: [...(resolved.locks ?? []), ...members.map((id) => `host:${id}`)],
      };
    },
    isReachable: async (plan) =>
      // A host that this operation has retired or forgotten may never connect again.
      plan.leaving.every(
        (id) => deps.agentConnections.get(id) !== null || hosts.find(id)?.retiredAt !== null,
      ) && (await isDemotionReachable(deps, plan)),
    validate,
    // Processes nodes one at a time, the leader last: each may be a manager, and tasks from one may move to
    // the next.
    execute: async (run, plan) => {
      await releaseServiceLocks(run);
      const first = await change.readForChange(plan.clusterId);
      const order = sortForDemotion(inRequestOrder(first.nodes, plan.nodeIds)).map(({ id }) => id);
      run.operation.targets.sort((a, b) => order.indexOf(a.id ?? '') - order.indexOf(b.id ?? ''));
      const progress = createTaskProgress(run);
      await forEachNodeInTurn(run, async (target) => {
        const { id } = target;
        if (id !== null) await decommissionNode(run, plan, target, id, (left) => progress(id, left));
      });
    },
  });
};
