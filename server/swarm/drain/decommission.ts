// The decommissionNodes action removes nodes from the cluster permanently, running the steps that apply:
// drain, demote, leave, wait for Down, remove, retire the host. Progress is derived from the cluster's state, so
// the action can resume after a restart. On request, it first moves the data of their services to other nodes.

import * as z from 'zod';
import { wholeCluster } from '../../../shared/grants.ts';
import { defineAction, type ResolvedAction, type Run } from '../../operations/action.ts';
import { optional } from '../../operations/input.ts';
import { defineMutation } from '../../operations/mutation.ts';
import { needsPermission } from '../../operations/needs-permission.ts';
import type { Target } from '../../operations/operation.ts';
import { skipTarget } from '../../operations/skip-targets.ts';
import { checkGuards } from '../../operations/validation.ts';
import { computeDeadline } from '../../operations/wait.ts';
import { writesWhileDraining } from '../../operations/writes.ts';
import { listDecommissionPermissions } from '../../platform/additional-permissions.ts';
import { ignoreFailure, invalidInput, remedy } from '../../platform/failure.ts';
import { referenceSchema } from '../../platform/reference-schema.ts';
import { isFormerManager } from '../clusters/cluster.ts';
import type { NodeObservation } from '../clusters/observe/observation.ts';
import { assertNoFormerNamesake } from '../membership/former-namesakes.ts';
import { awaitDown, leaveHost } from '../membership/leave/send-leave.ts';
import { finishLeave } from '../membership/leave/stop-leftover-tasks.ts';
import { leavePartitionedHost, removeNode } from '../membership/remove.ts';
import { demoteToLeave } from '../nodes/demote.ts';
import { awaitEmpty } from '../nodes/empty.ts';
import { moveDataStep } from '../nodes/impact/remedies.ts';
import { findHostOfNode } from '../nodes/node-host.ts';
import { inRequestOrder, requireNodes, resolveNodes, toNamedNodeTargets } from '../nodes/plan.ts';
import { restoreAvailability } from '../nodes/restore-availability.ts';
import { sortForDemotion } from '../nodes/role-rules.ts';
import { isDemotionReachable } from '../nodes/validate-roles.ts';
import { retryRead } from '../services/temporary/remove-temporary.ts';
import { releaseServiceLocks } from '../services/temporary/repeat-write.ts';
import { hasNotEnded } from '../tasks/tasks.ts';
import type { DataMover } from './data-mover.ts';
import { createTaskProgress, drainInputSchema, forEachNodeInTurn } from './drain-plan.ts';
import { startDrain } from './graceful.ts';
import { requireReplacements } from './require-replacements.ts';
import { retireHost } from './retire-host.ts';
import {
  assertMayDemote,
  assertRemovable,
  type DecommissionDeps,
  getRemovalMode,
  movesData,
  type DecommissionPlan as Plan,
  type RemovalMode,
  validateDecommission,
} from './validate-decommission.ts';

const inputSchema = drainInputSchema.extend({
  force: optional(z.boolean(), false),
  forget: optional(z.boolean(), false),
  moveData: optional(z.boolean(), false),
  leaveData: optional(z.array(referenceSchema).max(1_000), []),
  replaceConstraints: optional(z.boolean(), false),
});

/** How long a decommission waits for other changes of nodes after its moves. */
const lockTimeoutMs = 3_600_000;

const listLocks = ({ clusterId }: Plan, hostIds: readonly string[]): string[] => [
  `role:${clusterId}`,
  `availability:${clusterId}`,
  ...hostIds.map((id) => `host:${id}`),
];
const toNodeLock = (nodeId: string): string => `decommission:${nodeId}`;

export const decommissionNodesMutation = defineMutation('decommissionNodes', 'node:remove', inputSchema, [
  'service:write',
]);

