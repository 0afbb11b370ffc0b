// What joinHosts does differently for an install command. Its host is not trusted, so the command changes only a node
// that appeared in its own join. That node joins drained, and a later attempt finishes what an earlier one began.

import { toLabelMap } from '../../../../shared/labels.ts';
import { findHost } from '../../../hosts/actions.ts';
import { maxQuietFailures, updateAutoJoin } from '../../../hosts/auto-join.ts';
import { type AutoJoin, type Host, hostOffline } from '../../../hosts/host.ts';
import type { JoinLines } from '../../../hosts/join-lines.ts';
import type { Run, UpdateStep } from '../../../operations/action.ts';
import type { Operations } from '../../../operations/operations.ts';
import { failpoint } from '../../../platform/failpoints.ts';
import { catchFailure, Failure } from '../../../platform/failure.ts';
import type { ObservedNode } from '../../clusters/cluster.ts';
import { requireCluster } from '../../clusters/find.ts';
import { isFromAttempts, isUntouched, listTokenAttempts } from '../../clusters/line-attempts.ts';
import type { NodeObservation } from '../../clusters/observe/observation.ts';
import { hasLabels } from '../../nodes/labels.ts';
import { toEngineAvailability } from '../../nodes/requests.ts';
import type { MembershipDeps } from '../deps.ts';
import { predictNode } from './future-node.ts';
import { selectHostWarnings, storeBlockedPaths } from './join-findings.ts';
import type { JoinPlan, PlannedHost } from './join-plan.ts';
import { yieldToOtherRequests } from './join-requests.ts';
import { checkSourceAddresses } from './join-source-addresses.ts';
import { waitForJoinedNode } from './observe-join.ts';
import { correctJoinEntry, recordJoinSettings } from './record-join.ts';
import type { JoinContext } from './send-join.ts';
import { runJoinStep } from './send-join.ts';

/** Why a node that has joined must stay drained. */
export type JoinHold = Required<Pick<AutoJoin, 'cause' | 'heldFor'>>;

export type InstallCommandJoinDeps = MembershipDeps & {
  joinLines: JoinLines;
  dataTracker: { scanNewNode(clusterId: string, node: NodeObservation): Promise<void> };
  operations: () => Pick<Operations, 'find'>;
  /** @param node with the labels that it is about to get. */
  findJoinHold(run: Run, clusterId: string, host: Host, node: NodeObservation): Promise<JoinHold | null>;
};

/** The steps that an install command shares with any other join. */
type JoinSteps = {
  /** Whether this operation makes the engine join. Otherwise an earlier one did. */
  isNew: boolean;
  join(beforeSend: () => Promise<void>): Promise<string>;
  waitUntilReady(nodeId: string): Promise<unknown>;
};

const lockTimeoutMs = 10_000;

/** Returns the node that an earlier attempt has joined, or that the host says it has. */
export const findAttemptedNodeId = ({ autoJoin, report }: Host): string | null =>
  autoJoin?.nodeId ??
  (autoJoin?.operationId && report?.swarm?.localState === 'ACTIVE' ? report.swarm.nodeId : null);

/** Whether the node existed before this attempt, which may have started before the host reported that node. */
const isFromEarlierAttempt = ({ knownNodeIds }: JoinPlan, nodeId: string): boolean =>
  knownNodeIds?.includes(nodeId) === true;

/** @throws Failure FORBIDDEN, HOST_REVOKED */
const assertMayJoin = (
  { joinLines, hosts }: InstallCommandJoinDeps,
  { operation }: Run,
  hostId: string,
): void => {
  const host = findHost(hosts, hostId, null);
  if (host.revokedAt) throw new Failure('HOST_REVOKED', `host ${host.name} was revoked`);
  if (joinLines.findByActor(operation.actor)?.revokedAt !== null)
    throw new Failure('FORBIDDEN', 'the install command was revoked');
};

const requireNode = (
  { clusters }: InstallCommandJoinDeps,
  clusterId: string,
  nodeId: string,
): ObservedNode => {
  const node = requireCluster(clusters, clusterId).nodes.get(nodeId);
  if (!node) throw new Failure('NODE_NOT_FOUND', `the node ${nodeId} was removed`);
  return node;
};

/** A node stays with the host that reported it first. */
const isFirstReporter = ({ hosts }: InstallCommandJoinDeps, hostId: string, node: ObservedNode): boolean =>
  (node.hostId ?? hosts.findByMember(node.id)?.id ?? hostId) === hostId;

/** Ends the join for good. @throws Failure FORBIDDEN */
const rejectNode = async (
  { hosts }: InstallCommandJoinDeps,
  hostId: string,
  nodeId: string,
): Promise<never> => {
  const message = `the host reports the node ${nodeId}, which did not come from its install command, so Skep leaves that node as it is`;
  await updateAutoJoin(hosts, hostId, { state: 'FAILED', cause: { code: 'FORBIDDEN', message } });
  throw new Failure('FORBIDDEN', message);
};

