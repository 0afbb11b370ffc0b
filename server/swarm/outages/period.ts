// The models of an outage of a node and of a gap in what Skep could see of a cluster.
import type { ObservationGap as GapRow, Outage as OutageRow } from '../../../prisma/generated/client.ts';
import type { HealthCause } from '../clusters/health/node-health.ts';

export const outageCauses = {
  ENGINE_DOWN: 'Its agent was connected, but its engine was stopped or did not respond.',
  HOST_UNREACHABLE:
    'Its agent was not connected either. The machine may have been off or without a network, or Docker may have stopped together with an agent in a container.',
  NO_HEARTBEAT: 'Its engine ran, but the managers did not hear from it.',
  SWARM_LOCKED: 'Its engine waited for the unlock key.',
  SWARM_ERROR:
    'Its engine ran, but could not start its node, as with a wrong clock or an expired certificate.',
  UNKNOWN: 'The managers did not hear from it, and no agent reported why.',
} as const;
export type OutageCause = keyof typeof outageCauses;

/** Outages have fewer causes than the health of a node. */
const outageCausesByHealth: Readonly<Partial<Record<HealthCause, OutageCause>>> = {
  ENGINE_DOWN: 'ENGINE_DOWN',
  HOST_UNREACHABLE: 'HOST_UNREACHABLE',
  NO_HEARTBEAT: 'NO_HEARTBEAT',
  ADDRESS_CHANGED: 'NO_HEARTBEAT',
  RESTARTED: 'NO_HEARTBEAT',
  FORMER_MANAGER: 'NO_HEARTBEAT',
  SWARM_LOCKED: 'SWARM_LOCKED',
  SWARM_ERROR: 'SWARM_ERROR',
  MANAGER_PORT_BLOCKED: 'SWARM_ERROR',
  WRONG_CLOCK: 'SWARM_ERROR',
  CERTIFICATE_EXPIRED: 'SWARM_ERROR',
};

export const toOutageCause = (cause: HealthCause): OutageCause => outageCausesByHealth[cause] ?? 'UNKNOWN';

export const outageEndReasons = {
  RECOVERED: 'The node came back.',
  LEFT: 'Its host left the swarm.',
  REMOVED: 'The node was removed.',
  CLUSTER_GONE: 'Its cluster was dissolved or forgotten.',
} as const;
export type OutageEndReason = keyof typeof outageEndReasons;

export const gapCauses = {
  SERVER_DOWN: 'The server was not running, or its agents had not reconnected yet.',
  NO_MANAGER: 'No manager responded through an agent.',
  NO_QUORUM: 'The managers had no quorum.',
} as const;
export type GapCause = keyof typeof gapCauses;

export type Outage = Omit<OutageRow, 'cause' | 'endReason'> & {
  cause: OutageCause;
  endReason: OutageEndReason | null;
};
export type ObservationGap = Omit<GapRow, 'cause'> & { cause: GapCause };

/** A time, which is only an estimate unless `isExact`. */
export type Moment = { at: Date; isExact: boolean };

export const getElapsedMs = (from: Date, to: Date): number => to.getTime() - from.getTime();
export const getLatest = (first: Date, ...others: (Date | null | undefined)[]): Date =>
  others.reduce<Date>((latest, time) => (time && time > latest ? time : latest), first);
export const getEarliest = (a: Date, b: Date): Date => (a < b ? a : b);

export const getDurationMs = ({ startedAt, endedAt }: Outage | ObservationGap, now: Date): number =>
  Math.max(0, getElapsedMs(startedAt, endedAt ?? now));

export const isRecovered = ({ startedAt, recoveredSince }: ObservationGap): boolean =>
  recoveredSince !== null && recoveredSince <= startedAt;
