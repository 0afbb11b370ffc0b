// leaveSwarm: docker swarm leave on each host, a manager demoted first. By force: leave-by-force.ts.
// https://docs.docker.com/engine/swarm/manage-nodes/#leave-the-swarm

import * as z from 'zod';
import { findHost, findHostsOfOneCluster } from '../../hosts/actions.ts';
import { changeHost } from '../../hosts/agents/commands.ts';
import { type Host, hostOffline } from '../../hosts/host.ts';
import { defineAction, type Run, type ValidationResult } from '../../operations/action.ts';
import { optional } from '../../operations/input.ts';
import type { Target } from '../../operations/operation.ts';
import { checkGuards } from '../../operations/verdict.ts';
import { waitUntilObserved } from '../../operations/wait.ts';
import { Failure, needsPermission } from '../../platform/failure.ts';
import type { Cluster } from '../clusters/cluster.ts';
import { checkWritable } from '../clusters/find.ts';
import { isLeavingRaft, isRaftMember } from '../clusters/health/quorum.ts';
import { findLeftNodeIds } from '../clusters/observe/host-membership.ts';
import type { NodeObservation } from '../clusters/observe/observation.ts';
import { parseSwarmSettings } from '../clusters/settings.ts';
import { judgeAvailability } from '../nodes/drain-guards.ts';
import { demotionOrder } from '../nodes/role-rules.ts';
import { demoteToLeave } from '../nodes/roles.ts';
import { demotionReachable, weighDemotion } from '../nodes/weigh-roles.ts';
import type { MembershipDeps } from './join.ts';
import { checkByForce } from './leave-by-force.ts';

const input = z.object({
  hosts: z.array(z.string().min(1)).min(1, 'must name at least one host').max(1_000),
  force: optional(z.boolean(), false),
});
/** `members`: the node that each host is, as of the intent. */
type Plan = {
  clusterId: string | null;
  members: { hostId: string; nodeId: string | null }[];
  force: boolean;
};

/**
 * A node that left does not say so. The managers call it Down after three missed heartbeats, and a leader that is new
 * after six; a heartbeat takes 5 seconds by default.
 */
const downWithinMs = (cluster: Cluster | null): number => {
  const seconds = cluster?.swarm ? parseSwarmSettings(cluster.swarm.spec).heartbeatPeriodSeconds : 0;
  return 60_000 + 6_000 * (seconds || 5);
};

/** The node that the host is now; '' while its join is pending, null in no swarm. */
const nodeIdOf = (host: Host): string | null =>
  host.report?.swarm && host.report.swarm.localState !== 'INACTIVE' ? (host.report.swarm.nodeId ?? '') : null;

/** It waited for others, who let the host leave and join meanwhile: what was asked for was another membership. */
const checkMembership = (host: Host, nodeId: string | null): void => {
  const now = nodeIdOf(host);
  if (now !== null && now !== nodeId)
    throw new Failure(
      'NOT_IN_SWARM',
      `after your request, host ${host.name} joined again as node ${now}; before, it was ${nodeId ? `node ${nodeId}` : 'not a member'}`,
      'if it should leave now too, run the command again',
    );
};

/**
 * Lets the engine leave, and waits until it says that it is in no swarm.
 * @param force also as a manager, which the raft group then still counts.
 */
export const leaveOne = async (
  deps: MembershipDeps,
  run: Run,
  hostId: string,
  nodeId: string,
  force = false,
): Promise<void> => {
  await run.step('leave', hostId, async () => {
    await changeHost(deps.commands, {
      run,
      hostId,
      step: `leave:${hostId}`,
      body: { kind: 'LeaveSwarm', nodeId, force },
    });
    await waitUntilObserved(
      run,
      async () => deps.hosts.find(hostId)?.report?.swarm?.localState === 'INACTIVE',
      () => new Failure('OUTCOME_UNKNOWN', 'the host did not leave in time', 'check the host: skep host ls'),
      { intervalMs: 50 },
    );
  });
};

/** Waits until managers know that the node is gone: Down, or no longer listed. */
export const awaitDown = async (
  deps: MembershipDeps,
  run: Run,
  clusterId: string,
  nodeId: string,
): Promise<void> => {
  await run.step('await down', nodeId, async () => {
    await waitUntilObserved(
      run,
      async () => {
        const node = (await deps.read.fresh(clusterId)).nodes.find(({ id }) => id === nodeId);
        return !node || node.status.state === 'DOWN';
      },
      () =>
        new Failure(
          'NOT_OBSERVED',
          `node ${nodeId} did not become Down in time`,
          'check the node: skep node ls',
        ),
      { timeoutMs: downWithinMs(deps.clusters.find(clusterId)), intervalMs: 250 },
    );
  });
};

/** Leaves, and waits until managers know it where there are any that list it. */
const leaveOneByForce = async (
  deps: MembershipDeps,
  run: Run,
  clusterId: string | null,
  { hostId, nodeId }: { hostId: string; nodeId: string },
): Promise<void> => {
  await leaveOne(deps, run, hostId, nodeId, true);
  const cluster = clusterId === null ? null : deps.clusters.find(clusterId);
  if (!cluster || cluster.dissolvedAt || cluster.split || cluster.readError || !cluster.nodes.has(nodeId))
    return;
  await awaitDown(deps, run, cluster.id, nodeId);
};

