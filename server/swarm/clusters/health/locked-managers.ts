// Tracks managers that are waiting for the unlock key. Their own engines report this, while the other
// managers may still list them as reachable.

import { sh } from '../../../../shared/shell-quote.ts';
import type { HostDeps } from '../../../hosts/deps.ts';
import { type Remedy, remedy } from '../../../platform/failure.ts';
import { type NextStep, nextStep, stepView } from '../../../platform/next-step.ts';
import type { Cluster } from '../cluster.ts';
import type { Clusters } from '../registry.ts';
import { listManagers } from './manager-states.ts';

/**
 * Returns the unlock command.
 * @param hasLeader if true, the server reads the key from a manager; otherwise the operator must supply it.
 */
const formatUnlockCommand = (hosts: readonly string[], hasLeader: boolean): string =>
  `skep swarm unlock ${hosts.map((name) => sh`--host ${name}`).join(' ')}${hasLeader ? '' : ' --unlock-key-file FILE'}`;

export const formatUnlockHint = (hosts: readonly string[], hasLeader: boolean): string =>
  `run: ${formatUnlockCommand(hosts, hasLeader)}`;

export const showStoredKeyStep = ({ name }: Cluster): NextStep =>
  nextStep(
    'Show the unlock key that Skep stored',
    sh`skep swarm unlock-key --cluster ${name}`,
    stepView('UNLOCK_KEY'),
  );

/** Returns the hint for locked managers if no other manager can provide the key. */
export const formatLockedOutHint = (cluster: Cluster, hosts: readonly string[]): string =>
  cluster.storedUnlockKey
    ? `an owner can show the key that Skep stored: ${showStoredKeyStep(cluster).command}; then ${formatUnlockHint(hosts, false)}`
    : formatUnlockHint(hosts, false);

/** Like `formatLockedOutHint`, for a failure. */
export const getLockedOutRemedy = (cluster: Cluster, hosts: readonly string[]): string | Remedy => {
  const hint = formatLockedOutHint(cluster, hosts);
  if (!cluster.storedUnlockKey) return hint;
  const command = formatUnlockCommand(hosts, false);
  return remedy(hint, showStoredKeyStep(cluster), nextStep('Then unlock with that key', command));
};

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
