// The joinHosts action runs `docker swarm join` on each host, with a token that is never shown to the caller.
// docs/architecture.md follows one join step by step. https://docs.docker.com/engine/swarm/join-nodes/

import { toLabelMap } from '../../../../shared/labels.ts';
import { isPinLabel, isPinValue } from '../../../../shared/service-pins.ts';
import { defineAction } from '../../../operations/action.ts';
import { defineMutation } from '../../../operations/mutation.ts';
import type { Target } from '../../../operations/operation.ts';
import { writesTargetNodes } from '../../../operations/writes.ts';
import { Failure } from '../../../platform/failure.ts';
import { updateLabels } from '../../nodes/labels.ts';
import { awaitWrites } from '../../nodes/promote.ts';
import { authorizeJoinRole } from '../../tokens/join-permissions.ts';
import { joinByInstallCommand, passNodeToInstallCommand } from './install-command-join.ts';
import { storeBlockedPaths } from './join-findings.ts';
import type { PlannedHost } from './join-plan.ts';
import { findMemberNodeId, isInstallLine, joinInputSchema } from './join-plan.ts';
import { endJoinDrain, restoreRequests } from './join-requests.ts';
import { checkSourceAddresses } from './join-source-addresses.ts';
import { waitForJoinedNode } from './observe-join.ts';
import { correctJoinEntry, recordJoinSettings } from './record-join.ts';
import { repeatJoin, sortPromotions } from './repeated-join.ts';
import { resolveJoin } from './resolve-join.ts';
import type { JoinContext } from './send-join.ts';
import { createSendJoin, runJoinStep, wasJoinSent } from './send-join.ts';
import { listUnfinishedJoins, warnAboutUnfinishedJoins } from './unfinished-joins.ts';
import type { JoinDeps } from './validate-join.ts';
import { validateJoin } from './validate-join.ts';

export const joinHostsMutation = defineMutation('joinHosts', 'host:join', joinInputSchema, [
  'node:label',
  'node:availability',
  'node:promote',
]);

export const joinHostsAction = (deps: JoinDeps) =>
  defineAction({
    ...joinHostsMutation,
    traits: { stackAccess: 'none', outOfService: null, waitsForTasks: 'never', writesPins: true },
    namedTargets: ({ hosts }) => hosts.map(({ host }) => ({ kind: 'HOST', name: host })),
    resolve: async (input, requester) => resolveJoin(deps, input, requester),
    isReachable: async (plan) =>
      plan.hosts.every(({ host }) => deps.agentConnections.get(host) !== null) &&
      (await deps.read.isReachable(plan.cluster)),
    writes: writesTargetNodes,
    validate: (plan, operation) => validateJoin(deps, plan, operation),
    execute: async (run, plan) => {
      if (plan.role === 'MANAGER') await sortPromotions(deps, run, plan);
      const earlierUnfinished = run.resumed
        ? []
        : listUnfinishedJoins(deps.clusters.find(plan.cluster)?.nodes.values() ?? []);
      const context: JoinContext = { run, plan, sendJoin: createSendJoin(deps, run, plan) };
      // Managers join one at a time, because each of them changes the raft group.
      await run.forEachTarget((target) => joinTarget(deps, context, target), {
        parallel: plan.role === 'WORKER',
      });
      if (run.operation.targets.some(({ state, memberNodeId }) => state === 'SUCCEEDED' && !memberNodeId))
        await warnAboutUnfinishedJoins(deps, run, plan.cluster, earlierUnfinished);
    },
  });

/** Chooses between a join by an install command, a repeated join of a member, and a plain join. */
const joinTarget = async (deps: JoinDeps, context: JoinContext, target: Target): Promise<void> => {
  const { run, plan } = context;
  const requested = plan.hosts.find(({ host }) => host === target.id);
  const host = requested && deps.hosts.find(requested.host);
  if (!requested || !host) throw new Failure('NOT_FOUND', `no host ${target.name}`);
  const nodeId = findMemberNodeId(host, deps.clusters, plan.cluster);
  // After a restart, only the stored command tells a node of this operation from one that was there before.
  const wasSent = await wasJoinSent(deps, run, host.id);
  if (isInstallLine(run.operation.actor)) return joinByInstallCommand(deps, context, requested, wasSent);
  if (nodeId !== null && !wasSent) return repeatJoin(deps, context, target, { host, requested, nodeId });
  // The host may have been a member during validation, which then required no permission for the token.
  if (!wasSent) authorizeJoinRole(deps, run.operation.actor, plan);
  return joinNewNode(deps, context, requested, nodeId);
};

/**
 * Makes the engine join, waits for its node, and gives the node its labels and availability.
 * @param joinedNodeId is set if the engine joined before the server was restarted.
 */
const joinNewNode = async (
  deps: JoinDeps,
  { run, plan, sendJoin }: JoinContext,
  requested: PlannedHost,
  joinedNodeId: string | null,
): Promise<void> => {
  const { host: hostId, labels } = requested;
  const { cluster: clusterId, role } = plan;
  const availability = plan.availability ?? requested.kept ?? 'ACTIVE';
  const nodeId =
    joinedNodeId ??
    (await runJoinStep(run, hostId, (updateStep) => sendJoin(requested, availability, updateStep)));
  try {
    await run.step('observe', hostId, () => waitForJoinedNode(deps, run, plan, hostId, nodeId));
    await deps.hosts.change(hostId, { membership: { nodeId, clusterId } }, run.operation.id);
    await storeBlockedPaths(deps, run, plan, hostId);
    await passNodeToInstallCommand(deps, plan, hostId, nodeId);
    if (role === 'MANAGER') await awaitWrites(deps, run, clusterId, nodeId, hostId);
    const allLabels = [...labels, ...deps.listPinLabels(clusterId, hostId)];
    // A join that resumes after a restart of the server may find a pin that an agent has held meanwhile.
    const current = deps.clusters.find(clusterId)?.nodes.get(nodeId)?.labels ?? {};
    const set = allLabels.filter(({ key }) => !isPinLabel(key) || !isPinValue(current[key]));
    if (set.length > 0) await updateLabels(deps, run, clusterId, nodeId, { set, remove: [] });
    // A node with requested labels has joined drained, so that no task starts on it before they are set.
    if (labels.length > 0) await endJoinDrain(deps, run, clusterId, nodeId, availability);
    if (plan.availability === null) await restoreRequests(deps, clusterId, nodeId, requested.keptRequests);
    recordJoinSettings(run, nodeId, { labels: toLabelMap(allLabels), role, availability });
    await checkSourceAddresses(deps, run, clusterId, requested);
  } catch (error) {
    if (labels.length > 0 && error instanceof Failure) await correctJoinEntry(deps, clusterId, nodeId);
    throw error;
  }
};
