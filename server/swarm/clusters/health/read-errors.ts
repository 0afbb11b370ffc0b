// Why a cluster cannot be read, kept with it: told by reads that fail, and by managers that report to have no leader.

import { Failure } from '../../../platform/failure.ts';
import { type Cluster, nextReadError } from '../cluster.ts';
import type { ClusterDeps } from '../deps.ts';
import { howToUnlock } from './locked-managers.ts';

/** Keeps one more failed read with the cluster; an event follows when its state differs. Never rejects. */
export type NoteTrouble = (clusterId: string, failure: Pick<Failure, 'code' | 'message'>) => Promise<void>;

export const createNoteTrouble =
  ({ clusters, clock, log }: Pick<ClusterDeps, 'clusters' | 'clock' | 'log'>): NoteTrouble =>
  (clusterId, failure) =>
    clusters
      .change(clusterId, ({ trouble: before }) => {
        const trouble = nextReadError(before, failure, clock.now());
        return before?.code === trouble.code && before.quorumLost === trouble.quorumLost ? null : { trouble };
      })
      .catch((error: unknown) =>
        log.warn({ err: error, cluster: clusterId }, 'a cluster’s trouble was not stored'),
      );

/** No leader, and some managers wait for their unlock key: then the failure says so, with the command. */
export const explainLeaderless = (cluster: Cluster, error: unknown): unknown => {
  const names = cluster.lockedManagers.map(({ host }) => host);
  if (!(error instanceof Failure) || error.code !== 'NO_LEADER' || names.length === 0) return error;
  return new Failure(
    'NO_LEADER',
    `the managers of ${cluster.name} have no leader: ${names.join(', ')} ${names.length > 1 ? 'wait' : 'waits'} for the unlock key`,
    howToUnlock(names, false),
  );
};

/** `Swarm.Error` of GET /info, which answers at once while a read of the cluster hangs for up to 20 seconds. */
const saysLeaderless = /does not have a leader/;

/** Knows of a lost leader as soon as every manager that can be asked reports it. */
export const followReports = ({
  hosts,
  clusters,
  managers,
  noteTrouble,
}: Pick<ClusterDeps, 'hosts' | 'clusters' | 'managers'> & {
  noteTrouble: NoteTrouble;
}): void => {
  hosts.onChange(({ membership, report: now }, before) => {
    // What a worker says, or that it came or went, is nothing to those that can be asked.
    if (!now?.swarm?.controlAvailable && !before?.report?.swarm?.controlAvailable) return;
    const cluster = membership && clusters.find(membership.clusterId);
    if (!cluster || cluster.dissolvedAt || cluster.trouble) return;
    const errors = managers.of(cluster).map(({ report }) => report?.swarm?.error ?? '');
    const [first] = errors;
    if (first === undefined || !errors.every((error) => saysLeaderless.test(error))) return;
    void noteTrouble(cluster.id, { code: 'NO_LEADER', message: first });
  });
};
