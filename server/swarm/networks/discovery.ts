// The DNS names under which containers on a network can find a service. See libnetwork service_common.go,
// addEndpointNameResolution, and https://docs.docker.com/engine/swarm/networking/#configure-service-discovery
import type { AttachedService, Network } from '../../../protocol/results/networks.ts';

export const discoveryKinds = ['VIRTUAL_IP', 'DNS_ROUND_ROBIN', 'TASKS'] as const;
export type DiscoveryName = { name: string; kind: (typeof discoveryKinds)[number] };

/** The ingress network has no names, because it only carries published ports. */
export const listDiscoveryNames = (
  { name, mode, networks }: AttachedService,
  network: Network,
): DiscoveryName[] => {
  const attachment = networks.find(({ id }) => id === network.id);
  if (!attachment || network.ingress) return [];
  const names = [...new Set([name, ...attachment.aliases])];
  return [
    ...names.map((dnsName) => ({
      name: dnsName,
      kind: mode === 'dnsrr' ? ('DNS_ROUND_ROBIN' as const) : ('VIRTUAL_IP' as const),
    })),
    ...names.map((dnsName) => ({ name: `tasks.${dnsName}`, kind: 'TASKS' as const })),
  ];
};
