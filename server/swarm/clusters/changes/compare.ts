// Compares two observations of a cluster, to find the differences that become events and those that a user
// caused.
import { isDeepStrictEqual } from 'node:util';
import { diffValues } from '../../../platform/changes.ts';
import type { Change } from '../../../platform/events/event.ts';
import { mapInSlices } from '../../../platform/time-slices.ts';
import type { Cluster, ObservedNode } from '../cluster.ts';
import { getInitialHealth } from '../health/node-health.ts';
import type { NodeObservation, Observation } from '../observe/observation.ts';

export type NodeDifference =
  | { kind: 'ADDED'; before: null; after: ObservedNode; changes: Change[] }
  | { kind: 'UPDATED'; before: ObservedNode; after: ObservedNode; changes: Change[] }
  | { kind: 'REMOVED'; before: ObservedNode; after: ObservedNode; changes: Change[] };

/** Omits the fields that can change without a meaningful change of the node. */
const toComparable = ({
  version: _,
  updatedAt: __,
  unexplained: ___,
  tlsInfo: ____,
  downSince: _____,
  hostId: ______,
  health: _______,
  requests: ________,
  listedAddress: _________,
  ...node
}: ObservedNode) => node;

/**
 * For a node that is already Down when first observed, its last update is the latest time at which it can
 * have gone Down.
 */
const getDownSince = (
  before: ObservedNode | undefined,
  { status, updatedAt }: NodeObservation,
): string | null =>
  status.state !== 'DOWN' ? null : ((before?.status.state === 'DOWN' ? before.downSince : null) ?? updatedAt);

/**
 * Whether users set this field. They never set status, leader, reachability, or what the engine reports about
 * itself.
 */
export const isUserChange = ({ path }: Change): boolean =>
  path === 'role' || path === 'availability' || path === 'labels' || path.startsWith('labels.');

/**
 * A node that Docker starts to list at 0.0.0.0 has not moved, although it may advertise another address than the
 * managers saw. Only a new manager address is a change.
 */
const keepKnownAddress = (
  before: ObservedNode | undefined,
  { status, managerStatus, listedAddress }: NodeObservation,
): NodeObservation['status'] => {
  if (!listedAddress || !before || ['', listedAddress].includes(before.status.address)) return status;
  const hasMoved =
    managerStatus && before.managerStatus && managerStatus.address !== before.managerStatus.address;
  return hasMoved ? status : { ...status, address: before.status.address };
};

/**
 * Keeps the higher version, so that a read through a lagging manager reverts nothing. Raft membership is not
 * versioned and is taken from the latest read.
 * @param isOld whether the node was read again after this read started.
 * @param acceptsOlder lets a lower version win, unless `isOld`.
 */
const mergeObservation = (
  before: ObservedNode | undefined,
  observed: NodeObservation,
  isOld = false,
  acceptsOlder = false,
): ObservedNode => {
  if (before && before.version > observed.version && (isOld || !acceptsOlder))
    return isOld
      ? before
      : { ...before, managerStatus: observed.managerStatus, observedRole: observed.observedRole };
  return {
    ...observed,
    status: keepKnownAddress(before, observed),
    unexplained: before?.unexplained ?? false,
    downSince: getDownSince(before, observed),
    hostId: before?.hostId ?? null,
    health: before?.health ?? getInitialHealth(observed),
    ...(before?.faults && { faults: before.faults }),
    ...(before?.requests && { requests: before.requests }),
  };
};

/** Unlike `diffNode`, it also compares the fields that cause no event. */
export const differs = (a: ObservedNode, b: ObservedNode | undefined): boolean =>
  a !== b && JSON.stringify(a) !== JSON.stringify(b);

export const diffNode = (old: ObservedNode | undefined, after: ObservedNode): NodeDifference[] => {
  if (!old) return [{ kind: 'ADDED', before: null, after, changes: [] }];
  const changes = diffValues(toComparable(old), toComparable(after));
  return changes.length > 0 ? [{ kind: 'UPDATED', before: old, after, changes }] : [];
};

/**
 * Maps a cached node to its latest observation that changed nothing. Agents resend only the nodes that
 * changed.
 */
const unchangedObservations = new WeakMap<ObservedNode, NodeObservation>();

