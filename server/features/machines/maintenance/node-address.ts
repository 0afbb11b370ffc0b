// Finds the address at which other machines reach a node.
import type { MaintenanceDeps } from './deps.ts';

export const findNodeAddress = (
  { hosts, clusters }: Pick<MaintenanceDeps, 'hosts' | 'clusters'>,
  clusterId: string,
  nodeId: string,
): string | null => {
  const address =
    hosts.findByMember(nodeId)?.report?.swarm?.nodeAddress ||
    clusters.find(clusterId)?.nodes.get(nodeId)?.status.address;
  // Docker may list a leader at 0.0.0.0, where a sender would reach itself.
  return address && address !== '0.0.0.0' ? address : null;
};
