// Determines which hosts take part in a preflight, and at which addresses.
import { listCandidateAddresses } from '../addresses.ts';
import type { AgentConnections } from '../agents/agent-connections.ts';
import type { HostDeps } from '../deps.ts';
import { getUnreachableFailure, type Host, isClusterMember } from '../host.ts';
import type { DataPathChecker } from './check-data-paths.ts';
import type { HostAddresses, RequestedAddresses } from './check-hosts.ts';
import type { LinkEnd } from './member-links.ts';
import { managerPort } from './pairs.ts';
import { aboutHost, type ReadinessFinding, warningFinding } from './readiness.ts';
import { resolveHostAddresses } from './resolve-addresses.ts';

type HostSelection = {
  cluster: string | null;
  hosts: readonly (RequestedAddresses & { host: string })[];
  role: 'WORKER' | 'MANAGER' | null;
};

/** A host that takes part in the probes. `isNamed` means that the preflight was requested for it. */
export type Participant = {
  host: Host;
  isNamed: boolean;
  managerListenPort: number | null;
  addresses: HostAddresses;
};

/** Finds the host's manager port in its list of all managers. Returns null if it is not a manager. */
export const getManagerPort = ({ report }: Host): number | null => {
  if (!report?.swarm?.controlAvailable) return null;
  const { nodeId, remoteManagers } = report.swarm;
  const ownAddress = remoteManagers.find((manager) => manager.nodeId === nodeId)?.address;
  return Number(/:(\d+)$/.exec(ownAddress ?? '')?.[1] ?? managerPort);
};

/** Returns a member's current addresses if it no longer has the address that the swarm expects. */
export const findNewAddresses = (host: Host, address: string | null): string | null => {
  const { report } = host;
  if (!report || !isMember(host) || report.addresses.some((entry) => entry.address === address)) return null;
  return (
    listCandidateAddresses(report)
      .map((entry) => entry.address)
      .join(', ') || null
  );
};

const isUnreachable = (host: Host, agentConnections: AgentConnections): boolean =>
  getUnreachableFailure(host, agentConnections.get(host.id) !== null) !== null;

export const isMember = ({ report }: Host): boolean => report?.swarm?.localState !== 'INACTIVE';

export const isActiveWorker = ({ report }: Host): boolean =>
  report?.swarm?.localState === 'ACTIVE' && !report.swarm.controlAvailable;

/** Returns the named hosts and the connected hosts of the cluster. */
export const listParticipants = (
  { hosts, agentConnections }: Pick<HostDeps, 'hosts' | 'agentConnections'>,
  plan: HostSelection,
): { participants: Participant[]; unreachableFindings: ReadinessFinding[] } => {
  const named = plan.hosts.flatMap((requested) => {
    const host = hosts.find(requested.host);
    return host ? [{ host, requested }] : [];
  });
  const members =
    plan.cluster === null
      ? []
      : hosts
          .list()
          .filter(
            (host) =>
              isClusterMember(host, plan.cluster) && !named.some((entry) => entry.host.id === host.id),
          );
  const noAddresses = { advertiseAddr: null, dataPathAddr: null };
  const reachable = members.filter((host) => !isUnreachable(host, agentConnections));
  const others = reachable.flatMap((host) => host.report?.swarm?.nodeAddress ?? []);
  const wantsManagers = (plan.role ?? (plan.cluster === null ? 'MANAGER' : 'WORKER')) === 'MANAGER';
  return {
    participants: [
      ...named.map(({ host, requested }) => ({
        host,
        isNamed: true,
        managerListenPort: getManagerPort(host) ?? (wantsManagers ? managerPort : null),
        addresses: resolveHostAddresses(host, requested, others),
      })),
      ...reachable.map((host) => ({
        host,
        isNamed: false,
        managerListenPort: getManagerPort(host),
        addresses: resolveHostAddresses(host, noAddresses, []),
      })),
    ],
    unreachableFindings: members
      .filter((host) => isUnreachable(host, agentConnections))
      .map((host) =>
        warningFinding(
          host.id,
          'NOT_PROBED',
          aboutHost(
            host.name,
            (subject) =>
              `${subject} of the cluster did not answer: ${getUnreachableFailure(host, agentConnections.get(host.id) !== null)?.message}`,
          ),
          'start its agent and engine, then try again',
        ),
      ),
  };
};

/** A member is tested at the data path address that it joined with, unless the caller chose one. */
export const withSwarmDataPath = async (
  { dataPaths }: { dataPaths: DataPathChecker },
  plan: HostSelection,
  participant: Participant,
): Promise<Participant & LinkEnd> => {
  const { host, addresses } = participant;
  const { address: swarmDataPath, isGuessed } = await dataPaths.addresses.read(host);
  const requested = plan.hosts.find((entry) => entry.host === host.id);
  const isChosen = Boolean(requested?.dataPathAddr ?? requested?.advertiseAddr);
  const dataPath = isChosen ? addresses.dataPath : (swarmDataPath ?? addresses.dataPath);
  return {
    ...participant,
    swarmDataPath,
    isDataPathGuessed: isGuessed && !isChosen,
    addresses: { ...addresses, dataPath },
  };
};
