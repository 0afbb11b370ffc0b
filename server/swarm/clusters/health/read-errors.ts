// Records why a cluster cannot be read, based on failed reads and on managers that report having no leader.

import { Failure } from '../../../platform/failure.ts';
import { type Cluster, nextReadError } from '../cluster.ts';
import type { ClusterDeps } from '../deps.ts';
import { formatUnlockHint } from './locked-managers.ts';

/**
 * Records a failed read on the cluster. An event is emitted if the cluster's state changes. Never rejects.
 */
export type RecordReadError = (
  clusterId: string,
  failure: Pick<Failure, 'code' | 'message'>,
) => Promise<void>;

export const createRecordReadError =
  ({ clusters, clock, log }: Pick<ClusterDeps, 'clusters' | 'clock' | 'log'>): RecordReadError =>
  (clusterId, failure) =>
    clusters
      .change(clusterId, ({ readError: before }) => {
        const readError = nextReadError(before, failure, clock.now());
        return before?.code === readError.code && before.quorumLost === readError.quorumLost
          ? null
          : { readError };
      })
      .catch((error: unknown) =>
        log.warn({ err: error, cluster: clusterId }, 'a cluster’s trouble was not stored'),
      );

/**
 * If there is no leader and some managers are locked, returns a failure that names them and the unlock
 * command.
 */
export const explainLeaderless = (cluster: Cluster, error: unknown): unknown => {
  const names = cluster.lockedManagers.map(({ host }) => host);
  if (!(error instanceof Failure) || error.code !== 'NO_LEADER' || names.length === 0) return error;
  return new Failure(
    'NO_LEADER',
    `the managers of ${cluster.name} have no leader: ${names.join(', ')} ${names.length > 1 ? 'wait' : 'waits'} for the unlock key`,
    formatUnlockHint(names, false),
  );
};

/**
 * Matches `Swarm.Error` of GET /info, which responds immediately while a read of the cluster hangs for up to
 * 20 seconds.
 */
const noLeaderPattern = /does not have a leader/;

/** Records a lost leader as soon as every connected manager reports it. */
export const trackLeaderlessReports = ({
  hosts,
  clusters,
  managers,
  recordReadError,
}: Pick<ClusterDeps, 'hosts' | 'clusters' | 'managers'> & {
  recordReadError: RecordReadError;
}): void => {
  hosts.onChange(({ membership, report: current }, before) => {
    // A worker's report, connection or disconnection does not affect the managers' state.
    if (!current?.swarm?.controlAvailable && !before?.report?.swarm?.controlAvailable) return;
    const cluster = membership && clusters.find(membership.clusterId);
    if (!cluster || cluster.dissolvedAt || cluster.readError) return;
    const errors = managers.listConnected(cluster).map(({ report }) => report?.swarm?.error ?? '');
    const [first] = errors;
    if (first === undefined || !errors.every((error) => noLeaderPattern.test(error))) return;
    void recordReadError(cluster.id, { code: 'NO_LEADER', message: first });
  });
};