export const decommissionNodesAction = (deps: DecommissionDeps, dataMover: DataMover) => {
  const { change, hosts, clock } = deps;

  const listMembers = ({ nodeIds }: Plan): string[] =>
    nodeIds.flatMap((id) => hosts.findByMember(id)?.id ?? []);

  /** Moves can take hours and need the same locks, so those are taken afterwards, and all checks are repeated. */
  const moveData = async (run: Run, plan: Plan): Promise<void> => {
    if (!movesData(plan) || plan.isDataMoved) return;
    const held = run.operation.locks.filter((name) => !name.startsWith(toNodeLock('')));
    (await run.acquireLocks(held, lockTimeoutMs))();
    await dataMover.execute(run, plan, async () => {
      await run.acquireLocks(listLocks(plan, listMembers(plan)), lockTimeoutMs);
      // The copy keeps the availability from before the pause in the plan.
      const validate = () => validateDecommission(deps, { ...plan }, run.operation, null);
      checkGuards(await retryRead(run, validate), run.operation);
      if (run.cancel.aborted) return;
      plan.isDataMoved = true;
      await run.persist();
    });
  };

  /** A node that was paused for the moves gets its availability back if its turn never came. */
  const activateSkippedNodes = async (run: Run, { clusterId, earlier }: Plan): Promise<void> => {
    const { nodes } = await retryRead(run, () => change.readForChange(clusterId));
    for (const { id, hostname, availability } of nodes)
      if (availability !== 'ACTIVE' && earlier[id] === 'ACTIVE' && getStepStart(run, 'drain', [id]) === null)
        await restoreAvailability(deps, run, { clusterId, id, hostname, earlier: 'ACTIVE' });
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
      ? (await restoreAvailability(deps, run, { clusterId: plan.clusterId, id, hostname, earlier }))
          .description
      : null;
  };

  const demote = async (
    run: Run,
    plan: Plan,
    { id, hostname }: NodeObservation,
    isCutOff: boolean,
  ): Promise<void> => {
    const { clusterId } = plan;
    const state = await change.readForChange(clusterId);
    const [node] = requireNodes(state, [id]);
    if (!node || (node.role === 'WORKER' && node.managerStatus === null)) {
      if (getStepStart(run, 'demote', [id]) === null) run.skip('demote', id, `${hostname} is a worker`);
      return;
    }
    const cluster = deps.clusters.find(clusterId);
    if (cluster && isFormerManager(cluster, node)) {
      run.skip('demote', id, `${hostname} is not in the raft group`);
      return;
    }
    assertMayDemote(deps, plan, run.operation, node);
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
    assertRemovable(deps, node, plan.force);
    const mode = getRemovalMode(deps, node);
    const host = hosts.findByMember(nodeId);
    const targetIds = host ? [nodeId, host.id] : [nodeId];
    const pastDrain =
      getStepStart(run, 'demote', targetIds) !== null || getStepStart(run, 'leave', targetIds) !== null;
    const restored = pastDrain ? null : await drain(run, plan, node, mode, onProgress);
    if (restored) return skipTarget(target, `cancelled; ${restored}`);
    for (const name of plan.leaveData ? await deps.dataTracker.giveUpData(nodeId, plan.leaveData) : [])
      run.changed(nodeId, [{ path: `data.${name}`, old: node.hostname, new: null }]);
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
    if (mode === 'LEFT' && host) await finishLeave(deps, run, host.id);
    if (mode === 'LEAVES' || mode === 'LEFT') await awaitDown(deps, run, clusterId, nodeId);
    if (run.cancel.aborted)
      return skipTarget(target, `cancelled; ${target.name} has left the swarm but is still listed`);
    await removeNode(deps, run, clusterId, nodeId, mode === 'FORCED');
    await retire(run, plan, nodeId);
  };

  return defineAction({
    ...decommissionNodesMutation,
    stepPermissions: listDecommissionPermissions({}),
    traits: {
      stackAccess: 'none',
      outOfService: { isDrain: true, isDecommission: true },
      waitsForTasks: 'never',
    },
    namedTargets: toNamedNodeTargets,
    resolve: async (
      { force, forget, deadlineSeconds, graceful, moveData, leaveData, replaceConstraints, ...nodes },
      requester,
    ): Promise<ResolvedAction<Plan>> => {
      if (leaveData.length > 0 && !moveData)
        throw invalidInput(
          'input.leaveData',
          'data can be left only if the rest is moved',
          remedy('use leaveData together with moveData', moveDataStep),
        );
      if (replaceConstraints && !moveData)
        throw invalidInput(
          'input.replaceConstraints',
          'constraints are replaced only if the data is moved',
          remedy('use replaceConstraints together with moveData', moveDataStep),
        );
      const resolved = resolveNodes(
        deps.find,
        nodes,
        requester,
        {
          force,
          forget,
          graceful,
          deadlineSeconds,
          earlier: {},
          leaving: [],
          ...(moveData && { leaveData, replaceConstraints }),
        },
        () => [],
        { isRemoval: true },
      );
      const hasPermission = (permission: string): boolean =>
        deps.authorize(requester.actor, permission, wholeCluster(resolved.clusterId));
      const hasOnlyWorkers = resolved.plan.nodeIds.every(
        (id) => deps.clusters.findByNode(id)?.nodes.get(id)?.role === 'WORKER',
      );
      const missing = listDecommissionPermissions({ forget, moveData, hasOnlyWorkers }).filter(
        (permission) => !hasPermission(permission),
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
      const hostIds = Object.fromEntries(
        resolved.plan.nodeIds.flatMap((id) => {
          const node = deps.clusters.findByNode(id)?.nodes.get(id);
          const host = node && findHostOfNode(hosts, node);
          return host ? [[id, host.id]] : [];
        }),
      );
      return {
        ...resolved,
        plan: { ...resolved.plan, hostIds, mayDemote: hasPermission('node:demote') },
        locks: moveData
          ? resolved.plan.nodeIds.map(toNodeLock)
          : listLocks(resolved.plan, listMembers(resolved.plan)),
      };
    },
    isReachable: async (plan) =>
      // A host that this operation has retired or forgotten may never connect again.
      plan.leaving.every(
        (id) => deps.agentConnections.get(id) !== null || hosts.find(id)?.retiredAt !== null,
      ) && (await isDemotionReachable(deps, plan)),
    writes: writesWhileDraining,
    validate: (plan, operation) => validateDecommission(deps, plan, operation, dataMover),
    // Processes nodes one at a time, the leader last: each may be a manager, and tasks from one may move to
    // the next.
    execute: async (run, plan) => {
      await releaseServiceLocks(run);
      await moveData(run, plan);
      const first = await change.readForChange(plan.clusterId);
      const order = sortForDemotion(inRequestOrder(first.nodes, plan.nodeIds)).map(({ id }) => id);
      run.operation.targets.sort((a, b) => order.indexOf(a.id ?? '') - order.indexOf(b.id ?? ''));
      const progress = createTaskProgress(run);
      await forEachNodeInTurn(run, async (target) => {
        const { id } = target;
        if (id !== null) await decommissionNode(run, plan, target, id, (left) => progress(id, left));
      });
      const hasSkipped = run.operation.targets.some(({ state }) => state !== 'SUCCEEDED');
      if (plan.isDataMoved && hasSkipped) await activateSkippedNodes(run, plan);
    },
  });
};
