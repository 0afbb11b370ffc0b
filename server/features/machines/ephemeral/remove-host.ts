// The action that removes an ephemeral host and its node, because the host has vanished or has asked to leave. Only
// its install command starts it, so it has no mutation. It takes no lock of the cluster, because a scale-in stops many
// machines at once, and none of them can wait for its turn.

import * as z from 'zod';
import { hostRemovedCloseCode } from '../../../../protocol/messages.ts';
import { findHost } from '../../../hosts/actions.ts';
import { getLineNodeId, updateAutoJoin } from '../../../hosts/auto-join.ts';
import { getHostNodeId, type Host, hostOffline } from '../../../hosts/host.ts';
import { defineAction, type ResolvedAction, type Run } from '../../../operations/action.ts';
import { optional } from '../../../operations/input.ts';
import type { Operations } from '../../../operations/operations.ts';
import { skipTarget } from '../../../operations/skip-targets.ts';
import { noEffect } from '../../../operations/task-effect.ts';
import { markUnchanged } from '../../../operations/unchanged.ts';
import { writesWhileDraining } from '../../../operations/writes.ts';
import { Failure, ignoreFailure } from '../../../platform/failure.ts';
import type { Availability, NodeObservation } from '../../../swarm/clusters/observe/observation.ts';
import type { GracefulDeps, GracefulPlan } from '../../../swarm/drain/graceful.ts';
import type { MembershipDeps } from '../../../swarm/membership/deps.ts';
import { leaveHost } from '../../../swarm/membership/leave/send-leave.ts';
import { removeNode } from '../../../swarm/membership/remove.ts';
import { previewDrain } from '../../../swarm/nodes/preview.ts';
import { restoreAvailability } from '../../../swarm/nodes/restore-availability.ts';
import { hasLeftSwarm, hasVanished } from './absence.ts';
import { type BlockerDeps, createBlockerFinder } from './blockers.ts';
import { evacuateNode } from './evacuate.ts';
import { readUserDecisions } from './user-decisions.ts';

export const removeActionName = 'removeEphemeralHost';

const inputSchema = z.object({
  host: z.string(),
  /** Set if the host has asked to leave. */
  leave: optional(z.object({ bootId: z.string(), deadlineSeconds: z.int() })),
  /** Finishes the removal that is stored with the host. */
  isRetry: optional(z.boolean(), false),
});

type Plan = GracefulPlan & {
  hostId: string;
  leave: z.infer<typeof inputSchema>['leave'];
  isRetry: boolean;
  /** The node's availability before the first attempt. */
  earlier?: Availability | undefined;
};

export type RemoveHostDeps = MembershipDeps & GracefulDeps & BlockerDeps & { operations: () => Operations };

const lockTimeoutMs = 30_000;

const hostIsBack = ({ name }: Host): Failure => new Failure('NODE_NOT_DOWN', `${name} is back, so it stays`);

