// Writes the events, history entries and audit records for what a read of a cluster has found.

import { externalActor, systemActor } from '../../../audit/actor.ts';
import type { AuditTarget } from '../../../audit/record.ts';
import type { Transaction } from '../../../platform/database/database.ts';
import type { Change, Emit } from '../../../platform/events/event.ts';
import { applyObservedAvailability } from '../availability-requests.ts';
import type { CaRotation, Cluster, ObservedNode } from '../cluster.ts';
import type { ClusterDeps } from '../deps.ts';
import type { Observation } from '../observe/observation.ts';
import { isSuperseded } from '../superseded.ts';
import type { Attribution } from './attribution.ts';
import type { RotationState } from './ca-rotation.ts';
import { isRotationChange } from './ca-rotation.ts';
import type { NodeDifference } from './compare.ts';
import { compareSwarm } from './compare.ts';
import { externalCause } from './history-entry.ts';
import type { NodeAttribution } from './node-attribution.ts';
import { type AttributedChange, recordDiscoveredNode, recordNodeChanges } from './node-changes.ts';
import { recordTokenRotations } from './token-actors.ts';

type RecordDeps = Pick<ClusterDeps, 'hosts' | 'audit' | 'clock'>;

/** The transaction in which a cluster changes, and the cluster before it. */
export type ClusterTransaction = { before: Cluster; tx: Transaction; emit: Emit };

/** `nodes` are those after the read, whose response arrived at `seenAt`. */
export type ClusterUpdate = ClusterTransaction & { nodes: Map<string, ObservedNode>; seenAt: Date };

const auditActions = { ADDED: 'nodeAdded', UPDATED: 'nodeChanged', REMOVED: 'nodeRemoved' } as const;

/**
 * Returns the fields of a node that events carry. The certificate's root is omitted, because it belongs to
 * the cluster.
 */
export const toNodeScalars = (node: ObservedNode): unknown => {
  const {
    tlsInfo: _,
    unexplained: __,
    hostId: ___,
    faults: ____,
    requests: _____,
    listedAddress: ______,
    ...scalars
  } = node;
  return scalars;
};

export const auditExternalChange = async (
  { audit }: RecordDeps,
  { before, tx, emit, seenAt }: ClusterUpdate,
  action: string,
  {
    target,
    changes,
    versions,
  }: { target: AuditTarget; changes: readonly Change[]; versions?: { from: number | null; to: number } },
): Promise<void> => {
  await audit.append(tx, emit, {
    phase: 'OBSERVED',
    action,
    actor: externalActor,
    clusterId: before.id,
    targets: [target],
    changes,
    input: { observedBetween: { from: before.observedAt, to: seenAt }, ...(versions && { versions }) },
  });
};

/** A change that was recovered after a gap has no entry here, and was made outside Skep. */
const updateRequests = (
  { nodes, seenAt }: ClusterUpdate,
  { kind, after: { id, availability }, changes }: Omit<NodeDifference, 'before'>,
  entries: NodeAttribution['entries'],
): void => {
  const isAvailability = (change: AttributedChange['change']): boolean =>
    change === 'JOINED' || (typeof change !== 'string' && change.path === 'availability');
  const node = nodes.get(id);
  if (!node || !(kind === 'ADDED' ? availability !== 'ACTIVE' : changes.some(isAvailability))) return;
  const { cause = externalCause, details } = entries.find(({ change }) => isAvailability(change)) ?? {};
  if (details?.isWithdrawal && availability !== 'ACTIVE') return;
  const requests = applyObservedAvailability(node.requests ?? [], availability, cause, seenAt);
  nodes.set(id, { ...node, requests });
};

/** Emits the event for a node's difference, and writes an audit record if no operation caused it. */
export const recordNodeDifference = async (
  deps: RecordDeps,
  update: ClusterUpdate,
  { kind, before, after, changes }: NodeDifference,
  { operationId, external, entries, isDiscovered }: NodeAttribution,
): Promise<void> => {
  const { before: cluster, tx, emit, nodes } = update;
  await emit({
    topic: 'NODE',
    kind,
    clusterId: cluster.id,
    subjectId: after.id,
    before: before && toNodeScalars(before),
    after: toNodeScalars(after),
    changes,
    operationId,
  });
  updateRequests(update, { kind, after, changes }, entries);
  const subject = { clusterId: cluster.id, node: after, at: deps.clock.now() };
  if (isDiscovered) await recordDiscoveredNode(tx.$sql, deps.hosts, subject);
  const isOld = kind !== 'ADDED' && entries.length > 0 && isSuperseded(after, nodes);
  recordNodeChanges(tx.$sql, deps.hosts, { ...subject, isSuperseded: isOld }, entries);
  if (external.length === 0 || cluster.swarm === null) return;
  await auditExternalChange(deps, update, auditActions[kind], {
    target: { kind: 'NODE', id: after.id, name: after.hostname, ...(isOld && { isSuperseded: true }) },
    changes: kind === 'REMOVED' ? [] : external,
    versions: { from: before?.version ?? null, to: after.version },
  });
};

/** Records a rotation that completed after its operation ended, because nothing else would record it. */
const auditLateRotation = async (
  { audit }: RecordDeps,
  { before, tx, emit }: ClusterTransaction,
  { operationId }: CaRotation,
  observation: Observation,
): Promise<void> => {
  const operation = await tx.operation.findUnique({ where: { id: operationId } });
  if (operation?.endedAt === null) return;
  await audit.append(tx, emit, {
    phase: 'OBSERVED',
    action: 'caRotated',
    actor: systemActor,
    clusterId: before.id,
    targets: [{ kind: 'CLUSTER', id: before.id, name: before.name }],
    changes: compareSwarm(before.swarm, observation).filter(isRotationChange),
    operationId,
  });
};

/** Records the changes of the swarm's settings, join tokens and root CA. */
export const recordSwarmDifferences = async (
  deps: RecordDeps,
  update: ClusterUpdate,
  observation: Observation,
  attribution: Attribution,
  { ended }: RotationState,
): Promise<void> => {
  const { before, tx, emit } = update;
  const findOperation = (change: Change): string | null =>
    attribution.findOperation({ ...change, subjectId: before.id });
  const changes = compareSwarm(before.swarm, observation).filter(
    (change) => findOperation(change) === null && !(ended && isRotationChange(change)),
  );
  if (changes.length > 0)
    await auditExternalChange(deps, update, 'swarmChanged', {
      target: { kind: 'CLUSTER', id: before.id, name: before.name },
      changes,
      versions: { from: before.swarm?.version ?? null, to: observation.swarm.version },
    });
  await recordTokenRotations(
    tx.$sql,
    emit,
    before,
    observation.swarm,
    (change) => findOperation(change) ?? ended?.operationId ?? null,
  );
  if (ended) await auditLateRotation(deps, update, ended, observation);
};
