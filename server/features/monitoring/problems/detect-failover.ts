// Detects hosts whose agents would not find the other server after a takeover.
import { getHostClusterId, type Host, isRetiredAndOffline } from '../../../hosts/host.ts';
import { viewStep } from '../../../platform/next-step.ts';
import { skep } from '../../../platform/steps/skep.ts';
import type { DetectedProblem } from './problem.ts';

/** @param agentUrls the addresses of all servers (SKEP_AGENT_URL). */
export const detectFailoverProblems = (host: Host, agentUrls: readonly string[]): DetectedProblem[] => {
  const { id, name, status, report } = host;
  // Agents of earlier versions do not report their addresses.
  const configuredUrls = report?.servers;
  // A disconnected host stays listed, because this can be the cause.
  if (agentUrls.length < 2 || status === 'REVOKED' || configuredUrls === undefined) return [];
  if (isRetiredAndOffline(host)) return [];
  const missing = agentUrls.filter((url) => !configuredUrls.includes(url));
  if (missing.length === 0) return [];
  return [
    {
      kind: 'NO_FAILOVER',
      severity: 'WARNING',
      clusterId: getHostClusterId(host),
      subject: { kind: 'HOST', id, name },
      what: `the agent of ${name} does not know all servers`,
      since: null,
      cause: `its SKEP_AGENT_SERVER lacks ${missing.join(' and ')}, so it may stay disconnected after a takeover`,
      next: viewStep(
        `Add that in /etc/skep/agent.env on ${name} and restart the agent, or paste a new install command there`,
        skep.addHosts(),
      ),
      graceMs: 0,
    },
  ];
};