export const leaveSwarmAction = (deps: MembershipDeps) => {
  const { clusters, hosts, links, read } = deps;

  const weighLeave = async (
    clusterId: string,
    nodes: readonly NodeObservation[],
    ids: ReadonlySet<string | null>,
  ): Promise<Required<ValidationResult>> => {
    const leaving = nodes.filter(({ id }) => ids.has(id));
    const roles = await weighDemotion(deps, clusterId, nodes, leaving);
    const active = judgeAvailability(nodes, leaving, 'DRAIN', findLeftNodeIds(hosts));
    return { ...roles, guards: [...roles.guards, ...active] };
  };

  const validate = async ({ clusterId, members, force }: Plan): Promise<ValidationResult> => {
    for (const { hostId, nodeId } of members) {
      const host = findHost(hosts, hostId, null);
      if (!links.get(hostId)) throw hostOffline(host);
      checkMembership(host, nodeId);
    }
    const outside = members
      .filter(({ nodeId }) => nodeId === null)
      .map(({ hostId }) => ({ code: 'NOT_IN_SWARM', message: 'the host is not in a swarm', target: hostId }));
    if (force) checkByForce(deps, clusterId, members);
    const cluster = clusterId === null ? null : clusters.find(clusterId);
    if (force || !cluster) return { warnings: outside };
    checkWritable(cluster);
    const ids = new Set(members.map(({ nodeId }) => nodeId));
    const { nodes } = await deps.change.readForRoles(cluster.id);
    const verdict = await weighLeave(cluster.id, nodes, ids);
    return { ...verdict, warnings: [...verdict.warnings, ...outside] };
  };

  return defineAction({
    name: 'leaveSwarm',
    permission: 'host:leave',
    input,
    namedTargets: ({ hosts: asked }) => asked.map((name) => ({ kind: 'HOST', name })),
    resolve: async (asked, requester) => {
      const { found, clusterId } = findHostsOfOneCluster(hosts, asked.hosts, deps.scopeOf(requester));
      if (asked.force && !deps.authorize(requester.actor, 'cluster:force', clusterId))
        throw needsPermission('leaving by force', 'cluster:force');
      // A join that is still pending has no node id yet: it can be left all the same.
      const members = found.map((host) => ({ hostId: host.id, nodeId: nodeIdOf(host) }));
      return {
        clusterId,
        plan: { clusterId, members, force: asked.force },
        targets: found.map(({ id, name }) => ({ kind: 'HOST', id, name })),
        locks: [
          ...found.map(({ id }) => `host:${id}`),
          ...members.flatMap(({ nodeId }) => (nodeId ? [`node:${nodeId}`] : [])),
          ...(clusterId ? [`role:${clusterId}`, `availability:${clusterId}`] : []),
        ],
      };
    },
    isReachable: async ({ clusterId, members, force }) =>
      members.every(({ hostId }) => links.get(hostId) !== null) &&
      (force ||
        clusterId === null ||
        (await demotionReachable(deps, {
          clusterId,
          nodeIds: members.flatMap(({ nodeId }) => nodeId ?? []),
        }))),
    validate,
    execute: async (run, { clusterId, members, force }) => {
      const memberOf = (target: Target) => members.find(({ hostId }) => hostId === target.id);
      if (force) {
        await run.forEachTarget(async (target) => {
          const { hostId, nodeId = null } = memberOf(target) ?? {};
          if (hostId && nodeId !== null) await leaveOneByForce(deps, run, clusterId, { hostId, nodeId });
        });
        return;
      }
      const known = clusterId !== null && clusters.find(clusterId) ? clusterId : null;
      if (known !== null) {
        const order = demotionOrder((await read.fresh(known)).nodes).map(({ id }) => id);
        const rank = (hostId: string | null): number =>
          order.indexOf(members.find((member) => member.hostId === hostId)?.nodeId ?? '');
        run.operation.targets.sort((a, b) => rank(a.id) - rank(b.id));
      }
      await run.forEachTarget(async (target) => {
        const member = memberOf(target);
        if (!member || member.nodeId === null) return;
        const { hostId, nodeId } = member;
        const nodes = known === null ? [] : (await deps.change.readForRoles(known)).nodes;
        const node = nodes.find(({ id }) => id === nodeId);
        if (known !== null && node && !findLeftNodeIds(hosts).has(nodeId)) {
          // Those before it took a while: the rule is applied to what is so now, unless it is on its way out already.
          if (!isLeavingRaft(node))
            checkGuards(await weighLeave(known, nodes, new Set([nodeId])), run.operation);
          if (isRaftMember(node)) await demoteToLeave(deps, run, known, nodeId, hostId);
        }
        await leaveOne(deps, run, hostId, nodeId);
        if (known !== null && node) await awaitDown(deps, run, known, nodeId);
      });
    },
  });
};
