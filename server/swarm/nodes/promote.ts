// The promoteNodes action makes workers managers, one at a time.
// https://docs.docker.com/engine/swarm/manage-nodes/#promote-or-demote-a-node

import type { Run } from '../../operations/action.ts';
import { defineAction } from '../../operations/action.ts';
import { defineMutation } from '../../operations/mutation.ts';
import { predictUnchanged } from '../../operations/unchanged.ts';
import { checkGuards } from '../../operations/validation.ts';
import { waitUntilObserved } from '../../operations/wait.ts';
import { writesTargetNodes } from '../../operations/writes.ts';
import { Failure } from '../../platform/failure.ts';
import type { ManagerDeps } from '../clusters/managers/query-manager.ts';
import { confirmWrites } from './confirm-writes.ts';
import { warnAboutEphemeralManagers } from './ephemeral-managers.ts';
import { assertExpectedValues } from './expected-values.ts';
import {
  explainPromotionDelay,
  explainPromotionTimeout,
  slowPromotionMs,
  watchForStuckPromotion,
} from './explain-promotion.ts';
import { planPromotionOrder } from './join-addresses.ts';
import type { NodeEffectDeps } from './node-effect.ts';
import { predictNodeEffect, withRole } from './node-effect.ts';
import {
  conditionalNodesInputSchema,
  inRequestOrder,
  requireNodes,
  resolveNodes,
  toNamedNodeTargets,
} from './plan.ts';
import type { RoleDeps } from './roles.ts';
import {
  describeQuorum,
  finishDemotion,
  isWorker,
  isWorkingManager,
  reportAlreadyInRole,
  roleLock,
  sortTargets,
} from './roles.ts';
import { validatePromotion } from './validate-roles.ts';
import type { ObserveHooks } from './write-node.ts';

/**
 * A node whose engine has not finished its demotion takes about 32 seconds to become a manager again
 * (measured).
 */
const promotionTimeoutMs = 75_000;

export const promoteNodesMutation = defineMutation(
  'promoteNodes',
  'node:promote',
  conditionalNodesInputSchema,
);

export const promoteNodesAction = (deps: RoleDeps & NodeEffectDeps) =>
  defineAction({
    ...promoteNodesMutation,
    traits: { stackAccess: 'none', outOfService: null, waitsForTasks: 'never' },
    namedTargets: toNamedNodeTargets,
    resolve: async (input, requester) => resolveNodes(deps.find, input, requester, {}, roleLock),
    isReachable: ({ clusterId }) => deps.change.isReachable(clusterId),
    writes: writesTargetNodes,
    validate: async ({ clusterId, nodeIds }, operation) => {
      const state = await deps.change.readForRoles(clusterId);
      const targets = requireNodes(state, nodeIds);
      assertExpectedValues(operation, targets);
      const result = await validatePromotion(deps, state.nodes, targets);
      predictUnchanged(operation, targets.filter(isWorkingManager));
      const changed = targets.map((node) => withRole(node, 'MANAGER'));
      const warnings = [...result.warnings, ...warnAboutEphemeralManagers(deps.hosts, targets)];
      return { ...result, warnings, effect: await predictNodeEffect(deps, clusterId, state.nodes, changed) };
    },
    execute: async (run, { clusterId, nodeIds }) => {
      sortTargets(run, await orderPromotions(deps, clusterId, nodeIds));
      await run.forEachTarget(async (target) => {
        if (target.id === null) return;
        if (!(await ensureManager(deps, run, clusterId, target.id)))
          reportAlreadyInRole(run, target, 'MANAGER');
      });
    },
  });

/**
 * Validates again, because the node may be processed a minute after validation, and promotes it.
 * @returns false if it was already a reachable manager.
 * @throws Failure from the validation, or the errors of a node update.
 */
