// Promoting and demoting nodes. The raft rule itself is in clusters/quorum.ts.
// https://docs.docker.com/engine/swarm/manage-nodes/#promote-or-demote-a-node
import { defineAction, type Run } from '../../operations/action.ts';
import type { Target } from '../../operations/operation.ts';
import { checkGuards } from '../../operations/verdict.ts';
import { Failure } from '../../platform/failure.ts';
import type { ClusterDeps } from '../clusters/deps.ts';
import { getCurrentQuorum, isReachable } from '../clusters/health/quorum.ts';
import type { ClusterReader, FreshRead } from '../clusters/observe/read.ts';
import type { NodeUpdater, ObserveHooks } from './change.ts';
import { planPromotionOrder, type ReadJoinAddresses } from './join-addresses.ts';
import { inRequestOrder, nodesInputSchema, requireNodes, resolveNodes, toNamedNodeTargets } from './plan.ts';
import type { FindNodes } from './reference.ts';
import { demotionOrder } from './role-rules.ts';
import type { Settle } from './settle.ts';
import { demotionReachable, weighDemotion, weighPromotion } from './weigh-roles.ts';

/** A node whose engine has not followed its demotion yet takes about 32 seconds to become a manager again (measured). */
const promotionMs = 75_000;
/** Managers that put a demotion off look again every five seconds (swarmkit manager/role_manager.go). */
const demotionMs = 45_000;
const slowMs = 5_000;
/** Demotions are carried out in 40 milliseconds (measured); one that takes longer was put off. */
const putOffMs = 2_000;

export type RoleDeps = Pick<ClusterDeps, 'managers' | 'clusters' | 'hosts'> & {
  find: FindNodes;
  change: NodeUpdater;
  settle: Settle;
  read: ClusterReader;
  joinAddresses: ReadJoinAddresses;
};

const roleLock = (clusterId: string): readonly string[] => [`role:${clusterId}`];

/** Puts the operation's targets in the order of acting. */
const inOrder = (run: Run, ids: readonly string[]): void => {
  run.operation.targets.sort((a, b) => ids.indexOf(a.id ?? '') - ids.indexOf(b.id ?? ''));
};

/** How the managers stand, for a step. */
const standing = ({ nodes }: FreshRead): string => {
  const { managers, reachable } = getCurrentQuorum(nodes);
  const leader = nodes.find(({ managerStatus }) => managerStatus?.leader)?.hostname;
  return `${reachable} of ${managers} managers are reachable, ${leader ? `${leader} is the leader` : 'with no leader yet'}`;
};

/** Makes one node a manager, and waits until it is a reachable member of the raft group and knows it itself. */
const promoteOne = async (
  { change, settle }: RoleDeps,
  run: Run,
  clusterId: string,
  nodeId: string,
): Promise<void> => {
  await settle.demotion(run, nodeId);
  const began = run.clock.monotonicMs();
  const watching: ObserveHooks = {
    findFailure: settle.stuckPromotion(nodeId),
    explainDelay: ({ status, managerStatus }, waitedMs) =>
      waitedMs < slowMs
        ? null
        : managerStatus === null
          ? `not in the raft group yet, and ${status.state}; after a recent demotion this takes about 30 seconds`
          : `in the raft group, but ${managerStatus.reachability} for the others`,
    describeResult: standing,
  };
  await change.apply(
    run,
    clusterId,
    nodeId,
    { role: 'manager' },
    (node) => node.role === 'MANAGER' && isReachable(node),
    promotionMs,
    watching,
  );
  if (!(await settle.control(run, nodeId, true)))
    run.warn({
      code: 'CONTROL_PENDING',
      message:
        'the managers list it, but its own engine does not work as a manager yet; check the engine’s log',
      target: nodeId,
    });
  if (run.clock.monotonicMs() - began > run.clock.workTimeoutMs(slowMs))
    run.warn({
      code: 'SLOW_PROMOTION',
      message:
        'the raft group was slow; this takes up to 7 seconds after going from one manager to two, and 30 seconds after a recent demotion',
      target: nodeId,
    });
};

/** What is made of a demotion that does not show: the managers may put it off, and say so to nobody. */
const watchDemotion: ObserveHooks = {
  explainDelay: ({ role, managerStatus }, waitedMs) =>
    role === 'WORKER' && managerStatus !== null && waitedMs > putOffMs
      ? 'Docker delays the demotion until a majority would remain, and checks again every few seconds'
      : null,
  explainTimeout: ({ hostname, role, managerStatus }) =>
    role === 'WORKER' && managerStatus !== null
      ? new Failure(
          'DEMOTION_PUT_OFF',
          `Docker delays the demotion of ${hostname}; it is still in the raft group`,
          'bring the unreachable managers back, and Docker demotes it; to undo the demotion, run promoteNodes',
        )
      : null,
  describeResult: standing,
};

