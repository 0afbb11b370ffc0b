// The kernel features that swarm networks need, as reported by the hosts' agents.

import { kernelModules } from '../../shared/kernel-modules.ts';
import type { Host } from './host.ts';

/**
 * `virtualIps` is IPVS, which balances connections to a service's virtual IP and published ports across its
 * tasks. `encryption` is ESP, which carries the packets of encrypted networks between hosts. `overlay` is
 * VXLAN, which carries those of all other overlay networks.
 * https://github.com/moby/moby/blob/master/contrib/check-config.sh
 */
export const kernelFeatures = ['virtualIps', 'encryption', 'overlay'] as const;
export type KernelFeature = (typeof kernelFeatures)[number];

/**
 * UNKNOWN means that the agent is too old, cannot detect the feature from where it runs, or runs on a
 * different kernel than its engine.
 */
export const kernelFeatureStates = ['AVAILABLE', 'MISSING', 'UNKNOWN'] as const;
export type KernelFeatureState = (typeof kernelFeatureStates)[number];

const reportFields = { virtualIps: 'ipvs', encryption: 'esp', overlay: 'vxlan' } as const;

/** @param host null if the node has no agent. */
export const getKernelFeatureState = (host: Host | null, feature: KernelFeature): KernelFeatureState => {
  const isAvailable = host?.report?.kernel?.[reportFields[feature]] ?? null;
  return isAvailable === null ? 'UNKNOWN' : isAvailable ? 'AVAILABLE' : 'MISSING';
};

export const getKernelModule = (feature: KernelFeature): string => kernelModules[reportFields[feature]];

/** Describes what does not work on a host that lacks the feature. */
export const missingFeatureMessages: Record<KernelFeature, string> = {
  virtualIps:
    'no IPVS: connections to virtual IPs of services and to ports published through the ingress network fail from here; use DNS round robin, tasks.NAME and host-mode ports',
  encryption:
    'no ESP: packets of encrypted networks to and from other hosts are silently dropped, although names resolve',
  overlay: 'no VXLAN: tasks on overlay networks cannot start here',
};
