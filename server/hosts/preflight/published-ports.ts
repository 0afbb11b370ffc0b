// Tests whether a node accepts connections at the ports that services publish on it.
import { randomBytes } from 'node:crypto';
import type { ProbeOutcome } from '../../../protocol/results/probes.ts';
import { formatNames } from '../../../shared/format-names.ts';
import { ignoreFailure } from '../../platform/failure.ts';
import { listCandidateAddresses } from '../addresses.ts';
import type { HostDeps } from '../deps.ts';
import { getHostClusterId, type Host } from '../host.ts';
import { interpretOutcome, type ProbeResult } from './probe-ports.ts';

/** A TCP port of the routing mesh, or a host-mode port of a global service. */
export type PublishedPort = { port: number; serviceName: string; isIngress: boolean };
/** `senderId` is the host from which the port connected, or null. */
export type ProbedPort = PublishedPort & { result: ProbeResult; senderId: string | null };
export type ProbedNode = { clusterId: string; nodeId: string; address: string };
export type PortProbeDeps = Pick<HostDeps, 'hosts' | 'agentConnections' | 'commands'>;

/** This leaves time for the kernel to resend a lost packet. */
const connectTimeoutMs = 2_500;
const commandTimeoutMs = 6_000;
const maxNamedPorts = 5;

export const formatPublishedPorts = (ports: readonly PublishedPort[]): string => {
  const names = ports.map(({ port, serviceName }) => `${port} (${serviceName})`);
  return `${ports.length === 1 ? 'port' : 'ports'} ${formatNames(names, maxNamedPorts)}`;
};

export const canSendProbes = ({ agentConnections }: PortProbeDeps, { id, report }: Host): boolean =>
  agentConnections.get(id) !== null && report?.allow.includes('SendProbes') === true;

/** A host behind NAT does not have the address that it advertises. */
const getSourceAddress = ({ report }: Host): string | null => {
  if (!report) return null;
  const advertised = report.addresses.find(({ address }) => address === report.swarm?.nodeAddress);
  return (advertised ?? listCandidateAddresses(report)[0])?.address ?? null;
};

const connectFrom = async (
  { commands }: PortProbeDeps,
  sender: Host,
  address: string,
  ports: readonly PublishedPort[],
): Promise<ProbeOutcome[]> => {
  const source = getSourceAddress(sender);
  if (source === null) return [];
  const probes = ports.map(({ port }) => ({ address, port, protocol: 'tcp' as const, source, greet: false }));
  const nonce = randomBytes(32).toString('base64url');
  const response = await commands
    .read(sender.id, { kind: 'SendProbes', nonce, probes, timeoutMs: connectTimeoutMs }, commandTimeoutMs)
    .catch(ignoreFailure);
  return response?.outcomes ?? [];
};

/**
 * Another member comes first, because its packets take the same way into the node as those of a client. The node
 * itself follows, because a firewall may admit only the load balancer.
 */
const selectSenders = (deps: PortProbeDeps, { clusterId, nodeId }: ProbedNode): Host[] => {
  const members = deps.hosts
    .list()
    .filter((host) => getHostClusterId(host) === clusterId && canSendProbes(deps, host));
  const isTarget = ({ membership }: Host): boolean => membership?.nodeId === nodeId;
  return [...members.filter((host) => !isTarget(host)).slice(0, 1), ...members.filter(isTarget)];
};

/** Opens a connection to each port and sends no data. A port is OPEN if one of the senders connects. */
export const probePublishedPorts = async (
  deps: PortProbeDeps,
  node: ProbedNode,
  ports: readonly PublishedPort[],
  senders: readonly Host[] = selectSenders(deps, node),
): Promise<ProbedPort[]> => {
  const probed = ports.map((port): ProbedPort => ({ ...port, result: 'UNTESTABLE', senderId: null }));
  for (const sender of senders) {
    const pending = probed.filter(({ result }) => result !== 'OPEN');
    if (pending.length === 0) break;
    const outcomes = await connectFrom(deps, sender, node.address, pending);
    for (const [index, port] of pending.entries()) {
      const outcome = outcomes[index];
      const result = outcome ? interpretOutcome('HELD', outcome).result : 'UNTESTABLE';
      if (result !== 'UNTESTABLE') port.result = result;
      if (result === 'OPEN') port.senderId = sender.id;
    }
  }
  return probed;
};
