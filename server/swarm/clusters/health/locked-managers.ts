// Tracks managers that are waiting for the unlock key. Their own engines report this, while the other
// managers may still list them as reachable.

import { sh } from '../../../../shared/shell-quote.ts';
import type { HostDeps } from '../../../hosts/deps.ts';
import type { Cluster } from '../cluster.ts';
import type { Clusters } from '../registry.ts';
import { listManagers } from './manager-states.ts';

/**
 * Returns the unlock command.
 * @param hasLeader if true, the server reads the key from a manager; otherwise the operator must supply it.
 */
export const formatUnlockHint = (hosts: readonly string[], hasLeader: boolean): string =>
  `run: skep swarm unlock ${hosts.map((name) => sh`--host ${name}`).join(' ')}${hasLeader ? '' : ' --unlock-key-file FILE'}`;

/** Updates each cluster's locked managers as soon as their agents report a change. */
export const trackLockedManagers = ({
  hosts,
  clusters,
  log,
}: Pick<HostDeps, 'hosts' | 'log'> & { clusters: Clusters }): void => {
  const findLockedManagers = (cluster: Cluster): Cluster['lockedManagers'] =>
    listManagers(cluster, hosts)
      .filter(({ state }) => state === 'LOCKED')
      .map(({ node, name }) => ({ nodeId: node.id, host: name }));
  hosts.onChange(({ status, membership, report }, before) => {
    const isLocked = status === 'CONNECTED' && report?.swarm?.localState === 'LOCKED';
    const wasLocked = before?.status === 'CONNECTED' && before.report?.swarm?.localState === 'LOCKED';
    const cluster = membership && clusters.find(membership.clusterId);
    if (isLocked === wasLocked || !cluster) return;
    clusters
      .change(cluster.id, (current) => {
        const lockedManagers = findLockedManagers(current);
        return JSON.stringify(lockedManagers) === JSON.stringify(current.lockedManagers)
          ? null
          : { lockedManagers };
      })
      .catch((error: unknown) =>
        log.warn({ err: error, cluster: cluster.id }, 'which managers are locked was not stored'),
      );
  });
};
