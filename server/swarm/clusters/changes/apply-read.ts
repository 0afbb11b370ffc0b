// Turns a full read of a cluster into its next state, and records each difference with its cause.

import { getHostNodeId } from '../../../hosts/host.ts';
import type { Hosts } from '../../../hosts/registry.ts';
import { toRequest } from '../availability-requests.ts';
import type { Cluster, ObservedNode } from '../cluster.ts';
import { hasLaterRead, isFormerManager, isUnfinishedJoin } from '../cluster.ts';
import type { ClusterDeps } from '../deps.ts';
import type { Observation } from '../observe/observation.ts';
import type { Attribution } from './attribution.ts';
import { loadAttribution } from './attribution.ts';
import { followRotation } from './ca-rotation.ts';
import type { NodeDifference } from './compare.ts';
import { compareNodes, differs } from './compare.ts';
import type { GapRecovery } from './gap-recovery.ts';
import { type JoinTokenTracker, retractTokensOfRecentJoins } from './join-token-tracker.ts';
import { findLineJoin } from './line-joins.ts';
import type { NodeAttribution } from './node-attribution.ts';
import { type createNodeAttributor, findHostId, listJoinChanges } from './node-attribution.ts';
import { recordLateJoin } from './node-changes.ts';
import type { ClusterTransaction, ClusterUpdate } from './record-differences.ts';
import { auditExternalChange, recordNodeDifference, recordSwarmDifferences } from './record-differences.ts';
import { replayMissedChanges } from './replay-changes.ts';
import { updateSecretTimes } from './secret-times.ts';

/**
 * `began` and `ended` are when the request was sent and its response arrived; the observation was true at
 * some point in between. `hostId` is the host whose engine responded.
 */
export type ClusterSnapshot = {
  clusterId: string;
  observation: Observation;
  began: Date;
  ended: Date;
  hostId: string;
};

export type ApplyReadDeps = Pick<ClusterDeps, 'hosts' | 'audit' | 'clock'> & {
  gapRecovery: GapRecovery;
  joinTokens: JoinTokenTracker;
  attributor: ReturnType<typeof createNodeAttributor>;
  /** When nodes were read individually. An entry is removed once a list that started later is published. */
  nodeReadTimes: Map<string, Date>;
};

/** The steps of `applyRead` change `nodes` in place. */
type ListUpdate = ClusterUpdate & { attribution: Attribution };

const epoch = new Date(0);
/** A change that was recovered after a gap is already in the history and the audit log. */
const alreadyRecorded: NodeAttribution = { operationId: null, undecided: false, external: [], entries: [] };

/** @returns the changed fields of the cluster, or null if the read is outdated. */
export const applyRead = async (
  deps: ApplyReadDeps,
  transaction: ClusterTransaction,
  snapshot: ClusterSnapshot,
): Promise<Partial<Cluster> | null> => {
  const { hosts, clock, gapRecovery, nodeReadTimes } = deps;
  const { before, tx, emit } = transaction;
  const { observation, began, ended, hostId } = snapshot;
  if (before.dissolvedAt || hasLaterRead(before, began, clock.now())) return null;
  const wasReadLater = (nodeId: string): boolean => began <= (nodeReadTimes.get(nodeId) ?? epoch);
  const acceptsOlder = isRestored(hosts, before, observation, hostId);
  const { nodes, differences } = compareNodes(before.nodes, observation.nodes, wasReadLater, acceptsOlder);
  const attribution = await loadAttribution(tx, before.id, before.observedAt, snapshot);
  const update: ListUpdate = { ...transaction, nodes, attribution, seenAt: ended };

  retractTokensOfRecentJoins(tx.$sql, before, observation.swarm);
  const missed = acceptsOlder ? null : await gapRecovery.record(tx, emit, before, nodes, snapshot);
  const { replayed, remaining } = replayMissedChanges(before.nodes, differences, missed?.changes ?? []);
  for (const difference of replayed) await recordNodeDifference(deps, update, difference, alreadyRecorded);
  for (const difference of remaining) await attributeDifference(deps, update, difference);
  for (const node of nodes.values()) if (node.unexplained) await explainLateJoin(deps, update, node);
  const rotation = followRotation(before, observation.swarm);
  await recordSwarmDifferences(deps, update, observation, attribution, rotation);
  attribution.settle();

  for (const id of before.nodes.keys()) if (!wasReadLater(id) || !nodes.has(id)) nodeReadTimes.delete(id);
  for (const node of nodes.values())
    if (isNewlyMatched(hosts, node)) nodes.set(node.id, { ...node, hostId: findHostId(hosts, node.id) });
  // Unchanged nodes keep their object identity, so that only changed nodes are stored.
  for (const [id, node] of before.nodes)
    if (nodes.get(id)?.version === node.version && !differs(node, nodes.get(id))) nodes.set(id, node);
  return {
    nodes,
    swarm: observation.swarm,
    ...updateSecretTimes(before, observation.swarm, clock.now()),
    caRotation: rotation.caRotation,
    caDigest: rotation.caDigest ?? (before.adoptedAt ? observation.swarm.caDigest : null),
    observedAt: began,
    watchedThrough: hostId,
    readError: null,
    formerManagers: before.formerManagers.filter((id) => {
      const node = nodes.get(id);
      return node && isFormerManager(before, node);
    }),
  };
};