/** Joins the host unless an earlier attempt has, and checks that the node is its own. @returns the node's id. */
const claimNode = async (
  deps: InstallCommandJoinDeps,
  run: Run,
  plan: JoinPlan,
  host: Host,
  steps: JoinSteps,
): Promise<string> => {
  const { hosts } = deps;
  const earlierOperationId = host.autoJoin?.operationId;
  const nodeId =
    findAttemptedNodeId(host) ??
    (await steps.join(async () => {
      if (earlierOperationId !== run.operation.id)
        await updateAutoJoin(hosts, host.id, { operationId: run.operation.id, earlierOperationId });
      await failpoint('autoJoin.beforeToken');
      assertMayJoin(deps, run, host.id);
    }));
  await failpoint('autoJoin.joined');
  const attempts = await listTokenAttempts(findHost(hosts, host.id, null), (id) =>
    id === run.operation.id ? { plan, endedAt: null } : deps.operations().find(id),
  );
  if (attempts.every(({ knownNodeIds }) => knownNodeIds.includes(nodeId)))
    return rejectNode(deps, host.id, nodeId);
  await steps.waitUntilReady(nodeId);
  const node = requireNode(deps, plan.cluster, nodeId);
  if (!isFromAttempts(attempts, node) || !isFirstReporter(deps, host.id, node) || !isUntouched(node))
    return rejectNode(deps, host.id, nodeId);
  const membership = { nodeId, clusterId: plan.cluster };
  // Only the attempt that sent the token has checked the host.
  const checkedId = findHost(hosts, host.id, null).autoJoin?.operationId ?? run.operation.id;
  const earlier = checkedId === run.operation.id ? null : await deps.operations().find(checkedId);
  const warnings = await selectHostWarnings(deps, plan.cluster, host, (earlier ?? run.operation).warnings);
  await updateAutoJoin(hosts, host.id, { nodeId, warnings }, { membership }, run.operation.id);
  await storeBlockedPaths(deps, run, earlier ? (earlier.plan as JoinPlan) : plan, host.id);
  await failpoint('autoJoin.claimed');
  return nodeId;
};

/**
 * Skep never removes an ephemeral host whose volumes are unknown, so it reads them before a task can start there. The
 * node of a machine that dies first stays drained. An engine that keeps failing to list them still joins.
 */
const scanEphemeralHost = async (
  deps: InstallCommandJoinDeps,
  clusterId: string,
  hostId: string,
  nodeId: string,
): Promise<void> => {
  const host = findHost(deps.hosts, hostId, null);
  if (!host.isEphemeral || host.volumesReadAt !== null) return;
  if (!deps.agentConnections.get(hostId)) throw hostOffline(host);
  const node = requireNode(deps, clusterId, nodeId);
  const result = await deps.dataTracker.scanNewNode(clusterId, node).catch(catchFailure);
  if (result instanceof Failure && (host.autoJoin?.failures ?? 0) < maxQuietFailures - 1)
    throw new Failure(result.code, `the volumes of ${host.name} could not be read: ${result.message}`);
};

/** One write sets the labels and the availability, so no task can start in between. */
const configureNode = async (
  deps: InstallCommandJoinDeps,
  run: Run,
  plan: JoinPlan,
  { host: hostId, labels }: PlannedHost,
  nodeId: string,
  isNew: boolean,
): Promise<void> => {
  const node = requireNode(deps, plan.cluster, nodeId);
  const newLabels = { ...node.labels, ...toLabelMap(labels) };
  // If the node is no longer drained, an earlier attempt or a person has set its availability.
  const requested = node.availability === 'DRAIN' ? (plan.availability ?? 'ACTIVE') : 'DRAIN';
  const host = findHost(deps.hosts, hostId, null);
  const hold =
    requested === 'ACTIVE'
      ? await deps.findJoinHold(run, plan.cluster, host, { ...node, labels: newLabels })
      : null;
  const desired = hold ? 'DRAIN' : await yieldToOtherRequests(deps, plan.cluster, nodeId, requested);
  const availability = desired === 'DRAIN' ? null : desired;
  const labelChange = { set: labels, remove: [] };
  assertMayJoin(deps, run, hostId);
  if (availability || !hasLabels(node.labels, labelChange))
    await deps.change.apply(
      run,
      plan.cluster,
      nodeId,
      {
        setLabels: labels,
        details: isNew ? undefined : { isDeferred: true },
        ...(availability && { availability: toEngineAvailability(availability) }),
      },
      (after) =>
        hasLabels(after.labels, labelChange) && (!availability || after.availability === availability),
    );
  await failpoint('autoJoin.configured');
  if (hold?.cause) {
    const message = `${host.name} stays drained: ${hold.cause.message}`;
    run.warn({ code: 'JOIN_HELD', message, target: hostId });
  }
  await updateAutoJoin(deps.hosts, hostId, {
    state: hold ? 'HELD' : 'JOINED',
    cause: hold?.cause,
    heldFor: hold?.heldFor,
  });
};

