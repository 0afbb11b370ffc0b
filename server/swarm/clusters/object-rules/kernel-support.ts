// Finds the hosts of a cluster that lack a kernel feature required by a network or service.
import { getKernelFeatureState, type KernelFeature } from '../../../hosts/kernel.ts';
import type { Hosts } from '../../../hosts/registry.ts';
import type { Clusters } from '../registry.ts';

/** Hostnames of nodes. `unknown` includes the nodes without an agent. */
export type KernelSupportGaps = { missing: readonly string[]; unknown: readonly string[] };

/** Checks all known nodes of the cluster, including those that are Down, because they may come back. */
export const findKernelSupportGaps = (
  { clusters, hosts }: { clusters: Clusters; hosts: Hosts },
  clusterId: string,
  feature: KernelFeature,
): KernelSupportGaps => {
  const nodes = [...(clusters.find(clusterId)?.nodes.values() ?? [])].map(({ id, hostname }) => ({
    hostname,
    state: getKernelFeatureState(hosts.findByMember(id), feature),
  }));
  const hostnamesInState = (featureState: string): string[] =>
    nodes
      .filter(({ state }) => state === featureState)
      .map(({ hostname }) => hostname)
      .sort();
  return { missing: hostnamesInState('MISSING'), unknown: hostnamesInState('UNKNOWN') };
};
