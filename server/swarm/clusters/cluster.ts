// The cached model of a cluster, and the values that are derived from it for events.

import type { AvailabilityRequest } from '../../hosts/host.ts';
import type { NodeFaults } from './health/node-faults.ts';
import type { NodeHealth } from './health/node-health.ts';
import { computeQuorum, getCurrentQuorum, isRaftMember, type Quorum } from './health/quorum.ts';
import type { NodeObservation, SwarmObservation } from './observe/observation.ts';
import { isAutolocked } from './settings.ts';

export const clusterStates = [
  'DISCOVERED',
  'HEALTHY',
  'AT_RISK',
  'NO_LEADER',
  'QUORUM_LOST',
  'UNREACHABLE',
  'SPLIT',
  'DISSOLVED',
] as const;
export type ClusterState = (typeof clusterStates)[number];
/** From the weakest to the strongest. Each level includes the one before it. */
export const protectionLevels = ['NONE', 'DATA', 'FULL'] as const;
export type ProtectionLevel = (typeof protectionLevels)[number];
export const tokenRoles = ['WORKER', 'MANAGER'] as const;
export type TokenRole = (typeof tokenRoles)[number];
/**
 * Timestamps of a join token or unlock key. `seenAt` is when its current value was first observed, or null if
 * it has not changed since tracking started.
 */
export type SecretTimes = { rotatedAt: Date | null; revealedAt: Date | null; seenAt: Date | null };

/** What is known about the key in stored-unlock-keys.ts, without its value. `revealedAt` is its first reveal. */
export type StoredUnlockKey = {
  digest: string;
  specVersion: number;
  storedAt: Date;
  revealedAt: Date | null;
};

/**
 * The latest root CA rotation that Skep started. The pinned digest follows this rotation until it completes.
 */
export type CaRotation = {
  /** The operation that started the rotation. */
  operationId: string;
  /** Digest of the root before the rotation. */
  from: string;
  /** `CAConfig.ForceRotate` of the spec that started the rotation. */
  forceRotate: number;
  /**
   * Public key of the new root (base64 of SPKI DER) as the managers announced it, or null if not observed
   * yet.
   */
  issuer: string | null;
  /**
   * Digest of the root after the rotation, or null while it runs. It equals `from` if the rotation was
   * reverted.
   */
  to: string | null;
};

/** A node as it was last observed. */
export type ObservedNode = NodeObservation & {
  /** The node's join is not recorded yet: an open join may have added it, or no engine has connected as it. */
  unexplained: boolean;
  /**
   * When the managers last updated the node as it became Down, or before it was first observed Down. Null if
   * it is not Down.
   */
  downSince: string | null;
  /** The node's current or last known host. A host that joins again becomes a different node. */
  hostId: string | null;
  /** The diagnosis that was published last. */
  health: NodeHealth;
  faults?: NodeFaults;
  /** Who wants the node drained or paused, oldest first. */
  requests?: readonly AvailabilityRequest[];
};

/**
 * What other agents show about the server's own network, while silent agents hide the managers (health/server-link.ts).
 * - LOST: no agent at all is connected, or the first ones have just returned.
 * - UNCONFIRMED: the managers' agents have timed out, and the others may be about to.
 * - WORKING: another agent has stayed connected.
 */
export type ServerLink = {
  state: 'LOST' | 'UNCONFIRMED' | 'WORKING';
  /** Since when an agent has been connected, until that is long enough for WORKING. */
  connectedSince: Date | null;
};

/**
 * Why the latest read failed, or null if it succeeded. `since` is the time of the first consecutive failure.
 * `leaderlessSince` is when managers first reported having no leader; it is null if none did, or if no
 * manager was available at some point since.
 */
export type ReadError = {
  code: string;
  message: string;
  since: Date;
  leaderlessSince: Date | null;
  quorumLost: boolean;
  serverLink?: ServerLink | null;
} | null;

/** One of two running swarms with the same id. */
export type SplitSide = {
  /** Node id of its leader. */
  leader: string;
  /** Node ids of its raft group. */
  managers: readonly string[];
  /** The hosts whose engines respond for this side. */
  hosts: readonly string[];
};
/** `since` is when the split was detected (ISO 8601). Skep reads the first side. */
export type Split = { since: string; sides: readonly SplitSide[] };

