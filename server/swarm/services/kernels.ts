// What the kernels of a cluster's hosts cannot do for a service: said before it is made, since it would fail in silence.

import type { Hosts } from '../../hosts/registry.ts';
import type { Warning } from '../../operations/operation.ts';
import { findKernelSupportGaps } from '../clusters/object-rules/kernel-support.ts';
import type { Clusters } from '../clusters/registry.ts';

/** As it will be. `endpointMode`, `mode`: the engine's words, in any case. */
export type Reached = {
  networks: readonly unknown[];
  endpointMode: string | null;
  ports: readonly { mode: string }[];
};

/**
 * A virtual IP, and ports through the ingress network, are answered by IPVS of the node that the caller is on.
 * https://docs.docker.com/engine/swarm/networking/
 */
export const unanswered = (
  parts: { clusters: Clusters; hosts: Hosts },
  clusterId: string,
  { networks, endpointMode, ports }: Reached,
): Warning[] => {
  const byVirtualIp = networks.length > 0 && endpointMode?.toUpperCase() !== 'DNSRR';
  const byIngress = ports.some(({ mode }) => mode.toUpperCase() === 'INGRESS');
  if (!byVirtualIp && !byIngress) return [];
  const { missing } = findKernelSupportGaps(parts, clusterId, 'virtualIps');
  if (missing.length === 0) return [];
  const what = [
    ...(byVirtualIp ? ['tasks there cannot reach its virtual IP; use DNSRR, or the name tasks.NAME'] : []),
    ...(byIngress ? ['its ingress ports do not work there; use host-mode ports'] : []),
  ];
  return [
    {
      code: 'KERNEL_LACKS_IPVS',
      message: `the kernels of ${missing.join(', ')} lack IPVS; ${what.join('; ')}`,
      target: null,
    },
  ];
};