/** From then on what is read of the cluster is read through another manager. @returns when that is so. */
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
 * Makes one node a worker, through another manager, and waits until it has left the raft group and its own engine knows.
 * Before, the rule is applied to what is so now: others, and the engines, may have done something since the judgement.
 * @param target whose step the last wait is. @default the node
 * @param isCutOff its engine does not hear of it, so nothing is waited for there.
 * @returns whether its engine gave its control up in time.
 * @throws Failure what the rule says, DEMOTION_PUT_OFF, and what a change of a node throws.
 */
export const demoteOne = async (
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
  // One that was asked for before a restart is on its way: what is left is to see it arrive.
  if (node?.role === 'MANAGER')
    checkGuards(await weighDemotion(deps, clusterId, nodes, [node]), run.operation);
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
      demotionMs,
      watchDemotion,
    );
  } finally {
    release();
  }
  return isCutOff || settle.control(run, nodeId, false, target);
};

/** The same for a node that is to leave: a manager takes part in raft until its own engine has let go. */
export const demoteToLeave = async (...demotion: Parameters<typeof demoteOne>): Promise<void> => {
  if (!(await demoteOne(...demotion)))
    throw new Failure(
      'NOT_OBSERVED',
      'the engine still works as a manager',
      'check the host, then try again',
    );
};

const alreadySo = (run: Run, target: Target, what: string): void =>
  run.warn({
    code: `ALREADY_${what}`,
    message: `${target.name} is already a ${what.toLowerCase()}`,
    target: target.id,
  });

export const promoteNodesAction = (deps: RoleDeps) =>
  defineAction({
    name: 'promoteNodes',
    permission: 'node:promote',
    input: nodesInputSchema,
    namedTargets: toNamedNodeTargets,
    resolve: async (input, requester) => resolveNodes(deps.find, input, requester, {}, roleLock),
    isReachable: ({ clusterId }) => deps.change.isReachable(clusterId),
    validate: async ({ clusterId, nodeIds }) => {
      const state = await deps.change.readForRoles(clusterId);
      return weighPromotion(deps, state.nodes, requireNodes(state, nodeIds));
    },
    execute: async (run, { clusterId, nodeIds }) => {
      const first = await deps.change.readForChange(clusterId);
      const { order } = planPromotionOrder(
        first.nodes,
        inRequestOrder(first.nodes, nodeIds),
        await deps.joinAddresses(),
      );
      inOrder(
        run,
        order.map(({ id }) => id),
      );
      await run.forEachTarget(async (target) => {
        if (target.id === null) return;
        const state = await deps.change.readForRoles(clusterId);
        const [node] = requireNodes(state, [target.id]);
        if (node?.role === 'MANAGER' && isReachable(node)) {
          if (!run.resumed) alreadySo(run, target, 'MANAGER');
          run.observed(state.began);
          return;
        }
        // Its turn may come a minute after the judgement: the rule is applied to what is so now.
        if (node?.role === 'WORKER')
          checkGuards(await weighPromotion(deps, state.nodes, [node]), run.operation);
        await promoteOne(deps, run, clusterId, target.id);
      });
    },
  });

export const demoteNodesAction = (deps: RoleDeps) =>
  defineAction({
    name: 'demoteNodes',
    permission: 'node:demote',
    input: nodesInputSchema,
    namedTargets: toNamedNodeTargets,
    resolve: async (input, requester) => resolveNodes(deps.find, input, requester, {}, roleLock),
    isReachable: (plan) => demotionReachable(deps, plan),
    validate: async ({ clusterId, nodeIds }) => {
      const state = await deps.change.readForRoles(clusterId);
      return weighDemotion(deps, clusterId, state.nodes, requireNodes(state, nodeIds));
    },
    execute: async (run, { clusterId, nodeIds }) => {
      const first = await deps.change.readForChange(clusterId);
      inOrder(
        run,
        demotionOrder(inRequestOrder(first.nodes, nodeIds)).map(({ id }) => id),
      );
      await run.forEachTarget(async (target) => {
        if (target.id === null) return;
        const state = await deps.change.readForChange(clusterId);
        const [node] = requireNodes(state, [target.id]);
        if (node?.role === 'WORKER' && node.managerStatus === null) {
          if (!run.resumed) alreadySo(run, target, 'WORKER');
          run.observed(state.began);
          return;
        }
        if (!(await demoteOne(deps, run, clusterId, target.id)))
          run.warn({
            code: 'CONTROL_PENDING',
            message:
              'the managers no longer list it, but its own engine still works as a manager; check the engine’s log',
            target: target.id,
          });
      });
    },
  });