export type Cluster = {
  id: string;
  name: string;
  /** Null for a discovered cluster, which is read-only. */
  adoptedAt: Date | null;
  /** The pinned digest of the root certificate. */
  caDigest: string | null;
  protection: ProtectionLevel;
  dissolvedAt: Date | null;
  createdAt: Date;
  /** Start time of the read that produced the fields below, or null if the cluster was never read. */
  observedAt: Date | null;
  swarm: SwarmObservation | null;
  tokens: Record<TokenRole, SecretTimes>;
  unlockKey: SecretTimes;
  storedUnlockKey: StoredUnlockKey | null;
  caRotation: CaRotation | null;
  nodes: ReadonlyMap<string, ObservedNode>;
  /** The host whose agent responded last. */
  watchedThrough: string | null;
  readError: ReadError;
  /** Set while the server cannot store what it observes (outages/expire-health.ts). It exists only in memory. */
  unrecordedSince?: Date | null;
  /**
   * Ids of the nodes that were managers before recoverCluster. An id stays until its node is removed or is a
   * manager again.
   */
  formerManagers: readonly string[];
  /**
   * Managers whose agents report that they are waiting for the unlock key. `host` is the host's name. This is
   * more recent than `nodes`.
   */
  lockedManagers: readonly { nodeId: string; host: string }[];
  /** Null unless more than one swarm is known to have this id. */
  split: Split | null;
};

/** Whether changes that put data at risk fail the safety check PROTECTED_DATA. */
export const protectsData = (cluster: Pick<Cluster, 'protection'> | null): boolean =>
  cluster !== null && cluster.protection !== 'NONE';

/**
 * An election takes up to 27 seconds (measured). A cluster without a leader for longer has lost its quorum.
 */
export const maxElectionMs = 30_000;

/** Errors that mean no manager could be queried. A new election may have started in the meantime. */
const noManagerCodes: ReadonlySet<string> = new Set(['CLUSTER_UNREACHABLE', 'SWARM_LOCKED']);

/** Returns the cluster's read error after one more failed read. */
export const nextReadError = (
  before: ReadError,
  { code, message }: { code: string; message: string },
  now: Date,
): NonNullable<ReadError> => {
  const earlier = noManagerCodes.has(code) ? null : (before?.leaderlessSince ?? null);
  const leaderlessSince = earlier ?? (code === 'NO_LEADER' ? now : null);
  return {
    code,
    message,
    since: before?.since ?? now,
    leaderlessSince,
    quorumLost:
      code === 'NO_LEADER' &&
      leaderlessSince !== null &&
      now.getTime() - leaderlessSince.getTime() > maxElectionMs,
  };
};

/**
 * Whether a read that started after `began` has succeeded. A read that is dated in the future does not count,
 * because the system clock was set back.
 */
export const hasLaterRead = ({ observedAt }: Cluster, began: Date, now: Date): boolean =>
  observedAt !== null && began < observedAt && observedAt <= now;

/** A locked manager does not count as reachable, whatever the other managers list. */
export const getClusterQuorum = (cluster: Cluster): Quorum => {
  // A node whose promotion has failed is Ready again during each attempt, but never enters the raft group.
  const hasFailedToEnter = ({ managerStatus, health }: ObservedNode): boolean =>
    managerStatus === null && health.state === 'DOWN';
  const members = [...cluster.nodes.values()].filter(
    (node) => isRaftMember(node) && !isFormerManager(cluster, node) && !hasFailedToEnter(node),
  );
  const locked = new Set(cluster.lockedManagers.map(({ nodeId }) => nodeId));
  const { managers } = getCurrentQuorum(members);
  return computeQuorum(managers, getCurrentQuorum(members.filter(({ id }) => !locked.has(id))).reachable);
};

/** Whether so many managers are waiting for the unlock key that the others cannot elect a leader. */
export const isLockedOut = (cluster: Cluster): boolean => {
  if (cluster.lockedManagers.length === 0) return false;
  const { managers, needed } = getClusterQuorum(cluster);
  return managers > 0 && managers - cluster.lockedManagers.length < needed;
};