/** Records a difference with its cause. A new node that cannot be explained yet is marked as `unexplained`. */
const attributeDifference = async (
  deps: ApplyReadDeps,
  update: ListUpdate,
  difference: NodeDifference,
): Promise<void> => {
  const { hosts, clock, attributor } = deps;
  const { before, tx, nodes, attribution } = update;
  const { kind, after: node } = difference;
  const isFirstRead = before.swarm === null;
  if (kind === 'ADDED' && !isFirstRead && attributor.awaitsJoinReport(node, attribution)) {
    nodes.delete(node.id);
    return;
  }
  if (kind === 'REMOVED' && node.unexplained) {
    const join =
      attribution.explainJoin(findHostId(hosts, node.id)) ??
      (await findLineJoin(tx.$sql, hosts, before, node));
    recordLateJoin(tx.$sql, deps, { clusterId: before.id, node, at: clock.now() }, join);
  }
  const cause = attributor.attributeNode(difference, attribution, before);
  if (kind === 'ADDED') nodes.set(node.id, { ...node, unexplained: cause.undecided });
  await recordNodeDifference(deps, update, difference, cause);
};

/** Records the join of an `unexplained` node once an operation explains it, or once none can. */
const explainLateJoin = async (
  deps: ApplyReadDeps,
  update: ListUpdate,
  node: ObservedNode,
): Promise<void> => {
  const { hosts, clock, attributor } = deps;
  const { before, tx, nodes, attribution } = update;
  const expected = attribution.explainJoin(findHostId(hosts, node.id));
  if (!expected && isUnfinishedJoin(node)) return;
  const byInstallCommand = expected
    ? null
    : await findLineJoin(tx.$sql, hosts, { id: before.id, nodes }, node);
  if (!expected && !byInstallCommand?.isFinal && attributor.mayBelongToJoin(node.id, attribution)) return;
  const join = expected ?? byInstallCommand;
  // Until now, the availability that the node joined with has counted as a request from outside Skep.
  const requests = node.requests?.map((request, index) =>
    join && index === 0 && request.operationId === null
      ? toRequest(join.cause, request.availability, new Date(request.at))
      : request,
  );
  nodes.set(node.id, { ...node, unexplained: false, ...(requests && { requests }) });
  recordLateJoin(tx.$sql, deps, { clusterId: before.id, node, at: clock.now() }, join);
  if (!join)
    await auditExternalChange(deps, update, 'nodeAdded', {
      target: { kind: 'NODE', id: node.id, name: node.hostname },
      changes: listJoinChanges(node),
    });
};

/**
 * Whether the node has just been matched to a host. The agent can report its node id shortly after the node
 * is first read. A node stays with its host when a clone of that machine reports it too.
 */
export const isNewlyMatched = (hosts: Hosts, { id, hostId }: ObservedNode): boolean => {
  const hostIdNow = findHostId(hosts, id);
  if (hostIdNow === null || hostIdNow === hostId) return false;
  const host = hosts.find(hostId ?? '');
  return host?.revokedAt !== null || getHostNodeId(host) !== id;
};

/**
 * A swarm that was restored from a copy has lower versions. So has a lagging manager, which is why only the
 * leader's first read after a gap counts.
 */
export const isRestored = (hosts: Hosts, cluster: Cluster, { nodes }: Observation, hostId: string): boolean =>
  (cluster.readError !== null || cluster.watchedThrough === null) &&
  nodes.some(({ id, managerStatus }) => managerStatus?.leader && findHostId(hosts, id) === hostId) &&
  nodes.some(({ id, version }) => version < (cluster.nodes.get(id)?.version ?? 0));
