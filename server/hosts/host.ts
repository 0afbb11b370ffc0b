// The host model.

import type { HostAddress, HostReport } from '../../protocol/report.ts';
import type { Actor } from '../audit/actor.ts';
import { Failure } from '../platform/failure.ts';
import type { EngineRun } from './engine-run.ts';

/** The size limit for a report as JSON. A host with a hundred addresses needs 10,000 characters. */
const maxReportCharacters = 262_144;

/** @throws Failure BAD_USER_INPUT if the report is too large to store. */
export const assertReportSize = (report: HostReport): void => {
  if (JSON.stringify(report).length > maxReportCharacters)
    throw new Failure('BAD_USER_INPUT', `the report is larger than ${maxReportCharacters} characters`);
};

/**
 * ENROLLED: the agent has never attached. QUARANTINED: its key may be compromised, so the agent is rejected.
 */
export const hostStatuses = ['ENROLLED', 'CONNECTED', 'DISCONNECTED', 'QUARANTINED', 'REVOKED'] as const;
type HostStatus = (typeof hostStatuses)[number];

export const quarantineReasons = ['ENGINE_CHANGED', 'KEY_USED_TWICE'] as const;

/** Why an agent is rejected because its key may be compromised. */
export type Quarantine = {
  reason: (typeof quarantineReasons)[number];
  message: string;
  /** The hostname and address of the machine that connected last, as text. Releases up to 0.4.0 did not store it. */
  machine?: string;
  /** The engine id that the agent presented, if any. */
  engineId: string | null;
  at: Date;
};

/** A drain or pause of a node. `action` and `operationId` are null if it was made with docker. `at` is in ISO 8601. */
export type AvailabilityRequest = {
  availability: 'PAUSE' | 'DRAIN';
  actor: Actor;
  action: string | null;
  reason: string | null;
  operationId: string | null;
  at: string;
};

export type NodeSettings = {
  hostname: string;
  role: 'MANAGER' | 'WORKER';
  availability: 'ACTIVE' | 'PAUSE' | 'DRAIN';
  labels: Record<string, string>;
  requests?: readonly AvailabilityRequest[];
};

/**
 * A node that a host is or was. `joinedAt` and `settings` are stored when the node is removed, so that a label change
 * costs no further write. `listMemberships` fills them in until then.
 */
export type HostMembership = {
  nodeId: string;
  clusterId: string;
  /** Grows with each membership of the host. */
  seq: number;
  joinedAt: Date | null;
  /** When Skep saw that the host had left or the node was removed. */
  leftAt: Date | null;
  settings: NodeSettings | null;
};

/** A forgotten host that another one replaced. */
export type FormerHost = { id: string; name: string; replacedAt: Date };

/** A change of a machine's hostname or address. `at` is in ISO 8601. */
export type HostRename = { field: 'HOSTNAME' | 'ADDRESS'; old: string; new: string; at: string };

/** A machine's hostname and main address. Null means unknown. */
export type MachineNames = { hostname: string | null; address: HostAddress | null };

type StartedRemoval = {
  /** Null if the host has vanished, and has not asked to leave. */
  leave: { bootId: string; deadlineSeconds: number } | null;
  /** The node's availability before the removal. */
  availability: NodeSettings['availability'];
};

/** The join that an install command makes for one of its hosts. */
export type AutoJoin = {
  /**
   * HELD: the node has joined, but stays drained. SKIPPED: the line changed only the agent. FAILED: Skep has stopped
   * trying.
   */
  state: 'WAITING' | 'HELD' | 'JOINED' | 'SKIPPED' | 'FAILED';
  /** When the join was requested, in ISO 8601. */
  since: string;
  /** How many attempts have failed. */
  failures: number;
  /** Why it has this state. `code` is that of a failure, if there was one. */
  cause?: { code: string; message: string; operationId?: string } | undefined;
  /** What the checks before the join have found, without refusing it. */
  warnings?: { code: string; message: string }[] | undefined;
  /** If it is HELD: the ids of the waiting services, or that of the node with the same hostname. */
  heldFor?: string[] | undefined;
  /** The latest operation that sent the join token to the host, and the one before it. */
  operationId?: string | undefined;
  earlierOperationId?: string | undefined;
  /** The node that appeared in this join, or the one that a rebuild or a user's join has made in its place. */
  nodeId?: string | undefined;
  /**
   * The node that an ephemeral host has left behind when it died in this join. Skep only removes it, and only while it
   * is not Ready.
   */
  abandonedNodeId?: string | undefined;
  /** On a returning host: the abandoned node that was removed with it. */
  removedNodeId?: string | undefined;
  /** Set once a user has named the host. Until then, the machine may have chosen its name. */
  isNamedByUser?: true | undefined;
  /** Set while the removal of an ephemeral host has begun, so that Skep finishes it after a failure. */
  removal?: StartedRemoval | undefined;
  isReturning?: boolean | undefined;
  isDrained?: boolean | undefined;
};

/** What a returning host needs of a join in which it died. */
export type InterruptedJoin = Pick<AutoJoin, 'operationId' | 'earlierOperationId' | 'removedNodeId'>;