export const getStaleSince = ({ readError, observedAt, unrecordedSince = null }: Cluster): Date | null =>
  readError ? (observedAt ?? readError.since) : unrecordedSince;

export const isStale = (cluster: Cluster): boolean => getStaleSince(cluster) !== null;

/** Returns the health to report, which differs from the stored one while the server cannot write. */
export const getReportedHealth = ({ unrecordedSince }: Cluster, { health }: ObservedNode): NodeHealth =>
  unrecordedSince && health.cause !== 'NOT_RECORDED'
    ? { state: 'UNKNOWN', cause: 'NOT_RECORDED', since: unrecordedSince.toISOString() }
    : health;

export const getClusterState = (cluster: Cluster): ClusterState => {
  if (cluster.dissolvedAt) return 'DISSOLVED';
  if (cluster.split) return 'SPLIT';
  if ((!cluster.readError || cluster.readError.code === 'NO_LEADER') && isLockedOut(cluster))
    return 'QUORUM_LOST';
  if (cluster.readError?.code === 'NO_LEADER')
    return cluster.readError.quorumLost ? 'QUORUM_LOST' : 'NO_LEADER';
  if (cluster.readError) return 'UNREACHABLE';
  if (!cluster.adoptedAt) return 'DISCOVERED';
  return getClusterQuorum(cluster).tolerates > 0 ? 'HEALTHY' : 'AT_RISK';
};

/** Returns the state for queries and metrics. Advice and alarms use `getClusterState`, because no manager is at fault. */
export const getReportedClusterState = (cluster: Cluster): ClusterState => {
  const state = getClusterState(cluster);
  return cluster.unrecordedSince && (state === 'HEALTHY' || state === 'AT_RISK') ? 'UNREACHABLE' : state;
};

/**
 * Whether a node is listed as a manager but is in no raft group, so that it can be neither trusted nor demoted. A node
 * that was just promoted looks the same for half a second, but it is Ready. This does not prove a recovery, because a
 * failed promotion matches too: for the cause, use `listManagersOutsideRaft`.
 */
export const isFormerManager = (
  { formerManagers }: Pick<Cluster, 'formerManagers'>,
  { id, role, managerStatus, status }: NodeObservation,
): boolean =>
  role === 'MANAGER' && managerStatus === null && (status.state !== 'READY' || formerManagers.includes(id));

/**
 * Whether no engine has ever connected as this node. Docker lists a node from the certificate request of a join, so
 * every node starts like this, and stays so if that request was repeated or the join was given up.
 */
export const isUnfinishedJoin = ({
  hostname,
  managerStatus,
}: Pick<NodeObservation, 'hostname' | 'managerStatus'>): boolean => hostname === '' && managerStatus === null;

export const findLeader = (cluster: Cluster): ObservedNode | null =>
  [...cluster.nodes.values()].find(({ managerStatus }) => managerStatus?.leader) ?? null;

/** Returns the first twelve digits: enough to distinguish two tokens, far too few to recover one. */
export const toFingerprint = (digest: string): string => digest.slice(0, 12);

export const toClusterScalars = (cluster: Cluster) => {
  const { managers, reachable, tolerates } = getClusterQuorum(cluster);
  return {
    id: cluster.id,
    name: cluster.name,
    state: getClusterState(cluster),
    leader: findLeader(cluster)?.id ?? null,
    managers,
    reachable,
    tolerates,
    autolock: isAutolocked(cluster.swarm?.spec),
    protectData: protectsData(cluster),
    protection: cluster.protection,
    specVersion: cluster.swarm?.version ?? 0,
    joinTokens: {
      WORKER: cluster.swarm && toFingerprint(cluster.swarm.tokens.WORKER),
      MANAGER: cluster.swarm && toFingerprint(cluster.swarm.tokens.MANAGER),
    },
    unlockKey: cluster.swarm?.unlockKeyDigest ? toFingerprint(cluster.swarm.unlockKeyDigest) : null,
    caDigest: cluster.swarm?.caDigest ?? null,
    rootRotationInProgress: cluster.swarm?.rootRotationInProgress ?? false,
    watcher: { host: cluster.watchedThrough, stale: isStale(cluster) },
  };
};
/** The fields of a cluster that are available to events and filters. */
export type ClusterScalars = ReturnType<typeof toClusterScalars>;
