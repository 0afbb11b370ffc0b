// Publishes a read of a cluster: updates the projection, emits node and cluster events, and writes EXTERNAL
// audit records.

import { LRUCache } from 'lru-cache';
import { externalActor, systemActor } from '../../../audit/actor.ts';
import type { AuditTarget } from '../../../audit/record.ts';
import { getHostNodeId } from '../../../hosts/host.ts';
import type { Transaction } from '../../../platform/database/database.ts';
import type { Change, Emit } from '../../../platform/events/event.ts';
import {
  type CaRotation,
  type Cluster,
  hasLaterRead,
  isFormerManager,
  isUnfinishedJoin,
  type ObservedNode,
} from '../cluster.ts';
import type { ClusterDeps } from '../deps.ts';
import { sharesRaftAddress } from '../health/shared-addresses.ts';
import type { NodeObservation, Observation } from '../observe/observation.ts';
import { isSuperseded } from '../superseded.ts';
import { loadAttribution } from './attribution.ts';
import { followRotation, isRotationChange } from './ca-rotation.ts';
import {
  compareNodeSubset,
  compareNodes,
  compareSwarm,
  differs,
  hasNewerVersion,
  isOrderedByVersion,
  type NodeDifference,
} from './compare.ts';
import type { GapRecovery } from './gap-recovery.ts';
import { findLineJoin } from './line-joins.ts';
import { createNodeAttributor, listJoinChanges, type NodeAttribution } from './node-attribution.ts';
import { recordDiscoveredNode, recordLateJoin, recordNodeChanges } from './node-changes.ts';
import { replayMissedChanges } from './replay-changes.ts';
import { updateSecretTimes } from './secret-times.ts';
import { recordTokenRotations } from './token-actors.ts';

/**
 * `began` and `ended` are when the request was sent and its response arrived; the observation was true at
 * some point in between. `hostId` is the host whose engine responded.
 */
type ClusterSnapshot = {
  clusterId: string;
  observation: Observation;
  began: Date;
  ended: Date;
  hostId: string;
};

export type ClusterPublisher = {
  list(snapshot: ClusterSnapshot): Promise<void>;
  /**
   * Whether `nodes` can publish these nodes. It cannot if one is not cached yet, its raft membership
   * changed, or it shares its raft address. Nor can it during a gap, whose changes are recovered from the nodes
   * as they were before it.
   */
  canPublishNodes(clusterId: string, nodes: readonly NodeObservation[]): boolean;
  /**
   * Publishes nodes that were just read individually, if their version is newer. Other nodes are not
   * affected.
   * @returns false if a full list is required.
   */
  nodes(clusterId: string, nodes: readonly NodeObservation[]): Promise<boolean>;
};

const epoch = new Date(0);
/** A change that was recovered after a gap is already in the history and the audit log. */
const recorded: NodeAttribution = { operationId: null, undecided: false, external: [], entries: [] };
/** How long a node without a hostname is hidden. */
const hostnameGraceMs = 5_000;
/** Bounds the caches of nodes that were observed without a hostname and may never appear again. */
const maxUnnamedNodes = 1_000;

/**
 * Returns the fields of a node that events carry. The certificate's root is omitted, because it belongs to
 * the cluster.
 */
export const toNodeScalars = (node: ObservedNode): unknown => {
  const { tlsInfo: _, unexplained: __, hostId: ___, ...scalars } = node;
  return scalars;
};

