// Reads from an agent's last report what keeps its engine from running a node.
import { listCandidateAddresses, stripPort } from '../../../hosts/addresses.ts';
import { type Host, hasLeftNode } from '../../../hosts/host.ts';
import { isManagerPortError } from '../../../hosts/manager-port-error.ts';
import type { NodeObservation } from '../observe/observation.ts';

const swarmErrors = ['WRONG_CLOCK', 'CERTIFICATE_EXPIRED', 'MANAGER_PORT_BLOCKED', 'SWARM_ERROR'] as const;
type SwarmError = (typeof swarmErrors)[number];
export type EngineFault = 'ENGINE_DOWN' | 'SWARM_LOCKED' | SwarmError;
export type HostFault = 'NO_AGENT' | 'AGENT_SILENT' | 'LEFT_SWARM' | EngineFault;

export const isSwarmError = (cause: string | null): cause is SwarmError =>
  swarmErrors.some((error) => error === cause);

/**
 * Go appends "has expired or is not yet valid" in both cases, so only the words before it tell them apart (swarmkit,
 * ca/certificates.go, ValidateCertChain). A certificate that is still valid by the server's clock has not expired.
 */
const classifySwarmError = (error: string, reportedAt: Date | null): SwarmError => {
  if (/not valid before|current time \S+ is before/.test(error)) return 'WRONG_CLOCK';
  // An expired certificate in the error of a request is that of the other node.
  if (error.includes('rpc error')) return isManagerPortError(error) ? 'MANAGER_PORT_BLOCKED' : 'SWARM_ERROR';
  if (!/certificate.*expired/i.test(error)) return 'SWARM_ERROR';
  const [, expiry = ''] =
    /not valid after (.+? UTC)|current time \S+ is after (\S+Z)/.exec(error)?.filter(Boolean) ?? [];
  return reportedAt && new Date(expiry) > reportedAt ? 'WRONG_CLOCK' : 'CERTIFICATE_EXPIRED';
};

/** Returns null if the last report shows no fault, or if there is none. */
export const findEngineFault = ({ report, lastSeenAt }: Host): EngineFault | null => {
  if (!report) return null;
  if (!report.swarm) return 'ENGINE_DOWN';
  const { localState, error } = report.swarm;
  if (localState === 'LOCKED') return 'SWARM_LOCKED';
  return localState === 'ERROR' ? classifySwarmError(error ?? '', lastSeenAt) : null;
};

/**
 * Matches `Swarm.Error` of GET /info, which responds immediately while a read of the cluster hangs for up to
 * 20 seconds.
 */
const noLeaderPattern = /does not have a leader/;

export const reportsNoLeader = ({ report }: Host): boolean =>
  noLeaderPattern.test(report?.swarm?.error ?? '');

/** Returns null if the host's agent reports that its engine runs this node. */
export const findHostFault = (nodeId: string, host: Host | null): HostFault | null => {
  if (!host) return 'NO_AGENT';
  if (host.status !== 'CONNECTED' || !host.report) return 'AGENT_SILENT';
  const { swarm } = host.report;
  return findEngineFault(host) ?? (swarm && hasLeftNode(swarm, nodeId) ? 'LEFT_SWARM' : null);
};

/**
 * If the host no longer has the address at which the other managers expect it, returns that address and its
 * current ones.
 */
export const findAddressChange = ({
  node,
  host,
}: {
  node: NodeObservation;
  host: Host | null;
}): { old: string; now: string } | null => {
  const old = stripPort(node.managerStatus?.address ?? '');
  const report = host?.status === 'CONNECTED' ? host.report : null;
  if (old === '' || !report || report.addresses.some(({ address }) => address === old)) return null;
  const now = listCandidateAddresses(report).map(({ address }) => address);
  return now.length === 0 ? null : { old, now: now.join(', ') };
};
