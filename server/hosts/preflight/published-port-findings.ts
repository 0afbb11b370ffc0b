// Reports the published ports at which a member of a swarm accepts no connection.
import { sh } from '../../../shared/shell-quote.ts';
import { createConcurrencyLimit } from '../../platform/concurrency-limit.ts';
import type { Host } from '../host.ts';
import { getActiveClusterId } from './member-links.ts';
import {
  canSendProbes,
  formatPublishedPorts,
  type PortProbeDeps,
  type PublishedPort,
  probePublishedPorts,
} from './published-ports.ts';
import { aboutHost, type ReadinessFinding, warningFinding } from './readiness.ts';

export type PublishedPortDeps = PortProbeDeps & {
  listServedPorts: (clusterId: string, nodeId: string) => PublishedPort[];
};

const maxConcurrentHosts = 16;
const meshRemedy =
  'the routing mesh may be broken. Check the firewall and the data path port, and that this prints 1 on the host: nsenter --net=/run/docker/netns/ingress_sbox sysctl -n net.ipv4.ip_forward';

const checkHost = async (deps: PublishedPortDeps, host: Host): Promise<ReadinessFinding[]> => {
  const clusterId = getActiveClusterId(host);
  const { nodeId, nodeAddress: address } = host.report?.swarm ?? {};
  // Without a test from the host itself, an intended firewall rule would look like a fault.
  if (!clusterId || !nodeId || !address || !canSendProbes(deps, host)) return [];
  const ports = deps.listServedPorts(clusterId, nodeId);
  const probed = await probePublishedPorts(deps, { clusterId, nodeId, address }, ports);
  return (['CLOSED', 'FILTERED'] as const).flatMap((result) => {
    const failed = probed.filter((port) => port.result === result);
    if (!failed[0]) return [];
    const symptom = result === 'CLOSED' ? 'refuses connections' : 'does not answer';
    return warningFinding(
      host.id,
      'PUBLISHED_PORT_UNREACHABLE',
      aboutHost(
        host.name,
        (subject) => `${subject} ${symptom} at the published ${formatPublishedPorts(failed)}`,
      ),
      result === 'FILTERED' && failed.some(({ isIngress }) => isIngress)
        ? meshRemedy
        : sh`check the firewall, and that the service listens at its target port: skep service logs ${failed[0].serviceName}`,
    );
  });
};

/** The findings only warn, because a service may publish a port that it does not use. */
export const checkPublishedPorts = async (
  deps: PublishedPortDeps,
  hosts: readonly Host[],
): Promise<ReadinessFinding[]> => {
  const limit = createConcurrencyLimit(maxConcurrentHosts);
  return (await Promise.all(hosts.map((host) => limit(() => checkHost(deps, host))))).flat();
};
