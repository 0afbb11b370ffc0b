// Registers a cluster when an agent reports an active manager of an unknown one.
import type { Host } from '../../../hosts/host.ts';
import type { ClusterDeps } from '../deps.ts';

export type ClusterDiscovery = ReturnType<typeof createClusterDiscovery>;

/** Limits the clusters that are not adopted, because a broken agent could report new ones indefinitely. */
const maxDiscovered = 100;

/** The name that a cluster has until a user sets one. Clusters are identified by id. */
export const defaultClusterName = (clusterId: string): string => `swarm-${clusterId.slice(0, 8)}`;

export const createClusterDiscovery = ({
  clusters,
  hosts,
  log,
}: Pick<ClusterDeps, 'clusters' | 'hosts' | 'log'>) => {
  const claimed = new Set<string>();
  const checkHost = (host: Host): void => {
    const swarm = host.report?.swarm;
    if (!swarm?.controlAvailable || !swarm.clusterId || host.revokedAt || claimed.has(host.id)) return;
    if (clusters.find(swarm.clusterId)) return;
    if (clusters.list().filter(({ adoptedAt }) => adoptedAt === null).length >= maxDiscovered) {
      log.error({ host: host.id, cluster: swarm.clusterId }, 'too many clusters wait for their adoption');
      return;
    }
    clusters
      .create({
        id: swarm.clusterId,
        name: defaultClusterName(swarm.clusterId),
        adopted: false,
        caDigest: null,
        discoveredThrough: host.name,
      })
      // Two managers may report at the same time; the second finds that the cluster already exists.
      .catch((error: unknown) => log.debug({ err: error, cluster: swarm.clusterId }, 'already discovered'));
  };
  hosts.onChange(checkHost);
  for (const host of hosts.list()) if (host.status === 'CONNECTED') checkHost(host);
  return {
    /**
     * Suspends discovery on a host while an operation creates a cluster there, because the operation
     * registers it.
     */
    claim: (hostId: string): (() => void) => {
      claimed.add(hostId);
      return () => {
        claimed.delete(hostId);
        const host = hosts.find(hostId);
        if (host) checkHost(host);
      };
    },
  };
};
