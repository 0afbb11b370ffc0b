// What is known of a host.
import type { HostReport } from '../../protocol/report.ts';
import { Failure } from '../platform/failure.ts';

/** Of a report as JSON. One of a host with a hundred addresses has 10,000. */
const maxReportCharacters = 262_144;

/** @throws Failure BAD_USER_INPUT of one that is larger than what is kept of a host. */
export const checkSize = (report: HostReport): void => {
  if (JSON.stringify(report).length > maxReportCharacters)
    throw new Failure('BAD_USER_INPUT', `the report is larger than ${maxReportCharacters} characters`);
};

/** ENROLLED: its agent never attached. QUARANTINED: somebody else may have its key; its agent is not listened to. */
export const hostStatuses = ['ENROLLED', 'CONNECTED', 'DISCONNECTED', 'QUARANTINED', 'REVOKED'] as const;
export type HostStatus = (typeof hostStatuses)[number];

export const quarantineReasons = ['ENGINE_CHANGED', 'KEY_USED_TWICE'] as const;

/** Why an agent is not listened to: its key may be in other hands. */
export type Quarantine = {
  reason: (typeof quarantineReasons)[number];
  message: string;
  /** The engine that was presented, where one was. */
  engineId: string | null;
  at: Date;
};

export type Host = {
  id: string;
  /** Unique; an operator's name for it, at first its hostname. */
  name: string;
  publicKey: string;
  engineId: string | null;
  status: HostStatus;
  /** What its agent reported last; null before the first report. */
  report: HostReport | null;
  enrolledAt: Date;
  lastSeenAt: Date | null;
  revokedAt: Date | null;
  quarantine: Quarantine | null;
  /** The node that it is or was last, and of which cluster; null: it never was one. */
  membership: { nodeId: string; clusterId: string } | null;
};

/** The cluster that it is a member of, as far as is known. */
export const clusterOf = ({ membership, report }: Host): string | null =>
  report?.swarm?.localState === 'INACTIVE'
    ? null
    : (membership?.clusterId ?? report?.swarm?.clusterId ?? null);

/** What events and filters know of a host. */
export const hostScalars = (host: Host) => ({
  id: host.id,
  name: host.name,
  hostname: host.report?.hostname ?? null,
  status: host.status,
  agentVersion: host.report?.agentVersion ?? null,
  engineVersion: host.report?.engine?.version ?? null,
  localState: host.report?.swarm?.localState ?? null,
  nodeId: host.report?.swarm?.nodeId ?? null,
  clusterId: clusterOf(host),
  engineFailure: host.report?.engineFailure ?? null,
});

export type HostScalars = ReturnType<typeof hostScalars>;

export const offline = ({ name }: Host): Failure =>
  new Failure('HOST_OFFLINE', `the agent of host ${name} is not connected`, 'start the agent');

/** Why nothing can be asked of its engine now, or null. @param connected whether its agent is. */
export const whySilent = (host: Host, connected: boolean): Failure | null => {
  if (host.revokedAt) return new Failure('HOST_REVOKED', `host ${host.name} was revoked`, 'enrol it again');
  if (!connected) return offline(host);
  if (!host.report?.swarm)
    return new Failure(
      'ENGINE_UNREACHABLE',
      `the engine of host ${host.name} does not answer`,
      host.report?.engineFailure ?? 'start Docker on that host',
    );
  return null;
};