export const createClusterPublisher = ({
  clusters,
  hosts,
  audit,
  gapRecovery,
  clock,
}: Pick<ClusterDeps, 'clusters' | 'hosts' | 'audit' | 'clock'> & {
  gapRecovery: GapRecovery;
}): ClusterPublisher => {
  const findHostId = (nodeId: string): string | null => hosts.findByMember(nodeId)?.id ?? null;

  /**
   * Whether the node has just been matched to a host. The agent can report its node id shortly after the node
   * is first read. A node stays with its host when a copy of that machine reports it too.
   */
  const isNewlyMatched = ({ id, hostId }: ObservedNode): boolean => {
    const hostIdNow = findHostId(id);
    if (hostIdNow === null || hostIdNow === hostId) return false;
    const host = hosts.find(hostId ?? '');
    return host?.revokedAt !== null || getHostNodeId(host) !== id;
  };

  /** When nodes were read individually. An entry is removed once a list that started later is published. */
  const nodeReadTimes = new Map<string, Date>();
  const unnamedSince = new LRUCache<string, number>({ max: maxUnnamedNodes });
  /**
   * Nodes that the first read of their cluster omitted for lack of a hostname. Their later appearance is not
   * an external change.
   */
  const omittedFromFirstRead = new LRUCache<string, true>({ max: maxUnnamedNodes });
  /**
   * Docker lists a node shortly before its engine reports a hostname. The node is included once it has one,
   * or after the grace period.
   */
  const omitUnnamedNodes = ({ nodes }: Observation, cached: Cluster): NodeObservation[] =>
    nodes.filter(({ id, hostname }) => {
      if (hostname !== '' || cached.nodes.has(id)) {
        unnamedSince.delete(id);
        return true;
      }
      const since = unnamedSince.get(id) ?? clock.monotonicMs();
      unnamedSince.set(id, since);
      if (cached.swarm === null) omittedFromFirstRead.set(id, true);
      return clock.monotonicMs() - since > hostnameGraceMs;
    });

  const { awaitsJoinReport, mayBelongToJoin, attributeNode } = createNodeAttributor({
    hosts,
    wasOmittedFromFirstRead: (id) => omittedFromFirstRead.delete(id),
    clock,
  });

  /**
   * A swarm that was restored from a copy has lower versions. So has a lagging manager, which is why only the
   * leader's first read after a gap counts.
   */
  const isRestored = (cluster: Cluster, { nodes }: Observation, hostId: string): boolean =>
    (cluster.readError !== null || cluster.watchedThrough === null) &&
    nodes.some(({ id, managerStatus }) => managerStatus?.leader && findHostId(id) === hostId) &&
    nodes.some(({ id, version }) => version < (cluster.nodes.get(id)?.version ?? 0));

  const publishList: ClusterPublisher['list'] = async ({
    clusterId,
    observation: read,
    began,
    ended,
    hostId,
  }) => {
    const cached = clusters.find(clusterId);
    if (!cached || cached.dissolvedAt) return;
    const observation = { ...read, nodes: omitUnnamedNodes(read, cached) };
    const isUnchanged =
      cached.swarm !== null &&
      // Observations that were stored by older versions lack this field.
      'trustRoot' in cached.swarm &&
      cached.readError === null &&
      compareNodes(cached.nodes, observation.nodes, () => false).differences.length === 0 &&
      !isRestored(cached, observation, hostId) &&
      compareSwarm(cached.swarm, observation).length === 0 &&
      cached.swarm.version === observation.swarm.version &&
      ![...cached.nodes.values()].some(
        (node) => (node.unexplained && !isUnfinishedJoin(node)) || isNewlyMatched(node),
      );
    if (isUnchanged) {
      clusters.setLastRead(clusterId, { observedAt: began, watchedThrough: hostId });
      return;
    }
    await clusters.change(clusterId, (before, tx, emit) =>
      apply(before, tx, emit, { observation, began, ended, hostId }),
    );
    await gapRecovery.finish(observation);
  };

  const canPublishNodes: ClusterPublisher['canPublishNodes'] = (clusterId, nodes) => {
    const cached = clusters.find(clusterId);
    if (cached?.dissolvedAt !== null || cached.readError) return false;
    return nodes.every(
      (node) => isOrderedByVersion(cached, node) && !sharesRaftAddress(node, cached.nodes.values()),
    );
  };

  const publishNodes: ClusterPublisher['nodes'] = async (clusterId, nodes) => {
    const cached = clusters.find(clusterId);
    if (!cached || !canPublishNodes(clusterId, nodes)) return false;
    if (!nodes.some((node) => hasNewerVersion(cached, node))) return true;
    const seenAt = clock.now();
    await clusters.change(clusterId, async (before, tx, emit) => {
      if (before.dissolvedAt) return null;
      const compared = compareNodeSubset(before, nodes);
      const attribution = await loadAttribution(tx, before.id, before.observedAt, {
        began: seenAt,
        ended: seenAt,
      });
      for (const difference of compared.differences)
        await emitNodeDifference(
          tx,
          emit,
          before,
          difference,
          attributeNode(difference, attribution, before),
          { nodes: compared.nodes, seenAt },
        );
      attribution.settle();
      for (const { after } of compared.differences) nodeReadTimes.set(after.id, seenAt);
      return { nodes: compared.nodes };
    });
    return true;
  };

  /** Emits the event for a node's difference, and writes an audit record if no operation caused it. */
  async function emitNodeDifference(
    tx: Transaction,
    emit: Emit,
    cluster: Cluster,
    difference: NodeDifference,
    { operationId, external: externalChanges, entries, isDiscovered }: NodeAttribution,
    { nodes, seenAt }: { nodes: Cluster['nodes']; seenAt: Date },
  ): Promise<void> {
    const { kind, before, after } = difference;
    await emit({
      topic: 'NODE',
      kind,
      clusterId: cluster.id,
      subjectId: after.id,
      before: before && toNodeScalars(before),
      after: toNodeScalars(after),
      changes: difference.changes,
      operationId,
    });
    const subject = { clusterId: cluster.id, node: after, at: clock.now() };
    if (isDiscovered) await recordDiscoveredNode(tx.$sql, hosts, subject);
    const isOld = kind !== 'ADDED' && entries.length > 0 && isSuperseded(after, nodes);
    recordNodeChanges(tx.$sql, hosts, { ...subject, isSuperseded: isOld }, entries);
    if (externalChanges.length === 0 || cluster.swarm === null) return;
    await auditExternalChange(
      tx,
      emit,
      cluster,
      `node${kind === 'UPDATED' ? 'Changed' : kind === 'ADDED' ? 'Added' : 'Removed'}`,
      {
        target: { kind: 'NODE', id: after.id, name: after.hostname, ...(isOld && { isSuperseded: true }) },
        changes: kind === 'REMOVED' ? [] : externalChanges,
        input: {
          observedBetween: { from: cluster.observedAt, to: seenAt },
          versions: { from: before?.version ?? null, to: after.version },
        },
      },
    );
  }

  async function apply(
    before: Cluster,
    tx: Transaction,
    emit: Emit,
    snapshot: Omit<ClusterSnapshot, 'clusterId'>,
  ): Promise<Partial<Cluster> | null> {
    const { observation, began, ended, hostId } = snapshot;
    if (before.dissolvedAt || hasLaterRead(before, began, clock.now())) return null;
    const isFirstRead = before.swarm === null;
    const isOld = (nodeId: string): boolean => began <= (nodeReadTimes.get(nodeId) ?? epoch);
    const acceptsOlder = isRestored(before, observation, hostId);
    const { nodes, differences } = compareNodes(before.nodes, observation.nodes, isOld, acceptsOlder);
    const attribution = await loadAttribution(tx, before.id, before.observedAt, snapshot);
    const interval = { observedBetween: { from: before.observedAt, to: ended } };
    const missed = acceptsOlder ? null : await gapRecovery.record(tx, emit, before, nodes, snapshot);
    const { replayed, remaining } = replayMissedChanges(before.nodes, differences, missed?.changes ?? []);

    for (const difference of replayed)
      await emitNodeDifference(tx, emit, before, difference, recorded, { nodes, seenAt: ended });
    for (const difference of remaining) {
      if (difference.kind === 'ADDED' && !isFirstRead && awaitsJoinReport(difference.after, attribution)) {
        nodes.delete(difference.after.id);
        continue;
      }
      if (difference.kind === 'REMOVED' && difference.after.unexplained) {
        const node = difference.after;
        const join =
          attribution.explainJoin(findHostId(node.id)) ?? (await findLineJoin(tx.$sql, hosts, before, node));
        recordLateJoin(tx.$sql, hosts, { clusterId: before.id, node, at: clock.now() }, join);
      }
      const nodeAttribution = attributeNode(difference, attribution, before);
      if (difference.kind === 'ADDED')
        nodes.set(difference.after.id, {
          ...difference.after,
          unexplained: nodeAttribution.undecided,
        });
      await emitNodeDifference(tx, emit, before, difference, nodeAttribution, { nodes, seenAt: ended });
    }
    for (const node of nodes.values()) {
      if (!node.unexplained) continue;
      const expected = attribution.explainJoin(findHostId(node.id));
      if (!expected && isUnfinishedJoin(node)) continue;
      const byLine = expected ? null : await findLineJoin(tx.$sql, hosts, { id: before.id, nodes }, node);
      if (!expected && !byLine?.isFinal && mayBelongToJoin(node.id, attribution)) continue;
      const join = expected ?? byLine;
      nodes.set(node.id, { ...node, unexplained: false });
      recordLateJoin(tx.$sql, hosts, { clusterId: before.id, node, at: clock.now() }, join);
      if (!join)
        await auditExternalChange(tx, emit, before, 'nodeAdded', {
          target: { kind: 'NODE', id: node.id, name: node.hostname },
          changes: listJoinChanges(node),
          input: interval,
        });
    }
    const rotation = followRotation(before, observation.swarm);
    const swarmChanges = compareSwarm(before.swarm, observation).filter(
      (change) =>
        attribution.findOperation({ ...change, subjectId: before.id }) === null &&
        !(rotation.ended && isRotationChange(change)),
    );
    if (swarmChanges.length > 0)
      await auditExternalChange(tx, emit, before, 'swarmChanged', {
        target: { kind: 'CLUSTER', id: before.id, name: before.name },
        changes: swarmChanges,
        input: {
          ...interval,
          versions: { from: before.swarm?.version ?? null, to: observation.swarm.version },
        },
      });
    await recordTokenRotations(
      tx.$sql,
      emit,
      before,
      observation.swarm,
      (change) =>
        attribution.findOperation({ ...change, subjectId: before.id }) ?? rotation.ended?.operationId ?? null,
    );
    if (rotation.ended) await auditLateRotation(tx, emit, before, rotation.ended, observation);
    attribution.settle();
    for (const id of before.nodes.keys()) if (!isOld(id) || !nodes.has(id)) nodeReadTimes.delete(id);
    for (const node of nodes.values())
      if (isNewlyMatched(node)) nodes.set(node.id, { ...node, hostId: findHostId(node.id) });
    // Unchanged nodes keep their object identity, so that only changed nodes are stored.
    for (const [id, node] of before.nodes)
      if (nodes.has(id) && nodes.get(id)?.version === node.version && !differs(node, nodes.get(id)))
        nodes.set(id, node);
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
  }

  return { list: publishList, canPublishNodes, nodes: publishNodes };

  /** Records a rotation that completed after its operation ended, because nothing else would record it. */
  async function auditLateRotation(
    tx: Transaction,
    emit: Emit,
    cluster: Cluster,
    { operationId }: CaRotation,
    observation: Observation,
  ): Promise<void> {
    const operation = await tx.operation.findUnique({ where: { id: operationId } });
    if (operation?.endedAt === null) return;
    await audit.append(tx, emit, {
      phase: 'OBSERVED',
      action: 'caRotated',
      actor: systemActor,
      clusterId: cluster.id,
      targets: [{ kind: 'CLUSTER', id: cluster.id, name: cluster.name }],
      changes: compareSwarm(cluster.swarm, observation).filter(isRotationChange),
      operationId,
    });
  }

  async function auditExternalChange(
    tx: Transaction,
    emit: Emit,
    cluster: Cluster,
    action: string,
    { target, changes, input }: { target: AuditTarget; changes: readonly Change[]; input: unknown },
  ): Promise<void> {
    await audit.append(tx, emit, {
      phase: 'OBSERVED',
      action,
      actor: externalActor,
      clusterId: cluster.id,
      targets: [target],
      changes,
      input,
    });
  }
};