/** @returns the id of the host's node. */
const joinAndConfigure = async (
  deps: InstallCommandJoinDeps,
  run: Run,
  plan: JoinPlan,
  requested: PlannedHost,
  steps: JoinSteps,
): Promise<string> => {
  const host = findHost(deps.hosts, requested.host, null);
  const { state, nodeId: claimedId, cause } = host.autoJoin ?? {};
  // The server was restarted just before this operation ended.
  if (state === 'JOINED' && claimedId) return claimedId;
  if (state !== 'WAITING' && state !== 'HELD')
    throw new Failure('FORBIDDEN', cause?.message ?? `the install command does not join ${host.name}`);
  assertMayJoin(deps, run, host.id);
  if (claimedId) await steps.waitUntilReady(claimedId);
  const nodeId = claimedId ?? (await claimNode(deps, run, plan, host, steps));
  await scanEphemeralHost(deps, plan.cluster, host.id, nodeId);
  const release = await run.acquireLocks([`node:${nodeId}`], lockTimeoutMs);
  const isNew = steps.isNew && !isFromEarlierAttempt(plan, nodeId);
  await configureNode(deps, run, plan, requested, nodeId, isNew).finally(release);
  return nodeId;
};

/** @param wasSent whether this operation sent the join before the server was restarted. */
export const joinByInstallCommand = async (
  deps: InstallCommandJoinDeps,
  { run, plan, sendJoin }: JoinContext,
  requested: PlannedHost,
  wasSent: boolean,
): Promise<void> => {
  const { hosts, clusters, agentConnections } = deps;
  const { host: hostId } = requested;
  const availability = plan.availability ?? 'ACTIVE';
  // The history already has the join of an earlier attempt, and gets the remaining changes one by one.
  const isNew = wasSent || findAttemptedNodeId(findHost(hosts, hostId, null)) === null;
  // Webhooks get the entry of the join before a hold is decided, so the entry must foresee that.
  let isHoldExpected = false;
  const connection = agentConnections.get(hostId);
  const sendWithExpectedSettings = async (
    updateStep: UpdateStep,
    beforeSend: () => Promise<void>,
  ): Promise<string> => {
    const host = findHost(hosts, hostId, null);
    // A correction of the entry has the labels in Docker's order.
    const labels = requested.labels.toSorted((a, b) => (a.key < b.key ? -1 : 1));
    const node = predictNode(host, { role: plan.role, labels });
    isHoldExpected =
      availability === 'ACTIVE' && (await deps.findJoinHold(run, plan.cluster, host, node)) !== null;
    return sendJoin(
      { ...requested, labels },
      isHoldExpected ? 'DRAIN' : availability,
      updateStep,
      beforeSend,
    );
  };
  try {
    const nodeId = await joinAndConfigure(deps, run, plan, requested, {
      isNew,
      join: (beforeSend) =>
        runJoinStep(run, hostId, (updateStep) => sendWithExpectedSettings(updateStep, beforeSend)),
      waitUntilReady: (id) =>
        run.step('observe', hostId, () => waitForJoinedNode(deps, run, plan, hostId, id)),
    });
    if (!isNew || isFromEarlierAttempt(plan, nodeId)) return;
    const isHeld = hosts.find(hostId)?.autoJoin?.state === 'HELD';
    // The join of a machine that seemed to have died is recorded as drained.
    const wasInterrupted = wasSent || agentConnections.get(hostId) !== connection;
    if (isHeld || isHoldExpected || wasInterrupted) await correctJoinEntry(deps, plan.cluster, nodeId);
    const labels = toLabelMap(requested.labels);
    recordJoinSettings(run, nodeId, {
      labels,
      role: plan.role,
      availability: isHeld ? 'DRAIN' : availability,
    });
    await checkSourceAddresses(deps, run, plan.cluster, requested);
  } catch (error) {
    const nodeId = hosts.find(hostId)?.report?.swarm?.nodeId;
    const isOwn = nodeId && clusters.find(plan.cluster)?.nodes.get(nodeId)?.hostId === hostId;
    if (isNew && isOwn && error instanceof Failure) await correctJoinEntry(deps, plan.cluster, nodeId);
    throw error;
  }
};

/** An ephemeral host that a user joins to the cluster of its install command stays ephemeral, with its new node. */
export const passNodeToInstallCommand = async (
  deps: InstallCommandJoinDeps,
  { cluster, knownNodeIds }: JoinPlan,
  hostId: string,
  nodeId: string,
): Promise<void> => {
  const host = deps.hosts.find(hostId);
  const node = deps.clusters.find(cluster)?.nodes.get(nodeId);
  if (!host?.isEphemeral || !node || deps.joinLines.findByHost(host)?.clusterId !== cluster) return;
  if ((knownNodeIds?.includes(nodeId) ?? true) || !isFirstReporter(deps, hostId, node)) return;
  const cause = { code: 'ALREADY_IN_SWARM', message: 'a user has joined this host' };
  await updateAutoJoin(deps.hosts, hostId, { state: 'SKIPPED', cause, nodeId, removal: undefined });
};
