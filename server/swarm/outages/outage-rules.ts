// Decides when an outage starts and ends, from what the managers list and what the node's agent says.
import { isEngineUnreachable } from '../../hosts/engine-error.ts';
import type { Host } from '../../hosts/host.ts';
import type { Cluster, ObservedNode } from '../clusters/cluster.ts';
import { parseSwarmSettings } from '../clusters/settings.ts';
import { getEarliest, getElapsedMs, getLatest, type Moment, type Outage } from './period.ts';
import type { Absence } from './track-absences.ts';
import type { GapSeries } from './track-gaps.ts';

/** How the managers have listed a node. Only reads that succeeded count. */
export type Listing = {
  /** Since when it has been Ready and reachable, or null if it is not. */
  upSince: Date | null;
  /** Since when it has been Down, or an unreachable manager that is not Ready. */
  missingSince: Date | null;
  /** When it was last anything but Ready and reachable. */
  lastNotUpAt: Date | null;
};

export type Evidence = {
  cluster: Cluster;
  node: ObservedNode;
  listing: Listing;
  host: Host | null;
  absence: Absence | null;
  hasRestarted: boolean;
  /** Whether its agent says that the engine is a working member. */
  isHostUp: boolean;
  lastGaps: GapSeries | null;
  /** Whether a gap without a quorum is ongoing. */
  isQuorumMissing: boolean;
  /** The node was already Down when the server started. */
  wasDownAtStart: boolean;
  now: Date;
};

/** An agent reports its engine as unreachable for one poll whenever its event stream breaks. */
const engineGraceMs = 3_000;
/** A new leader lists the other managers as unreachable until they have responded to it. */
const reachabilityGraceMs = 5_000;

const isUnreachable = ({ managerStatus }: ObservedNode): boolean =>
  managerStatus?.reachability === 'UNREACHABLE';

export const isListedUp = (node: ObservedNode): boolean =>
  node.status.state === 'READY' && !isUnreachable(node);

/** The managers mark a node Down after three missed heartbeats, or six under a new leader. */
export const getDetectionMs = ({ swarm }: Cluster): number =>
  6_000 * (parseSwarmSettings(swarm?.spec ?? {}).heartbeatPeriodSeconds || 5) + 5_000;

export const updateListing = (
  before: Listing,
  { readError }: Cluster,
  node: ObservedNode,
  now: Date,
): Listing => {
  if (readError) return { ...before, upSince: null };
  if (isListedUp(node)) return { ...before, upSince: before.upSince ?? now, missingSince: null };
  const { state } = node.status;
  const isMissing = state === 'DOWN' || (state !== 'READY' && isUnreachable(node));
  return { upSince: null, missingSince: isMissing ? (before.missingSince ?? now) : null, lastNotUpAt: now };
};

/** Whether the managers have listed the node as Ready for so long that they would have noticed its absence. */
export const isAbsenceDisproved = ({ cluster, listing: { upSince }, absence }: Evidence): boolean =>
  upSince !== null &&
  cluster.observedAt !== null &&
  getElapsedMs(getLatest(upSince, absence?.start.at), cluster.observedAt) > getDetectionMs(cluster);

const isAbsenceConfirmed = (evidence: Evidence): boolean => {
  const { cluster, node, host, absence, hasRestarted, isQuorumMissing, now } = evidence;
  if (!absence || !host) return false;
  if (hasRestarted) return true;
  if (absence.end) return false;
  const { readError } = cluster;
  // A manager whose agent vanished together with the quorum is down. While an election may still be running, there
  // must also be a sign that more than its agent has stopped.
  if (host.status !== 'CONNECTED')
    return (
      node.managerStatus !== null &&
      (readError?.quorumLost === true || (isQuorumMissing && (absence.hasTimedOut || isUnreachable(node))))
    );
  if (getElapsedMs(absence.start.at, now) < engineGraceMs) return false;
  const localState = host.report?.swarm?.localState;
  if (localState === 'LOCKED' || localState === 'ERROR') return true;
  // An engine that is merely slow may be waiting for an election.
  return isEngineUnreachable(host) && (readError !== null || !isListedUp(node));
};

/** Docker dates the change to Down itself, which helps if Skep did not observe it. */
const findListedStart = (evidence: Evidence): { at: Date; isObserved: boolean } | null => {
  const { cluster, node, listing, lastGaps, wasDownAtStart, now } = evidence;
  const { missingSince } = listing;
  if (!missingSince || (node.downSince === null && getElapsedMs(missingSince, now) < reachabilityGraceMs))
    return null;
  const downSince = getEarliest(new Date(node.downSince ?? missingSince), missingSince);
  if (wasDownAtStart || downSince < cluster.createdAt) return { at: downSince, isObserved: false };
  if (!lastGaps || getElapsedMs(lastGaps.to, missingSince) > getDetectionMs(cluster))
    return { at: missingSince, isObserved: true };
  return { at: getLatest(getEarliest(downSince, lastGaps.to), lastGaps.from), isObserved: false };
};

/** Returns null unless the node is known to be down. Only an agent can tell the exact time: the managers are late. */
export const findOutageStart = (evidence: Evidence): Moment | null => {
  const { absence } = evidence;
  const isConfirmed = isAbsenceConfirmed(evidence);
  const listed = findListedStart(evidence);
  const estimate = listed && { at: listed.at, isExact: false };
  if (!absence || (!isConfirmed && (!listed || absence.end))) return estimate;
  // The agent of a machine without power or network can be missed later than its node.
  const isListedBetter =
    listed && listed.at < absence.start.at && (listed.isObserved || !absence.start.isExact);
  return isListedBetter ? estimate : absence.start;
};

/** Returns null unless the node is known to be back. */
export const findOutageEnd = (evidence: Evidence, { startedAt }: Outage): Moment | null => {
  const { cluster, node, listing, absence, isHostUp, lastGaps, wasDownAtStart, now } = evidence;
  const { upSince, lastNotUpAt } = listing;
  if (!upSince) return null;
  const wasMissed = wasDownAtStart || (lastNotUpAt !== null && lastNotUpAt >= startedAt);
  // If the managers never missed the node, their Ready may be from before the outage.
  const isReadSince = getLatest(startedAt, absence?.end?.at) <= (cluster.observedAt ?? startedAt);
  if (!wasMissed && !(isHostUp && isReadSince) && !isAbsenceDisproved(evidence)) return null;
  const isInGap = lastGaps !== null && lastGaps.to > getLatest(startedAt, lastNotUpAt);
  if (wasMissed && !isInGap) return { at: upSince, isExact: true };
  if (absence?.end?.isExact) return absence.end;
  if (!isInGap) return { at: absence?.end?.at ?? now, isExact: true };
  const updatedAt = new Date(node.updatedAt);
  return { at: updatedAt > startedAt ? getEarliest(updatedAt, upSince) : upSince, isExact: false };
};
