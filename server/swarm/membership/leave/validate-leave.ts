// Resolves the hosts of leaveSwarm, and validates the leave against a fresh read of the cluster.

import * as z from 'zod';
import { wholeCluster } from '../../../../shared/grants.ts';
import type { Requester } from '../../../audit/actor.ts';
import { findHost, findHostsOfOneCluster } from '../../../hosts/actions.ts';
import { listCopies } from '../../../hosts/copies.ts';
import type { Host } from '../../../hosts/host.ts';
import { hostOffline } from '../../../hosts/host.ts';
import { refreshReport } from '../../../hosts/refresh-report.ts';
import type { ResolvedAction, ValidationResult, ValidationWithEffect } from '../../../operations/action.ts';
import { optional } from '../../../operations/input.ts';
import { needsPermission } from '../../../operations/needs-permission.ts';
import type { Operation } from '../../../operations/operation.ts';
import { predictUnchanged } from '../../../operations/unchanged.ts';
import { Failure, ignoreFailure } from '../../../platform/failure.ts';
import { referenceSchema } from '../../../platform/reference-schema.ts';
import { checkWritable } from '../../clusters/find.ts';
import { findLeftNodeIds } from '../../clusters/observe/host-membership.ts';
import type { NodeObservation } from '../../clusters/observe/observation.ts';
import { checkLastActiveNode } from '../../nodes/drain-guards.ts';
import type { NodeEffectDeps, WarnAboutRemoval } from '../../nodes/node-effect.ts';
import { asRemoved, predictNodeEffect } from '../../nodes/node-effect.ts';
import { validateDemotion } from '../../nodes/validate-roles.ts';
import {
  canStopTasks,
  findTwoWritersFailure,
  readRunningTasks,
  toLeftoverFailure,
} from '../leftover-tasks.ts';
import type { LeaveAsCloneDeps, LeavingMember } from './leave-as-clone.ts';
import { validateClones } from './leave-as-clone.ts';
import type { ForcedLeaveDeps } from './leave-by-force.ts';
import { checkForcedLeave } from './leave-by-force.ts';
import { type TemporaryLeaveDeps, validateTemporaryLeave } from './temporary-leave.ts';

export const leaveInputSchema = z.object({
  hosts: z.array(referenceSchema).min(1, 'must name at least one host').max(1_000),
  force: optional(z.boolean(), false),
  temporary: optional(z.boolean(), false),
});

export type LeavePlan = {
  clusterId: string | null;
  members: LeavingMember[];
  force: boolean;
  /** Absent if the hosts leave for good. */
  isTemporary?: true;
};

export type LeaveDeps = LeaveAsCloneDeps & NodeEffectDeps & ForcedLeaveDeps & TemporaryLeaveDeps;

/** Returns the host's node id: '' while its join is pending, null if it is in no swarm. */
const getCurrentNodeId = (host: Host): string | null =>
  host.report?.swarm && host.report.swarm.localState !== 'INACTIVE' ? (host.report.swarm.nodeId ?? '') : null;

export const resolveLeave = async (
  deps: LeaveDeps,
  { hosts: references, force, temporary }: z.infer<typeof leaveInputSchema>,
  requester: Requester,
): Promise<ResolvedAction<LeavePlan>> => {
  const findHosts = () => findHostsOfOneCluster(deps.hosts, references, deps.scopeOf(requester));
  const outsiders = findHosts().found.filter((host) => getCurrentNodeId(host) === null);
  await Promise.all(outsiders.map((host) => refreshReport(deps.commands, host)));
  const { found, clusterId } = findHosts();
  const place = wholeCluster(clusterId);
  if (force && !deps.authorize(requester.actor, 'cluster:force', place))
    throw needsPermission(deps, requester.actor, place, 'leaving by force', 'cluster:force');
  // A pending join has no node id yet, but the host can still leave.
  const members = found.map((host): LeavingMember => {
    const nodeId = getCurrentNodeId(host);
    return { hostId: host.id, nodeId, sharesNode: listCopies(deps.hosts, nodeId ?? '').includes(host) };
  });
  return {
    clusterId,
    plan: { clusterId, members, force, ...(temporary && { isTemporary: true }) },
    targets: found.map(({ id, name }) => ({ kind: 'HOST', id, name })),
    locks: [
      ...found.map(({ id }) => `host:${id}`),
      ...members.flatMap(({ nodeId }) => (nodeId ? [`node:${nodeId}`] : [])),
      ...(clusterId ? [`role:${clusterId}`, `availability:${clusterId}`] : []),
    ],
  };
};

