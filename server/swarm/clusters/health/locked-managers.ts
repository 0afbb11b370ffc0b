// Tracks managers that are waiting for the unlock key. Their own engines report this, while the other
// managers may still list them as reachable.

import type { HostDeps } from '../../../hosts/deps.ts';
import type { Host } from '../../../hosts/host.ts';
import { type Remedy, remedy } from '../../../platform/failure.ts';
import { mutationStep, type NextStep, nameCluster, nextStep, viewStep } from '../../../platform/next-step.ts';
import { skep } from '../../../platform/steps/skep.ts';
import { type Cluster, isLockedOut } from '../cluster.ts';
import type { Clusters } from '../registry.ts';
import { listManagers } from './manager-states.ts';

type LockedHost = { name: string; host?: Pick<Host, 'id'> | null };

export const showStoredKeyStep = ({ name }: Cluster): NextStep =>
  viewStep('Show the unlock key that Skep stored', nameCluster(skep.showUnlockKey(), name));

/** Without a leader, no manager can provide the key, so the operator must supply it. */
export const listUnlockSteps = (
  cluster: Cluster,
  locked: readonly LockedHost[],
): [NextStep, ...NextStep[]] => {
  const names = locked.map(({ name }) => name);
  const text = `Unlock ${names.join(', ')}`;
  if (!cluster.readError && !isLockedOut(cluster)) {
    const ids = locked.flatMap(({ host }) => host?.id ?? []);
    return [mutationStep(text, skep.unlockHosts(names, ids.length === names.length ? ids : undefined))];
  }
  const withKey = skep.unlockWithKey(names);
  // Until the stored key was shown, no one can enter it.
  if (cluster.storedUnlockKey?.revealedAt === null)
    return [showStoredKeyStep(cluster), nextStep('Then unlock with that key', withKey)];
  const unlock = nextStep(`${text} with the key that you saved`, withKey);
  if (!cluster.storedUnlockKey) return [unlock];
  return [unlock, { ...showStoredKeyStep(cluster), text: 'If you lack it, show the key that Skep stored' }];
};

/** Returns the remedy of a failure if no other manager can provide the key. */
export const getLockedOutRemedy = (cluster: Cluster, hosts: readonly string[]): string | Remedy => {
  const unlock = skep.unlockWithKey(hosts);
  if (!cluster.storedUnlockKey) return `run: ${unlock.command}`;
  const showKey = showStoredKeyStep(cluster);
  return remedy(
    `an owner can show the key that Skep stored: ${showKey.command}; then run: ${unlock.command}`,
    showKey,
    nextStep('Then unlock with that key', unlock),
  );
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