/**
 * Finds the nodes that have not changed at all, in slices. `compareNodes` then skips them, because it cannot yield: it
 * runs inside a transaction.
 */
export const markUnchangedNodes = (before: Cluster['nodes'], observed: readonly NodeObservation[]) =>
  mapInSlices(observed, (node) => {
    const old = before.get(node.id);
    if (old?.version !== node.version || unchangedObservations.get(old) === node) return;
    if (isDeepStrictEqual(old, mergeObservation(old, node))) unchangedObservations.set(old, node);
  });

/** Whether a list of only the managers shows no change. Docker may select them by their desired or observed role. */
export const hasSameManagers = ({ nodes, swarm }: Cluster, observation: Observation): boolean => {
  const isManager = ({ role, observedRole }: ObservedNode): boolean =>
    role === 'MANAGER' || observedRole === 'MANAGER';
  const managers = new Map<string, ObservedNode>();
  for (const node of nodes.values()) if (isManager(node)) managers.set(node.id, node);
  return (
    swarm?.id === observation.swarm.id &&
    swarm.version === observation.swarm.version &&
    compareSwarm(swarm, observation).length === 0 &&
    compareNodes(managers, observation.nodes, () => false).differences.length === 0
  );
};

/**
 * Compares the full node list of a cluster. A node that is missing from it has been removed.
 * @param isOld whether the node was read individually after the read of this list started.
 */
export const compareNodes = (
  before: Cluster['nodes'],
  observed: readonly NodeObservation[],
  isOld: (nodeId: string) => boolean,
  acceptsOlder = false,
) => {
  const nodes = new Map<string, ObservedNode>();
  const differences: NodeDifference[] = [];
  for (const node of observed) {
    const old = before.get(node.id);
    if (old && unchangedObservations.get(old) === node) {
      nodes.set(node.id, old);
      continue;
    }
    const after = mergeObservation(old, node, isOld(node.id), acceptsOlder);
    const found = diffNode(old, after);
    nodes.set(node.id, after);
    differences.push(...found);
    if (old && old.version === node.version && found.length === 0) unchangedObservations.set(old, node);
  }
  for (const old of before.values())
    if (!nodes.has(old.id)) differences.push({ kind: 'REMOVED', before: old, after: old, changes: [] });
  return { nodes, differences };
};

/** Whether an individually read node is already cached, with a lower version. */
export const hasNewerVersion = ({ nodes }: Cluster, { id, version }: NodeObservation): boolean =>
  version > (nodes.get(id)?.version ?? Number.POSITIVE_INFINITY);

/**
 * Whether the observation can be ordered against the cached node: either its version differs or nothing does.
 * A change of raft membership has no version to order it by.
 */
export const isOrderedByVersion = ({ nodes }: Cluster, observed: NodeObservation): boolean => {
  const old = nodes.get(observed.id);
  return (
    old !== undefined &&
    (observed.version !== old.version || diffNode(old, mergeObservation(old, observed)).length === 0)
  );
};

/**
 * Compares individually read nodes. Other nodes, and observations that are not newer than the cache, are
 * ignored.
 */
export const compareNodeSubset = (cluster: Cluster, observed: readonly NodeObservation[]) => {
  const nodes = new Map(cluster.nodes);
  const differences: NodeDifference[] = [];
  for (const node of observed.filter((node) => hasNewerVersion(cluster, node))) {
    const old = cluster.nodes.get(node.id);
    const after = mergeObservation(old, node);
    nodes.set(node.id, after);
    differences.push(...diffNode(old, after));
  }
  return { nodes, differences };
};

/** Compares what users can change on the swarm itself: its spec, tokens, unlock key and CA. */
export const compareSwarm = (before: Cluster['swarm'], { swarm }: Observation): Change[] => {
  if (!before) return [];
  const isKeyReported = before.unlockKeyDigest !== undefined && swarm.unlockKeyDigest !== undefined;
  const pickUserFields = ({ spec, tokens, caDigest, unlockKeyDigest }: NonNullable<Cluster['swarm']>) => ({
    spec,
    joinTokens: tokens,
    unlockKey: isKeyReported ? unlockKeyDigest : null,
    caDigest,
  });
  return diffValues(pickUserFields(before), pickUserFields(swarm));
};
