// Promotes and demotes nodes. The raft arithmetic is in clusters/health/quorum.ts.
// https://docs.docker.com/engine/swarm/manage-nodes/#promote-or-demote-a-node

import { defineAction, type Run } from '../../operations/action.ts';
import { defineMutation } from '../../operations/mutation.ts';
import type { Target } from '../../operations/operation.ts';
import { markUnchanged, predictUnchanged } from '../../operations/unchanged.ts';
import { checkGuards } from '../../operations/validation.ts';
import { waitUntilObserved } from '../../operations/wait.ts';
import { writesTargetNodes } from '../../operations/writes.ts';
import { Failure, remedy } from '../../platform/failure.ts';
import { nextStep } from '../../platform/next-step.ts';
import { skep } from '../../platform/steps/skep.ts';
import type { ClusterDeps } from '../clusters/deps.ts';
import { getCurrentQuorum, isReachable } from '../clusters/health/quorum.ts';
import type { ManagerDeps } from '../clusters/managers/query-manager.ts';
import type { NodeObservation, NodeRole } from '../clusters/observe/observation.ts';
import type { ClusterReader, FreshRead } from '../clusters/observe/read.ts';
import type { NodeUpdater, ObserveHooks } from './change.ts';
import { confirmWrites } from './confirm-writes.ts';
import { warnAboutEphemeralManagers } from './ephemeral-managers.ts';
import { planPromotionOrder, type ReadJoinAddresses } from './join-addresses.ts';
import { type NodeEffectDeps, predictNodeEffect, withRole } from './node-effect.ts';
import { inRequestOrder, nodesInputSchema, requireNodes, resolveNodes, toNamedNodeTargets } from './plan.ts';
import type { FindNodes } from './reference.ts';
import { sortForDemotion } from './role-rules.ts';
import type { RoleSettler } from './settle.ts';
import { isDemotionReachable, validateDemotion, validatePromotion } from './validate-roles.ts';
import { waitForWorkerCertificate } from './worker-certificate.ts';

/**
 * A node whose engine has not finished its demotion takes about 32 seconds to become a manager again
 * (measured).
 */
const promotionTimeoutMs = 75_000;
/** Managers retry a deferred demotion every five seconds (swarmkit manager/role_manager.go). */
const demotionTimeoutMs = 45_000;
const slowMs = 5_000;
/** A demotion takes 40 milliseconds (measured), so one that takes longer than this was deferred. */
const deferredAfterMs = 2_000;

export type RoleDeps = Pick<ClusterDeps, 'managers' | 'clusters' | 'hosts' | 'commands'> & {
  find: FindNodes;
  change: NodeUpdater;
  settle: RoleSettler;
  read: ClusterReader;
  joinAddresses: ReadJoinAddresses;
};

const roleLock = (clusterId: string): readonly string[] => [`role:${clusterId}`];

/** Sorts the operation's targets into execution order. */
export const sortTargets = (run: Run, ids: readonly string[]): void => {
  run.operation.targets.sort((a, b) => ids.indexOf(a.id ?? '') - ids.indexOf(b.id ?? ''));
};

/** Summarizes the managers' state for a step's detail. */
const describeQuorum = ({ nodes }: FreshRead): string => {
  const { managers, reachable } = getCurrentQuorum(nodes);
  const leader = nodes.find(({ managerStatus }) => managerStatus?.leader)?.hostname;
  return `${reachable} of ${managers} managers are reachable, ${leader ? `${leader} is the leader` : 'with no leader yet'}`;
};

const isWorkingManager = (node: NodeObservation): boolean => node.role === 'MANAGER' && isReachable(node);
const isWorker = ({ role, managerStatus }: NodeObservation): boolean =>
  role === 'WORKER' && managerStatus === null;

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
    findFailure: settle.watchForStuckPromotion(nodeId),
    explainDelay: ({ status, managerStatus }, waitedMs) =>
      waitedMs < slowMs
        ? null
        : managerStatus === null
          ? `not in the raft group yet, and ${status.state}; after a recent demotion this takes about 30 seconds`
          : `in the raft group, but ${managerStatus.reachability} for the others`,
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
  if (!(await settle.waitForControl(run, nodeId, true)))
    run.warn({
      code: 'CONTROL_PENDING',
      message:
        'the managers list it, but its own engine does not work as a manager yet; check the engine’s log',
      target: nodeId,
    });
  if (run.clock.monotonicMs() - startedMs > run.clock.workTimeoutMs(slowMs))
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

const finishDemotion = async (
  deps: Omit<RoleDeps, 'find'>,
  run: Run,
  clusterId: string,
  nodeId: string,
  before: NodeObservation | null,
): Promise<void> => {
  await waitForWorkerCertificate(deps, run, clusterId, nodeId, before);
  deps.settle.confirmDemotion(nodeId);
};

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
    run.observed(state.began);
    if (run.resumed) await awaitWrites(deps, run, clusterId, nodeId);
    return false;
  }
  if (node?.role === 'WORKER') checkGuards(await validatePromotion(deps, state.nodes, [node]), run.operation);
  await promoteNode(deps, run, clusterId, nodeId);
  return true;
};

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

/** Explains a demotion that does not take effect. The managers may defer it without reporting that. */
const demotionHooks: ObserveHooks = {
  explainDelay: ({ role, managerStatus }, waitedMs) =>
    role === 'WORKER' && managerStatus !== null && waitedMs > deferredAfterMs
      ? 'Docker delays the demotion until a quorum would remain, and checks again every few seconds'
      : null,
  explainTimeout: ({ hostname, role, managerStatus }) =>
    role === 'WORKER' && managerStatus !== null
      ? new Failure(
          'DEMOTION_PUT_OFF',
          `Docker delays the demotion of ${hostname}; it is still in the raft group`,
          remedy(
            'bring the unreachable managers back, and Docker demotes it; to undo the demotion, run promoteNodes',
            nextStep('Bring the unreachable managers back, and Docker demotes it'),
            nextStep('Or undo the demotion', skep.promoteNodes([hostname])),
          ),
        )
      : null,
  describeResult: describeQuorum,
};