export const removeEphemeralHostAction = (deps: RemoveHostDeps) => {
  const { hosts, joinLines, agentConnections, change } = deps;

  const readNode = async ({ clusterId, leave }: Plan, host: Host) => {
    const { nodes } = await change.readForChange(clusterId);
    // A leave also removes a Ready node, so it must not reach one that is only presumed to be the host's.
    const nodeId = leave ? host.autoJoin?.nodeId : getLineNodeId(host);
    return { nodes, node: nodes.find(({ id }) => id === nodeId) ?? null };
  };

  const findRefusal = (host: Host, node: NodeObservation | null): Failure | null => {
    const blocker = createBlockerFinder(deps, deps.operations().listOpen())(host, node);
    return blocker && new Failure(blocker.code, `Skep keeps ${host.name}, because ${blocker.reason}`);
  };

  const abandonRemoval = (hostId: string): Promise<void> =>
    updateAutoJoin(hosts, hostId, { removal: undefined });

  /** Whether the drain of a failed leave never took effect, or a user has reverted it. */
  const isInService = (host: Host, { id, status, availability }: NodeObservation): boolean =>
    status.state === 'READY' && availability !== 'DRAIN' && getHostNodeId(host) === id;

  /** @returns false if it was cancelled. */
  const takeOutNode = async (run: Run, plan: Plan, node: NodeObservation): Promise<boolean> => {
    const { clusterId, hostId, leave, earlier } = plan;
    await updateAutoJoin(hosts, hostId, { removal: { leave, availability: earlier ?? node.availability } });
    // A retry skips the checks of the validation, and must not drain a manager or a host with data.
    const mayDrain = !plan.isRetry || !findRefusal(findHost(hosts, hostId, null), node);
    if (leave && mayDrain && node.status.state === 'READY' && node.role === 'WORKER')
      await evacuateNode(deps, run, plan, node, leave.deadlineSeconds);
    // A drain takes time, and so does a restart of the server.
    const host = findHost(hosts, hostId, null);
    const current = leave || run.resumed ? (await readNode(plan, host)).node : node;
    const refusal =
      !leave && current?.status.state === 'READY' ? hostIsBack(host) : findRefusal(host, current);
    if (refusal || run.cancel.aborted) {
      if (leave && earlier && current) await restoreAvailability(deps, run, { ...node, clusterId, earlier });
      await abandonRemoval(hostId);
      if (refusal) throw refusal;
      return false;
    }
    if (!current) return true;
    // An engine that is switched off first leaves when its host returns.
    if (leave && agentConnections.get(hostId))
      await leaveHost(deps, run, hostId, node.id).catch(ignoreFailure);
    // The managers would notice a leave only after three heartbeats. Not waiting for that forces nothing on the host.
    const force = current.status.state !== 'DOWN';
    const hasLeft = hasLeftSwarm(findHost(hosts, hostId, null));
    await removeNode(deps, run, clusterId, node.id, force, force && !hasLeft);
    return true;
  };

  /** An agent that has connected in the meantime is disconnected, and returns like any other. */
  const removeHost = async (run: Run, { hostId, leave }: Plan): Promise<void> => {
    const host = findHost(hosts, hostId, null);
    const decisions = await readUserDecisions(deps.db.sql, host, run.operation.actor.id);
    const isTakenOut = decisions.isTakenOut || (!leave && hasLeftSwarm(host));
    const returnTerms = { ...decisions, isTakenOut, leftBootId: leave?.bootId ?? null };
    await hosts.remove(hostId, { operationId: run.operation.id, returnTerms });
    agentConnections.get(hostId)?.close(hostRemovedCloseCode, 'removed');
    deps.commands.abandon(hostId, hostOffline(host));
  };

  return defineAction({
    name: removeActionName,
    permission: 'node:remove',
    implies: ['node:availability', 'host:leave', 'service:write'],
    traits: {
      stackAccess: 'none',
      outOfService: { isDecommission: true },
      waitsForTasks: 'never',
      checksDataItself: true,
    },
    input: inputSchema,
    writesServerData: true,
    resolve: async ({ host: hostId, leave, isRetry }): Promise<ResolvedAction<Plan>> => {
      const host = findHost(hosts, hostId, null);
      const clusterId = host.isEphemeral ? joinLines.findByHost(host)?.clusterId : undefined;
      if (clusterId === undefined) throw new Failure('FORBIDDEN', `host ${host.name} is not ephemeral`);
      const started = host.autoJoin?.removal;
      if (isRetry && !started) throw hostIsBack(host);
      return {
        clusterId,
        plan: {
          clusterId,
          hostId,
          leave: isRetry ? (started?.leave ?? null) : leave,
          isRetry,
          earlier: started?.leave ? started.availability : undefined,
        },
        targets: [{ kind: 'HOST', id: hostId, name: host.name }],
        locks: [`host:${hostId}`],
      };
    },
    getQueueTimeoutMs: () => lockTimeoutMs,
    isReachable: ({ clusterId }) => change.isReachable(clusterId),
    writes: writesWhileDraining,
    validate: async (plan) => {
      const { clusterId, hostId, leave } = plan;
      const { nodes, node } = await readNode(plan, findHost(hosts, hostId, null));
      if (node && leave) await deps.dataTracker.refresh(clusterId, [node], ({ isExempt }) => !isExempt);
      const host = findHost(hosts, hostId, null);
      if (!leave && (node || !plan.isRetry) && !hasVanished({ host, node })) throw hostIsBack(host);
      // A retry is refused in `execute`, which also reverts the drain.
      const refusal = plan.isRetry ? null : findRefusal(host, node);
      if (refusal) throw refusal;
      plan.earlier ??= node?.availability;
      return {
        effect: node && leave ? await previewDrain(deps.workload, clusterId, nodes, [node]) : noEffect,
      };
    },
    execute: (run, plan) =>
      run.forEachTarget(async (target) => {
        const host = hosts.find(plan.hostId);
        if (!host) return;
        const { node } = await readNode(plan, host);
        if (node && plan.isRetry && isInService(host, node)) {
          await abandonRemoval(host.id);
          return markUnchanged(run, target);
        }
        const refusal = node ? null : findRefusal(host, null);
        if (refusal) {
          await abandonRemoval(host.id);
          throw refusal;
        }
        if (node && !(await takeOutNode(run, plan, node)))
          return skipTarget(target, `cancelled; ${host.name} stays in its cluster`);
        await run.step('forget', host.id, () => removeHost(run, plan));
      }),
  });
};
