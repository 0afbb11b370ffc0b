// Records why a cluster cannot be read, based on failed reads and on managers that report having no leader.

import { isDeepStrictEqual } from 'node:util';
import type { HostReport } from '../../../../protocol/report.ts';
import { Failure } from '../../../platform/failure.ts';
import { type Cluster, hasLaterRead, nextReadError } from '../cluster.ts';
import type { ClusterDeps } from '../deps.ts';
import { reportsNoLeader } from './host-faults.ts';
import { getLockedOutRemedy } from './locked-managers.ts';
import { nextServerLink } from './server-link.ts';

/**
 * Records a failed read on the cluster. An event is emitted if the cluster's state changes. Never rejects.
 * @param began when the failed read started. The failure is ignored if a later read has succeeded.
 */
export type RecordReadError = (
  clusterId: string,
  failure: Pick<Failure, 'code' | 'message'>,
  began: Date,
) => Promise<void>;

export const createRecordReadError =
  ({
    clusters,
    hosts,
    clock,
    log,
  }: Pick<ClusterDeps, 'clusters' | 'hosts' | 'clock' | 'log'>): RecordReadError =>
  (clusterId, failure, began) =>
    clusters
      .change(clusterId, (cluster) => {
        if (hasLaterRead(cluster, began, clock.now())) return null;
        const before = cluster.readError;
        const serverLink = nextServerLink(cluster, hosts, clock.now());
        const readError = { ...nextReadError(before, failure, clock.now()), serverLink };
        const isSame =
          before?.code === readError.code &&
          before.quorumLost === readError.quorumLost &&
          isDeepStrictEqual(before.serverLink ?? null, serverLink);
        return isSame ? null : { readError };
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
    getLockedOutRemedy(cluster, names),
  );
};

/** Records a lost leader as soon as every connected manager reports it. */
export const trackLeaderlessReports = ({
  hosts,
  clusters,
  managers,
  recordReadError,
  clock,
}: Pick<ClusterDeps, 'hosts' | 'clusters' | 'managers' | 'clock'> & {
  recordReadError: RecordReadError;
}): void => {
  const receivedAt = new WeakMap<HostReport, Date>();
  hosts.onChange(({ membership, report: current }, before) => {
    // A worker's report, connection or disconnection does not affect the managers' state.
    if (!current?.swarm?.controlAvailable && !before?.report?.swarm?.controlAvailable) return;
    if (current && current !== before?.report) receivedAt.set(current, clock.now());
    const cluster = membership && clusters.find(membership.clusterId);
    if (!cluster || cluster.dissolvedAt || cluster.readError) return;
    const connected = managers.listConnected(cluster);
    const message = connected[0]?.report?.swarm?.error;
    if (!message || !connected.every(reportsNoLeader)) return;
    // A manager that answered a read after its last report has a leader again.
    const readerReport = connected.find(({ id }) => id === cluster.watchedThrough)?.report;
    const began = (readerReport && receivedAt.get(readerReport)) ?? clock.now();
    void recordReadError(cluster.id, { code: 'NO_LEADER', message }, began);
  });
};
