// Detects joining install commands that are broken or expire soon. Machines run them unattended, so no user would see the
// error.
import { formatTime } from '../../../../shared/format-time.ts';
import type { LineTrust } from '../../../hosts/agents/line-trust.ts';
import type { JoinLine, JoinLines } from '../../../hosts/join-lines.ts';
import { viewStep } from '../../../platform/next-step.ts';
import { skep } from '../../../platform/steps/skep.ts';
import type { Clusters } from '../../../swarm/clusters/registry.ts';
import type { DetectedProblem } from './problem.ts';

export type JoinLineSources = {
  joinLines: JoinLines;
  clusters: Clusters;
  getLineTrust: () => LineTrust;
};

const dayMs = 86_400_000;
const noticeMs = 14 * dayMs;
/** The warning outlasts the line, because its end would tell the channels that all is well. */
const afterExpiryMs = 7 * dayMs;
/** A line for one day's work is meant to expire. */
const minLifetimeMs = dayMs;

const toFinding = (
  { id, hostName }: JoinLine,
  kind: DetectedProblem['kind'],
  state: string,
  cause: string,
): DetectedProblem => ({
  kind,
  severity: 'WARNING',
  clusterId: null,
  subject: { kind: 'SERVER', id: `line-${id}`, name: hostName ?? id },
  what: `the install command ${hostName ?? id} ${state}`,
  since: null,
  cause,
  next: viewStep(
    'Create a new install command, put it wherever this one is used, then revoke this one',
    skep.revokeEnrolment(id),
  ),
  graceMs: 0,
});

const findBreakage = ({ clusters, getLineTrust }: JoinLineSources, line: JoinLine): string | null => {
  if (!clusters.find(line.clusterId)) return 'its cluster was forgotten';
  const { pin, issuer } = getLineTrust();
  if (line.trust.pin === null || line.trust.pin === pin) return null;
  if (line.trust.issuer === 'SELF' || issuer === 'SELF')
    return 'the server’s certificate has a new key, and the install command has the fingerprint of the old one';
  return issuer === 'PUBLIC_CA' || line.isCaTrusted
    ? null
    : 'the server’s certificate has a new key and is from a private CA, so the install command works only on machines that trust this CA. If yours do, this ends when the next one joins';
};

const detectLineProblem = (sources: JoinLineSources, line: JoinLine, now: Date): DetectedProblem[] => {
  const { createdAt, expiresAt, revokedAt } = line;
  const remainingMs = expiresAt.getTime() - now.getTime();
  if (revokedAt || line.isUsedUp || remainingMs <= -afterExpiryMs) return [];
  const broken = (cause: string) => [toFinding(line, 'INSTALL_LINE_BROKEN', 'no longer works', cause)];
  if (line.isEndedByKeyRotation)
    return broken('it contains the fingerprint of the server’s key, which was rotated');
  const breakage = remainingMs > 0 && findBreakage(sources, line);
  if (breakage) return broken(breakage);
  const lifetimeMs = expiresAt.getTime() - createdAt.getTime();
  if (lifetimeMs <= minLifetimeMs || remainingMs > Math.min(noticeMs, lifetimeMs / 4)) return [];
  const state = `${remainingMs > 0 ? 'expires' : 'expired'} on ${formatTime(expiresAt)}`;
  return [
    toFinding(
      line,
      'INSTALL_LINE_EXPIRES',
      state,
      'new machines cannot join with an expired install command',
    ),
  ];
};

export const detectJoinLineProblems = (sources: JoinLineSources, now: Date): DetectedProblem[] =>
  sources.joinLines.list().flatMap((line) => detectLineProblem(sources, line, now));
