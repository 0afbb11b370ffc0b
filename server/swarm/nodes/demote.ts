// The demoteNodes action makes managers workers, one at a time.
// https://docs.docker.com/engine/swarm/manage-nodes/#promote-or-demote-a-node

import type { Run } from '../../operations/action.ts';
import { defineAction } from '../../operations/action.ts';
import { defineMutation } from '../../operations/mutation.ts';
import { predictUnchanged } from '../../operations/unchanged.ts';
import { checkGuards } from '../../operations/validation.ts';
import { writesTargetNodes } from '../../operations/writes.ts';
import { Failure, remedy } from '../../platform/failure.ts';
import { nextStep } from '../../platform/next-step.ts';
import { skep } from '../../platform/steps/skep.ts';
import { isReachable } from '../clusters/health/quorum.ts';
import { assertExpectedValues } from './expected-values.ts';
import type { NodeEffectDeps } from './node-effect.ts';
import { predictNodeEffect, withRole } from './node-effect.ts';
import {
  conditionalNodesInputSchema,
  inRequestOrder,
  requireNodes,
  resolveNodes,
  toNamedNodeTargets,
} from './plan.ts';
import { sortForDemotion } from './role-rules.ts';
import type { RoleDeps } from './roles.ts';
import {
  describeQuorum,
  finishDemotion,
  isWorker,
  reportAlreadyInRole,
  roleLock,
  sortTargets,
} from './roles.ts';
import { isDemotionReachable, validateDemotion } from './validate-roles.ts';
import type { ObserveHooks } from './write-node.ts';

/** Managers retry a deferred demotion every five seconds (swarmkit manager/role_manager.go). */
const demotionTimeoutMs = 45_000;
/** A demotion takes 40 milliseconds (measured), so one that takes longer than this was deferred. */
const deferredAfterMs = 2_000;

export const demoteNodesMutation = defineMutation('demoteNodes', 'node:demote', conditionalNodesInputSchema);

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
      assertExpectedValues(operation, targets);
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
          if (!run.resumed) assertExpectedValues(run.operation, [node]);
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

/** Explains a demotion that does not take effect. The managers may defer it without reporting that. */
const demotionHooks: ObserveHooks = {
  explainDelay: ({ role, managerStatus }, waitedMs) =>
    role === 'WORKER' && managerStatus !== null && waitedMs > deferredAfterMs
      ? 'Docker delays the demotion until a quorum would remain, and checks again every few seconds'
      : null,
  explainTimeout: ({ id, hostname, role, managerStatus }) =>
    role === 'WORKER' && managerStatus !== null
      ? new Failure(
          'DEMOTION_PUT_OFF',
          `Docker delays the demotion of ${hostname}; it is still in the raft group`,
          remedy(
            'bring the unreachable managers back, and Docker demotes it; to undo the demotion, run promoteNodes',
            nextStep('Bring the unreachable managers back, and Docker demotes it'),
            nextStep('Or undo the demotion', skep.promoteNodes([id])),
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
