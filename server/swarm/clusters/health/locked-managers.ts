// Managers that wait for their unlock key: their own engines say so, while the other managers may still list them as reachable.
import type { HostDeps } from '../../../hosts/parts.ts';
import type { Cluster } from '../cluster.ts';
import type { Clusters } from '../registry.ts';
import { managersSeen } from './manager-states.ts';

/** What to type. @param hasLeader then the server reads the key from a manager; otherwise the operator has to give it. */
export const howToUnlock = (hosts: readonly string[], hasLeader: boolean): string =>
  `run: skep swarm unlock ${hosts.map((name) => `--host ${name}`).join(' ')}${hasLeader ? '' : ' --unlock-key-file FILE'}`;

/** Keeps with each cluster which of its managers are locked, as soon as their agents report it. */
export const followLocked = ({
  hosts,
  clusters,
  log,
}: Pick<HostDeps, 'hosts' | 'log'> & { clusters: Clusters }): void => {
  const lockedOf = (cluster: Cluster): Cluster['lockedManagers'] =>
    managersSeen(cluster, hosts)
      .filter(({ state }) => state === 'LOCKED')
      .map(({ node, name }) => ({ nodeId: node.id, host: name }));
  hosts.onChange(({ status, membership, report }, before) => {
    const isLocked = status === 'CONNECTED' && report?.swarm?.localState === 'LOCKED';
    const wasLocked = before?.status === 'CONNECTED' && before.report?.swarm?.localState === 'LOCKED';
    const cluster = membership && clusters.find(membership.clusterId);
    if (isLocked === wasLocked || !cluster) return;
    clusters
      .change(cluster.id, (now) => {
        const lockedManagers = lockedOf(now);
        return JSON.stringify(lockedManagers) === JSON.stringify(now.lockedManagers)
          ? null
          : { lockedManagers };
      })
      .catch((error: unknown) =>
        log.warn({ err: error, cluster: cluster.id }, 'which managers are locked was not stored'),
      );
  });
};