/**
 * While this operation was queued, others may have made the host leave and join again. The request applied to
 * the earlier membership.
 */
const checkMembership = (host: Host, nodeId: string | null): void => {
  const currentNodeId = getCurrentNodeId(host);
  if (currentNodeId !== null && currentNodeId !== nodeId)
    throw new Failure(
      'NOT_IN_SWARM',
      `after your request, host ${host.name} joined again as node ${currentNodeId}; before, it was ${nodeId ? `node ${nodeId}` : 'not a member'}`,
      'if it should leave now too, run the command again',
    );
};

/**
 * Checks the tasks that earlier nodes of the host have left running. An engine that does not list its containers may
 * still leave, and is read again afterwards.
 * @returns whether no task is known to run on the host.
 * @throws Failure TASKS_RUNNING if a task must not be stopped, or if stopping is all that is left and the agent cannot.
 */
const checkOldTasks = async (deps: LeaveDeps, { hostId, nodeId }: LeavingMember): Promise<boolean> => {
  const host = findHost(deps.hosts, hostId, null);
  const running = await readRunningTasks(deps, host).catch(ignoreFailure);
  if (!running?.count) return true;
  if (nodeId === null && !canStopTasks(host)) throw toLeftoverFailure(deps, host, running);
  // The engine kills the tasks of a node that it runs, which overwrites nothing.
  const oldTasks = running.tasks?.filter((task) => task.nodeId !== nodeId) ?? [];
  const failure = findTwoWritersFailure(deps, host, oldTasks);
  if (failure) throw failure;
  return false;
};

/** Checks that the cluster keeps its quorum and an active node without these nodes. */
export const validateLeavingNodes = async (
  deps: LeaveDeps,
  clusterId: string,
  nodes: readonly NodeObservation[],
  leaving: readonly NodeObservation[],
): Promise<Required<ValidationResult>> => {
  const roles = await validateDemotion(deps, clusterId, nodes, leaving);
  const availabilityGuards = checkLastActiveNode(nodes, leaving, 'DRAIN', findLeftNodeIds(deps.hosts));
  return { ...roles, guards: [...roles.guards, ...availabilityGuards] };
};

export const validateLeave = async (
  deps: LeaveDeps,
  { clusterId, members: allMembers, force, isTemporary }: LeavePlan,
  operation: Operation,
  warnAboutRemoval: WarnAboutRemoval,
): Promise<ValidationWithEffect> => {
  for (const { hostId, nodeId } of allMembers) {
    const host = findHost(deps.hosts, hostId, null);
    if (!deps.agentConnections.get(hostId)) throw hostOffline(host);
    checkMembership(host, nodeId);
  }
  const isIdle = await Promise.all(allMembers.map((member) => checkOldTasks(deps, member)));
  const outsiderIds = allMembers.flatMap(({ hostId, nodeId }, index) =>
    nodeId === null && isIdle[index] ? hostId : [],
  );
  predictUnchanged(
    operation,
    outsiderIds.map((id) => ({ id })),
  );
  const hostWarnings = [
    ...(await validateClones(deps, clusterId, allMembers)),
    ...outsiderIds.map((target) => ({
      code: 'NOT_IN_SWARM' as const,
      message: 'the host is not in a swarm',
      target,
    })),
  ];
  const members = allMembers.filter(({ sharesNode }) => !sharesNode);
  if (force && members.length > 0) checkForcedLeave(deps, clusterId, members);
  const cluster = clusterId === null ? null : deps.clusters.find(clusterId);
  // No working manager knows the tasks of a host that may leave by force.
  if (force || !cluster || members.length === 0)
    return { warnings: hostWarnings, effect: { analysis: null, warnings: [] } };
  checkWritable(cluster);
  const nodeIds = new Set(members.map(({ nodeId }) => nodeId));
  const { nodes } = await deps.change.readForRoles(cluster.id);
  const leaving = nodes.filter(({ id }) => nodeIds.has(id));
  const result = await validateLeavingNodes(deps, cluster.id, nodes, leaving);
  const effect = await predictNodeEffect(deps, cluster.id, nodes, leaving.map(asRemoved));
  if (isTemporary) {
    const temporary = validateTemporaryLeave(deps, cluster.id, { nodes, leaving }, effect);
    const guards = [...result.guards, ...temporary.guards];
    return { ...result, guards, effect: temporary.effect, warnings: [...result.warnings, ...hostWarnings] };
  }
  const removalWarnings = await warnAboutRemoval(cluster.id, leaving);
  return { ...result, effect, warnings: [...removalWarnings, ...result.warnings, ...hostWarnings] };
};