/** Moves the reads of the cluster to another manager, and resolves after the next read. */
const moveWatcher = async (
  { hosts, read }: Pick<RoleDeps, 'hosts' | 'read'>,
  run: Run,
  clusterId: string,
  nodeId: string,
): Promise<void> => {
  await run.step(
    'move the watcher',
    nodeId,
    async () => hosts.find((await read.fresh(clusterId)).hostId),
    (host) =>
      host?.report?.swarm?.nodeId === nodeId
        ? 'no other manager answers, so Skep still reads the cluster through this node'
        : `Skep now reads the cluster through ${host?.name ?? 'another manager'}`,
  );
};

/**
 * Demotes one node through another manager, and waits until it has left the raft group and its own engine
 * confirms that. It first validates again, because users or engines may have changed the cluster since
 * validation.
 * @param target the target that the last wait step belongs to; defaults to the node.
 * @param isCutOff the node's engine will not learn of the demotion, so it is not waited for.
 * @returns whether the engine gave up control in time.
 * @throws Failure from the validation, DEMOTION_PUT_OFF, or the errors of a node update.
 */
export const demoteNode = async (
  deps: Omit<RoleDeps, 'find'>,
  run: Run,
  clusterId: string,
  nodeId: string,
  target = nodeId,
  isCutOff = false,
): Promise<boolean> => {
  const { change, managers, settle } = deps;
  const { nodes } = await change.readForRoles(clusterId);
  const node = nodes.find(({ id }) => id === nodeId);
  // A demotion that was requested before a restart is already in progress and only needs to be observed.
  if (node?.role === 'MANAGER')
    checkGuards(await validateDemotion(deps, clusterId, nodes, [node]), run.operation);
  const release = managers.avoid(nodeId);
  try {
    await moveWatcher(deps, run, clusterId, nodeId);
    await change.apply(
      run,
      clusterId,
      nodeId,
      { role: 'worker' },
      ({ role, managerStatus }, state) =>
        role === 'WORKER' &&
        managerStatus === null &&
        (state?.nodes.some((other) => other.managerStatus?.leader) ?? false),
      demotionTimeoutMs,
      demotionHooks,
    );
  } finally {
    release();
  }
  return isCutOff || settle.waitForControl(run, nodeId, false, target);
};

/**
 * Demotes a node that is about to leave. This fails if its engine keeps control, because it takes part in
 * raft until then.
 */
export const demoteToLeave = async (...demotion: Parameters<typeof demoteNode>): Promise<void> => {
  if (!(await demoteNode(...demotion)))
    throw new Failure(
      'NOT_OBSERVED',
      'the engine still works as a manager',
      'check the host, then try again',
    );
};

const reportAlreadyInRole = (run: Run, target: Target, role: NodeRole): void => {
  if (run.resumed) return;
  markUnchanged(run, target);
  run.warn({
    code: `ALREADY_${role}`,
    message: `${target.name} is already a ${role.toLowerCase()}`,
    target: target.id,
  });
};

export const promoteNodesMutation = defineMutation('promoteNodes', 'node:promote', nodesInputSchema);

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

export const demoteNodesMutation = defineMutation('demoteNodes', 'node:demote', nodesInputSchema);

export const demoteNodesAction = (deps: RoleDeps & NodeEffectDeps) =>
  defineAction({
    ...demoteNodesMutation,
    traits: { stackAccess: 'none', outOfService: null, waitsForTasks: 'never' },
    writes: writesTargetNodes,
    namedTargets: toNamedNodeTargets,
    resolve: async (input, requester) => resolveNodes(deps.find, input, requester, {}, roleLock),
    isReachable: (plan) => isDemotionReachable(deps, plan),
    validate: async ({ clusterId, nodeIds }, operation) => {
      const state = await deps.change.readForRoles(clusterId);
      const targets = requireNodes(state, nodeIds);
      const result = await validateDemotion(deps, clusterId, state.nodes, targets);
      predictUnchanged(operation, targets.filter(isWorker));
      const changed = targets.map((node) => withRole(node, 'WORKER'));
      return { ...result, effect: await predictNodeEffect(deps, clusterId, state.nodes, changed) };
    },
    execute: async (run, { clusterId, nodeIds }) => {
      const first = await deps.change.readForChange(clusterId);
      sortTargets(
        run,
        sortForDemotion(inRequestOrder(first.nodes, nodeIds)).map(({ id }) => id),
      );
      await run.forEachTarget(async (target) => {
        if (target.id === null) return;
        const state = await deps.change.readForChange(clusterId);
        const [node] = requireNodes(state, [target.id]);
        if (node && isWorker(node)) {
          reportAlreadyInRole(run, target, 'WORKER');
          run.observed(state.began);
          if (run.resumed) await finishDemotion(deps, run, clusterId, target.id, null);
          return;
        }
        if (!(await demoteNode(deps, run, clusterId, target.id)))
          run.warn({
            code: 'CONTROL_PENDING',
            message:
              'the managers no longer list it, but its own engine still works as a manager; check the engine’s log',
            target: target.id,
          });
        if (node && isReachable(node)) await finishDemotion(deps, run, clusterId, target.id, node);
      });
    },
  });
