// Writes the sentences for outages and gaps.
import { plural } from '../../../shared/wording.ts';
import { healthCauses } from '../clusters/health/node-health.ts';
import {
  type GapCause,
  getDurationMs,
  getElapsedMs,
  isRecovered,
  type ObservationGap,
  type Outage,
  type OutageCause,
  type OutageEndReason,
} from './period.ts';

type Tenses = readonly [present: string, past: string];

const outageReasons: Readonly<Record<OutageCause, Tenses>> = {
  ENGINE_DOWN: [healthCauses.ENGINE_DOWN, 'its engine did not respond'],
  HOST_UNREACHABLE: [healthCauses.HOST_UNREACHABLE, 'neither its agent nor its engine responded'],
  NO_HEARTBEAT: [healthCauses.NO_HEARTBEAT, 'its engine ran, but the managers did not hear from it'],
  SWARM_LOCKED: [healthCauses.SWARM_LOCKED, 'its engine waited for the unlock key'],
  SWARM_ERROR: [healthCauses.SWARM_ERROR, 'its engine could not start its node'],
  UNKNOWN: [healthCauses.MISSING, 'the managers did not hear from it'],
};

const endClauses: Readonly<Record<OutageEndReason, string>> = {
  RECOVERED: '',
  LEFT: ', until it left the swarm',
  REMOVED: ', until it was removed',
  CLUSTER_GONE: ', until its cluster was dissolved or forgotten',
};

const gapReasons: Readonly<Record<GapCause, Tenses>> = {
  SERVER_DOWN: ['the server was down, and no manager has responded yet', 'the server was down'],
  NO_MANAGER: ['no manager responds through an agent', 'no manager responded through an agent'],
  NO_QUORUM: ['its managers have no quorum', 'its managers had no quorum'],
};

/** Returns text such as `40 s`, `1 min 4 s`, `3 h` or `2 days 5 h`. A period is never said to last 0 s. */
const formatLength = (ms: number): string => {
  const seconds = Math.max(1, Math.round(ms / 1_000));
  const [minutes, hours] = [Math.floor(seconds / 60), Math.floor(seconds / 3_600)];
  const withRest = (text: string, rest: number, unit: string): string =>
    rest > 0 ? `${text} ${rest} ${unit}` : text;
  if (minutes === 0) return `${seconds} s`;
  if (hours === 0) return withRest(`${minutes} min`, seconds % 60, 's');
  if (hours < 24) return withRest(`${hours} h`, minutes % 60, 'min');
  return withRest(plural(Math.floor(hours / 24), 'day'), hours % 24, 'h');
};

const describeInexactTimes = ({ isStartExact, isEndExact }: Outage): string =>
  (isStartExact ? '' : ' It may have begun earlier.') +
  (isEndExact ? '' : ' The end is not exact, because Skep could not see the cluster then.');

/** @param hostName problems and the audit log use this name, which can differ from the hostname. */
export const summarizeOutage = (outage: Outage, now: Date, hostName = outage.machineName): string => {
  const { cause, endReason } = outage;
  const machineName =
    hostName === outage.machineName ? hostName : `${hostName} (hostname ${outage.machineName})`;
  const note = describeInexactTimes(outage);
  const length = `${note ? 'about ' : ''}${formatLength(getDurationMs(outage, now))}`;
  const [present, past] = outageReasons[cause];
  return endReason === null
    ? `${machineName} has been down for ${length}: ${present}.${note}`
    : `${machineName} was down for ${length}${endClauses[endReason]}: ${past}.${note}`;
};

const describeRecovery = (gap: ObservationGap): string => {
  const { startedAt, recoveredSince } = gap;
  if (!recoveredSince) return '';
  const exception = isRecovered(gap)
    ? ''
    : `, except for the first ${formatLength(getElapsedMs(startedAt, recoveredSince))}`;
  return ` It read Docker’s events of that time afterwards${exception}.`;
};

export const summarizeGap = (gap: ObservationGap, now: Date): string => {
  const length = formatLength(getDurationMs(gap, now));
  const [present, past] = gapReasons[gap.cause];
  return gap.endedAt === null
    ? `Skep has not seen ${gap.clusterName} for ${length}: ${present}.`
    : `Skep could not see ${gap.clusterName} for ${length}: ${past}.${describeRecovery(gap)}`;
};
