// The leaveSwarm action runs `docker swarm leave` on each host, demoting managers first. For forced leaves,
// see leave-by-force.ts. https://docs.docker.com/engine/swarm/manage-nodes/#leave-the-swarm

import { defineAction, type Run } from '../../../operations/action.ts';
import { defineMutation } from '../../../operations/mutation.ts';
import type { Target } from '../../../operations/operation.ts';
import { markUnchanged } from '../../../operations/unchanged.ts';
import { checkGuards } from '../../../operations/validation.ts';
import { isLeavingRaft, isRaftMember } from '../../clusters/health/quorum.ts';
import { findLeftNodeIds } from '../../clusters/observe/host-membership.ts';
import { assertNotCopied } from '../../nodes/copied-nodes.ts';
import { demoteToLeave } from '../../nodes/demote.ts';
import type { WarnAboutRemoval } from '../../nodes/node-effect.ts';
import { sortForDemotion } from '../../nodes/role-rules.ts';
import { isDemotionReachable } from '../../nodes/validate-roles.ts';
import type { LeavingMember } from './leave-as-clone.ts';
import { leaveAsClone } from './leave-as-clone.ts';
import { leaveHostByForce } from './leave-by-force.ts';
import { withLeavingManagerPaused } from './pause-leaving-manager.ts';
import { awaitDown, leaveHost } from './send-leave.ts';
import { finishLeave } from './stop-leftover-tasks.ts';
import { isCutOffManager } from './temporary-leave.ts';
import type { LeaveDeps, LeavePlan } from './validate-leave.ts';
import { leaveInputSchema, resolveLeave, validateLeave, validateLeavingNodes } from './validate-leave.ts';

export const leaveSwarmMutation = defineMutation('leaveSwarm', 'host:leave', leaveInputSchema, [
  'node:demote',
  'node:availability',
]);

export const leaveSwarmAction = (deps: LeaveDeps, warnAboutRemoval: WarnAboutRemoval) =>
  defineAction({
    ...leaveSwarmMutation,
    traits: { stackAccess: 'none', outOfService: { isLeave: true }, waitsForTasks: 'never' },
    namedTargets: ({ hosts }) => hosts.map((name) => ({ kind: 'HOST', name })),
    resolve: (input, requester) => resolveLeave(deps, input, requester),
    isReachable: async ({ clusterId, members, force }) =>
      members.every(({ hostId }) => deps.agentConnections.get(hostId) !== null) &&
      (force ||
        clusterId === null ||
        (await isDemotionReachable(deps, {
          clusterId,
          nodeIds: members.flatMap(({ nodeId, sharesNode }) => (sharesNode ? [] : (nodeId ?? []))),
        }))),
    // A leave is how a clone is taken out (leave-as-clone.ts).
    writes: (_, { targets }) => ({ nodes: { targets, allowsClones: true } }),
    validate: (plan, operation) => validateLeave(deps, plan, operation, warnAboutRemoval),
    execute: async (run, plan) => {
      const { clusterId, members, force, isTemporary = false } = plan;
      await takeOutClones(deps, run, plan);
      if (members.every(({ sharesNode }) => sharesNode)) return;
      const knownClusterId = clusterId !== null && deps.clusters.find(clusterId) ? clusterId : null;
      if (!force && knownClusterId !== null) await sortForLeave(deps, run, knownClusterId, members);
      await run.forEachTarget(async (target) => {
        const { hostId, nodeId = null } = findMember(members, target) ?? {};
        if (!hostId || nodeId === null) {
          if (!hostId || !(await finishLeave(deps, run, hostId))) markUnchanged(run, target);
        } else if (force) await leaveHostByForce(deps, run, clusterId, { hostId, nodeId });
        else await leaveNode(deps, run, knownClusterId, { hostId, nodeId, isTemporary });
      });
    },
  });

/**
 * Demotes a manager, makes the engine leave, and waits until the managers list its node as Down.
 * @param clusterId is null if Skep does not know the host's swarm.
 */
const leaveNode = async (
  deps: LeaveDeps,
  run: Run,
  clusterId: string | null,
  { hostId, nodeId, isTemporary }: { hostId: string; nodeId: string; isTemporary: boolean },
): Promise<void> => {
  assertNotCopied(deps, nodeId);
  const nodes = clusterId === null ? [] : (await deps.change.readForRoles(clusterId)).nodes;
  const node = nodes.find(({ id }) => id === nodeId);
  if (clusterId === null || !node) return leaveHost(deps, run, hostId, nodeId);
  const hasLeft = findLeftNodeIds(deps.hosts).has(nodeId);
  // The previous hosts took time, so validate again against the current state, unless the node is
  // already being demoted.
  if (!hasLeft && !isLeavingRaft(node))
    checkGuards(await validateLeavingNodes(deps, clusterId, nodes, [node]), run.operation);
  // A manager that is cut off does not learn of its demotion, so its engine leaves only by force.
  const isCutOff = isTemporary && isCutOffManager(deps, clusterId, hostId, node);
  await withLeavingManagerPaused(deps, run, { clusterId, nodes, node }, async () => {
    if (!hasLeft && isRaftMember(node)) await demoteToLeave(deps, run, clusterId, nodeId, hostId, isCutOff);
    await leaveHost(deps, run, hostId, nodeId, isCutOff);
    await awaitDown(deps, run, clusterId, nodeId);
  });
};

const findMember = (members: readonly LeavingMember[], { id }: Target): LeavingMember | undefined =>
  members.find(({ hostId }) => hostId === id);

/** Clones leave first, because a node that several hosts report is not changed. */
const takeOutClones = async (deps: LeaveDeps, run: Run, { clusterId, members }: LeavePlan): Promise<void> => {
  for (const target of run.operation.targets) {
    const { hostId, nodeId, sharesNode } = findMember(members, target) ?? {};
    if (clusterId && hostId && nodeId && sharesNode)
      await run.runTarget(target, () => leaveAsClone(deps, run, clusterId, { hostId, nodeId }));
  }
};

/** Hosts leave in the order in which their nodes would be demoted. */
const sortForLeave = async (
  { read }: LeaveDeps,
  run: Run,
  clusterId: string,
  members: readonly LeavingMember[],
): Promise<void> => {
  const order = sortForDemotion((await read.fresh(clusterId)).nodes).map(({ id }) => id);
  const getRank = (target: Target): number => order.indexOf(findMember(members, target)?.nodeId ?? '');
  run.operation.targets.sort((a, b) => getRank(a) - getRank(b));
};
