// Warns about kernel features that a cluster's hosts lack for a service. The warning comes before the service
// is created, because it would fail silently.

import type { Hosts } from '../../../hosts/registry.ts';
import type { Warning } from '../../../operations/operation.ts';
import { findKernelSupportGaps } from '../../clusters/object-rules/kernel-support.ts';
import type { Clusters } from '../../clusters/registry.ts';

/**
 * The networking of a service after the change. `endpointMode` and `mode` are the engine's values, in upper
 * or lower case.
 */
export type ServiceNetworking = {
  networks: readonly unknown[];
  endpointMode: string | null;
  ports: readonly { mode: string }[];
};

/**
 * Virtual IPs and ingress ports are handled by IPVS on the caller's node.
 * https://docs.docker.com/engine/swarm/networking/
 */
export const findIpvsWarnings = (
  deps: { clusters: Clusters; hosts: Hosts },
  clusterId: string,
  { networks, endpointMode, ports }: ServiceNetworking,
): Warning[] => {
  const usesVirtualIp = networks.length > 0 && endpointMode?.toUpperCase() !== 'DNSRR';
  const usesIngress = ports.some(({ mode }) => mode.toUpperCase() === 'INGRESS');
  if (!usesVirtualIp && !usesIngress) return [];
  const { missing } = findKernelSupportGaps(deps, clusterId, 'virtualIps');
  if (missing.length === 0) return [];
  const consequences = [
    ...(usesVirtualIp ? ['tasks there cannot reach its virtual IP; use DNSRR, or the name tasks.NAME'] : []),
    ...(usesIngress ? ['its ingress ports do not work there; use host-mode ports'] : []),
  ];
  return [
    {
      code: 'KERNEL_LACKS_IPVS',
      message: `the kernels of ${missing.join(', ')} lack IPVS; ${consequences.join('; ')}`,
      target: null,
    },
  ];
};
