// Finds the machines that still have the swarm which a rebuild has replaced.
import { getHostNodeId, type Host } from '../../../hosts/host.ts';
import type { Hosts } from '../../../hosts/registry.ts';
import type { Clusters } from '../../../swarm/clusters/registry.ts';
import type { RebuildRecord, RebuildRecords } from './rebuild-records.ts';

type Deps = { rebuilds: Pick<RebuildRecords, 'find'>; clusters: Pick<Clusters, 'find'> };

/**
 * Whether a rebuild has given this swarm up. That lasts if it is forgotten and discovered again, until a user adopts
 * it.
 */
export const isReplacedCluster = ({ rebuilds, clusters }: Deps, clusterId: string | null): boolean => {
  const record = rebuilds.find(clusterId ?? '');
  const into = record && clusters.find(record.into);
  if (!record || !into || into.dissolvedAt) return false;
  const from = clusters.find(record.from);
  return Boolean(from?.dissolvedAt) || (record.isTakenOver && !from?.adoptedAt);
};

/** Returns the hosts that were confirmed as powered off, and have not left the old swarm since. */
export const listLostHosts = (
  deps: Deps & { hosts: Pick<Hosts, 'list'> },
  { from, lostNodeIds = [] }: RebuildRecord,
): Host[] =>
  isReplacedCluster(deps, from)
    ? deps.hosts.list().filter((host) => lostNodeIds.includes(getHostNodeId(host) ?? ''))
    : [];