export const ensureManager = async (
  deps: Omit<RoleDeps, 'find'>,
  run: Run,
  clusterId: string,
  nodeId: string,
): Promise<boolean> => {
  // A worker's certificate that arrives after the promotion would stop the node's manager.
  const cached = deps.clusters.find(clusterId)?.nodes.get(nodeId);
  if (cached && isWorker(cached) && (await deps.settle.hasUnconfirmedDemotion(nodeId)))
    await finishDemotion(deps, run, clusterId, nodeId, null);
  const state = await deps.change.readForRoles(clusterId);
  const [node] = requireNodes(state, [nodeId]);
  if (node && isWorkingManager(node)) {
    if (!run.resumed) assertExpectedValues(run.operation, [node]);
    run.observed(state.began);
    // After an earlier promotion, the managers can list the node before its own engine is a manager.
    if (deps.hosts.findByNode(nodeId)?.report?.swarm?.controlAvailable === false)
      await awaitControl(deps, run, nodeId);
    if (run.resumed) await awaitWrites(deps, run, clusterId, nodeId);
    return false;
  }
  if (node?.role === 'WORKER') checkGuards(await validatePromotion(deps, state.nodes, [node]), run.operation);
  await promoteNode(deps, run, clusterId, nodeId);
  return true;
};

const awaitControl = async (
  { settle }: Pick<RoleDeps, 'settle'>,
  run: Run,
  nodeId: string,
): Promise<void> => {
  if (await settle.waitForControl(run, nodeId, true)) return;
  run.warn({
    code: 'CONTROL_PENDING',
    message:
      'the managers list it, but its own engine does not work as a manager yet; check the engine’s log',
    target: nodeId,
  });
};

/**
 * Promotes one node, and waits until it is a reachable member of the raft group, its own engine confirms
 * that, and the managers commit writes.
 */
const promoteNode = async (
  deps: Omit<RoleDeps, 'find'>,
  run: Run,
  clusterId: string,
  nodeId: string,
): Promise<void> => {
  const { change, settle } = deps;
  await settle.waitForDemotion(run, nodeId);
  const startedMs = run.clock.monotonicMs();
  const hooks: ObserveHooks = {
    findFailure: watchForStuckPromotion(deps, run.clock, clusterId, nodeId),
    explainDelay: explainPromotionDelay,
    explainTimeout: (node) => explainPromotionTimeout(deps.clusters.find(clusterId), node),
    describeResult: describeQuorum,
  };
  await change.apply(
    run,
    clusterId,
    nodeId,
    { role: 'manager' },
    isWorkingManager,
    promotionTimeoutMs,
    hooks,
  );
  await awaitControl(deps, run, nodeId);
  if (run.clock.monotonicMs() - startedMs > run.clock.workTimeoutMs(slowPromotionMs))
    run.warn({
      code: 'SLOW_PROMOTION',
      message:
        'the raft group was slow; this takes 30 seconds after a recent demotion, and on Engine 20.10 it can take a minute or more after going from one manager to two',
      target: nodeId,
    });
  await awaitWrites(deps, run, clusterId, nodeId);
  // A demotion that was still under way can have taken the node out of the raft group again.
  await waitUntilObserved(
    run,
    async () =>
      (await deps.read.fresh(clusterId)).nodes.some((node) => node.id === nodeId && isWorkingManager(node)),
    () =>
      new Failure(
        'NOT_OBSERVED',
        'the node became a manager, but is no longer a reachable one',
        'check the node: skep problems',
      ),
    { timeoutMs: promotionTimeoutMs },
  );
};

/** The last step of every way to add a manager. */
export const awaitWrites = (
  deps: ManagerDeps,
  run: Run,
  clusterId: string,
  nodeId: string,
  target = nodeId,
): Promise<void> =>
  run.step('confirm writes', target, (setDetail) =>
    confirmWrites(deps, run, { clusterId, nodeId, stepKey: nodeId }, setDetail),
  );

/** Returns the ids of those nodes that still exist, in the order in which they can become managers. */
export const orderPromotions = async (
  deps: Omit<RoleDeps, 'find'>,
  clusterId: string,
  nodeIds: readonly string[],
): Promise<string[]> => {
  const { nodes } = await deps.change.readForChange(clusterId);
  const { order } = planPromotionOrder(nodes, inRequestOrder(nodes, nodeIds), await deps.joinAddresses());
  return order.map(({ id }) => id);
};
