// Decides when an outage starts and ends, from what the managers list and what the node's agent says.
import type { Host } from '../../hosts/host.ts';
import type { Cluster, ObservedNode } from '../clusters/cluster.ts';
import { isListedMissing, isListedUnreachable } from '../clusters/health/diagnose-node.ts';
import { engineGraceMs, getDetectionMs, reachabilityGraceMs } from '../clusters/health/health-delays.ts';
import type { Diagnosis } from '../clusters/health/node-health.ts';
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
  diagnosis: Diagnosis;
  listing: Listing;
  host: Host | null;
  absence: Absence | null;
  hasRestarted: boolean;
  /** Whether its agent says that the engine is a working member. */
  isHostUp: boolean;
  lastGaps: GapSeries | null;
  /** The node was already Down when the server started. */
  wasDownAtStart: boolean;
  now: Date;
};

export const isListedUp = (node: ObservedNode): boolean =>
  node.status.state === 'READY' && !isListedUnreachable(node);

export const updateListing = (
  before: Listing,
  { readError }: Cluster,
  node: ObservedNode,
  now: Date,
): Listing => {
  if (readError) return { ...before, upSince: null };
  if (isListedUp(node)) return { ...before, upSince: before.upSince ?? now, missingSince: null };
  const missingSince = isListedMissing(node) ? (before.missingSince ?? now) : null;
  return { upSince: null, missingSince, lastNotUpAt: now };
};

/** Whether the managers have listed the node as Ready for so long that they would have noticed its absence. */
export const isAbsenceDisproved = ({ cluster, listing: { upSince }, absence }: Evidence): boolean =>
  upSince !== null &&
  cluster.observedAt !== null &&
  getElapsedMs(getLatest(upSince, absence?.start.at), cluster.observedAt) > getDetectionMs(cluster);

/** The absence of an agent proves an outage once the node is down by its diagnosis, or has restarted since. */
const isAbsenceConfirmed = ({ cluster, diagnosis, host, absence, hasRestarted, now }: Evidence): boolean => {
  if (!absence || !host) return false;
  if (hasRestarted) return true;
  if (absence.end || diagnosis.state !== 'DOWN') return false;
  // A new leader lists managers as unreachable for a moment, so `findListedStart` waits before it believes that.
  if (host.status !== 'CONNECTED') return cluster.readError !== null;
  return diagnosis.cause !== 'LEFT_SWARM' && getElapsedMs(absence.start.at, now) >= engineGraceMs;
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