export type Host = {
  id: string;
  /** A unique name that an operator can change. It defaults to the hostname. */
  name: string;
  publicKey: string;
  engineId: string | null;
  status: HostStatus;
  /** The agent's latest report, or null before the first one. */
  report: HostReport | null;
  /** The registry derives it from the reports, and does not store it. */
  engineRun?: EngineRun | undefined;
  enrolledAt: Date;
  /** The enrolment that added it. It can be null for a host from 0.3.0 or earlier. */
  enrolmentId: string | null;
  lastSeenAt: Date | null;
  /** Whether its last connection fell silent. An agent that is merely stopped closes it. This is not stored. */
  hasTimedOut?: boolean | undefined;
  revokedAt: Date | null;
  quarantine: Quarantine | null;
  /** The host's current or last node and its cluster, or null if it was never a node. */
  membership: { nodeId: string; clusterId: string } | null;
  /** Newest first. The registry derives them from changes of `membership` and `report`. */
  memberships: readonly HostMembership[];
  /** The hosts that it replaced, and those that they had replaced. Newest first. */
  replaces: readonly FormerHost[];
  /** When it was decommissioned. The registry clears it when the host joins again. */
  retiredAt: Date | null;
  /** Whether its install command removes it when it vanishes. */
  isEphemeral: boolean;
  /** When its volumes were last scanned, to the minute. It is stored only for an ephemeral host. */
  volumesReadAt: Date | null;
  /** Set if its install command joins hosts. */
  autoJoin?: AutoJoin | undefined;
  /** Newest first. */
  renames: readonly HostRename[];
  /** What the next report is compared with. It is set only while `report` does not tell (renames.ts). */
  lastKnownNames?: MachineNames | undefined;
};

/** An engine that is locked or in an error state reports no node id but has not left. */
export const hasLeftNode = (swarm: NonNullable<HostReport['swarm']>, nodeId: string): boolean =>
  swarm.localState === 'INACTIVE' || (swarm.nodeId !== null && swarm.nodeId !== nodeId);

/** Whether the host has become another node since it was this one, also in a swarm that Skep cannot read. */
export const hasJoinedAnotherNode = ({ membership, report }: Host, nodeId: string): boolean =>
  [membership?.nodeId, report?.swarm?.nodeId].some((id) => id != null && id !== nodeId);

/** Whether this is an earlier node of the host. It can never return, even if the later node has gone too. */
export const isEarlierNode = ({ memberships }: Host, nodeId: string): boolean =>
  memberships.findIndex((membership) => membership.nodeId === nodeId) > 0;

/** Whether the host is retired and its agent is gone, which is expected. Its last report may still name a swarm. */
export const isRetiredAndOffline = ({ retiredAt, status }: Host): boolean =>
  status === 'DISCONNECTED' && retiredAt !== null;

/** Returns the cluster that the host is known to be a member of. */
export const getHostClusterId = ({ membership, report }: Host): string | null =>
  report?.swarm?.localState === 'INACTIVE'
    ? null
    : (membership?.clusterId ?? report?.swarm?.clusterId ?? null);

/** Returns the host's cluster, or the one that it has left. */
export const getLastClusterId = (host: Host): string | null =>
  host.report?.swarm?.localState === 'INACTIVE'
    ? (host.memberships[0]?.clusterId ?? null)
    : getHostClusterId(host);

/** A retired host that never learned of its removal still counts as in the cluster for permissions, but not here. */
export const isClusterMember = (host: Host, clusterId: string | null): boolean =>
  getHostClusterId(host) === clusterId && !host.retiredAt;

/**
 * Returns the id of the node that the host is now. An engine that is down, locked or broken reports none, but has
 * not left its swarm.
 */
export const getHostNodeId = ({ membership, report, revokedAt }: Host): string | null => {
  const swarm = report?.swarm;
  if (swarm?.nodeId) return swarm.nodeId;
  const isSilent = !swarm || swarm.localState === 'LOCKED' || swarm.localState === 'ERROR';
  return isSilent && revokedAt === null ? (membership?.nodeId ?? null) : null;
};

/** Returns the fields of a host that events and filters use. */
export const toHostScalars = (host: Host) => ({
  id: host.id,
  name: host.name,
  hostname: host.report?.hostname ?? null,
  status: host.status,
  agentVersion: host.report?.agentVersion ?? null,
  engineVersion: host.report?.engine?.version ?? null,
  localState: host.report?.swarm?.localState ?? null,
  nodeId: host.report?.swarm?.nodeId ?? null,
  clusterId: getHostClusterId(host),
  engineFailure: host.report?.engineFailure ?? null,
  retiredAt: host.retiredAt?.toISOString() ?? null,
});

export type HostScalars = ReturnType<typeof toHostScalars>;

export const hostOffline = ({ name }: Host): Failure =>
  new Failure('HOST_OFFLINE', `the agent of host ${name} is not connected`, 'start the agent');

/**
 * Returns why the host's engine cannot be queried now, or null.
 * @param connected whether its agent is connected.
 */
export const getUnreachableFailure = (host: Host, connected: boolean): Failure | null => {
  if (host.revokedAt) return new Failure('HOST_REVOKED', `host ${host.name} was revoked`, 'enrol it again');
  if (!connected) return hostOffline(host);
  if (!host.report?.swarm)
    return new Failure(
      'ENGINE_UNREACHABLE',
      `the engine of host ${host.name} does not answer`,
      host.report?.engineFailure ?? 'start Docker on that host',
    );
  return null;
};
