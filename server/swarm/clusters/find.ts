// Looks up the cluster that an input refers to, within the requester's scope.

import { sh } from '../../../shared/shell-quote.ts';
import type { Requester } from '../../audit/actor.ts';
import type { GetClusterScope } from '../../hosts/actions.ts';
import { Failure } from '../../platform/failure.ts';
import { remedies } from '../../platform/remedies.ts';
import { type Cluster, isLockedOut } from './cluster.ts';
import { getLockedOutRemedy } from './health/locked-managers.ts';
import type { Clusters } from './registry.ts';

export const listClustersInScope = (
  clusters: Clusters,
  scope: readonly string[] | null,
): readonly Cluster[] => clusters.list().filter(({ id }) => scope === null || scope.includes(id));

/** @throws Failure NOT_FOUND, also if the cluster is out of scope. */
export const findCluster = (
  clusters: Clusters,
  id: string,
  scopeOf: GetClusterScope,
  requester: Requester,
): Cluster => {
  const scope = scopeOf(requester);
  const cluster = clusters.find(id);
  if (!cluster || (scope !== null && !scope.includes(id)))
    throw new Failure('NOT_FOUND', `no cluster ${id}`, remedies.listClusters);
  return cluster;
};

/** @throws Failure NOT_FOUND */
export const requireCluster = (clusters: Clusters, id: string): Cluster => {
  const cluster = clusters.find(id);
  if (!cluster) throw new Failure('NOT_FOUND', `no cluster ${id}`, remedies.listClusters);
  return cluster;
};

/**
 * An action that can destroy a cluster requires its name as confirmation.
 * @throws Failure NOT_CONFIRMED
 */
export const checkConfirmed = ({ name }: Cluster, confirm: string): void => {
  if (confirm !== name)
    throw new Failure(
      'NOT_CONFIRMED',
      `the confirmation is not '${name}'`,
      'type the name of the cluster to confirm',
    );
};

/**
 * Checks that changes may be sent to the cluster.
 * @throws Failure NOT_ADOPTED, CLUSTER_SPLIT, CLUSTER_CHANGED, NOT_FOUND
 */
export const checkWritable = (cluster: Cluster): void => {
  if (cluster.dissolvedAt)
    throw new Failure('NOT_FOUND', `cluster ${cluster.name} was shut down, and has no nodes`);
  if (!cluster.adoptedAt)
    throw new Failure(
      'NOT_ADOPTED',
      `cluster ${cluster.name} is read-only: Skep did not create it`,
      sh`run: skep cluster adopt ${cluster.name}`,
    );
  if (cluster.split)
    throw new Failure(
      'CLUSTER_SPLIT',
      `two running swarms have the id of ${cluster.name}`,
      sh`see which hosts are on each side: skep cluster advice ${cluster.name}; then let the hosts of the wrong one leave by force`,
    );
  const observedDigest = cluster.swarm?.caDigest ?? null;
  if (cluster.caDigest !== null && observedDigest !== null && observedDigest !== cluster.caDigest)
    throw new Failure(
      'CLUSTER_CHANGED',
      `the CA digest of ${cluster.name} is ${observedDigest}, but ${cluster.caDigest} is pinned`,
      sh`if you rotated its CA on purpose, run: skep cluster adopt ${cluster.name}. Otherwise check that this is really your cluster`,
    );
};

/**
 * Finds the cluster that an input refers to and checks that it may be changed.
 * @throws Failure from `findCluster` and `checkWritable`
 */
export const findWritableCluster = (
  { clusters, scopeOf }: { clusters: Clusters; scopeOf: GetClusterScope },
  id: string,
  requester: Requester,
): Cluster => {
  const cluster = findCluster(clusters, id, scopeOf, requester);
  checkWritable(cluster);
  return cluster;
};

/**
 * Returns the current cluster once the operation holds its locks. Managers cannot reach consensus while too
 * many of them are waiting for the unlock key.
 * @throws Failure SWARM_LOCKED, NOT_FOUND, and those of `checkWritable`
 */
export const getWritableCluster = ({ clusters }: { clusters: Clusters }, id: string): Cluster => {
  const cluster = requireCluster(clusters, id);
  checkWritable(cluster);
  if (!isLockedOut(cluster)) return cluster;
  const names = cluster.lockedManagers.map(({ host }) => host);
  throw new Failure(
    'SWARM_LOCKED',
    `${cluster.name} has no leader: ${names.length} of its managers need the unlock key (${names.join(', ')})`,
    getLockedOutRemedy(cluster, names),
  );
};
