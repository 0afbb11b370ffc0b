// Detects early that a cluster has no leader. Its engines hang for up to 26 seconds before they report it.

import { Failure } from '../../../platform/failure.ts';
import { nextReadError } from '../cluster.ts';
import type { ClusterDeps } from '../deps.ts';
import { getClusterRemedy } from './advice.ts';
import { findOfflineMajority, isAnyLeaderless, listManagers } from './manager-states.ts';

/**
 * Resolves with the result of the read. Rejects early if the read hangs and too many managers are known to be
 * offline. That is enough to refuse a change and to list the problem.
 * The read itself continues, because a recovery also needs the engines' own response.
 * @throws Failure NO_LEADER, or the read's error.
 */
export type LeaderlessGuard = <T>(clusterId: string, pendingRead: Promise<T>) => Promise<T>;

/** Engines respond in milliseconds, but the first write with two managers often takes several seconds. */
const slowReadMs = 8_000;
const recheckMs = 1_000;
/** The cluster gets this error only after the failure was thrown. */
const noLeader = { code: 'NO_LEADER', message: '' };

export const createLeaderlessGuard =
  ({ clusters, hosts, clock }: Pick<ClusterDeps, 'clusters' | 'hosts' | 'clock'>): LeaderlessGuard =>
  (clusterId, pendingRead) =>
    new Promise((resolve, reject) => {
      /**
       * Returns null if enough managers may be up.
       * @param hasReadFailed the read itself has found that there is no leader.
       */
      const findLeaderlessFailure = (hasReadFailed = false): Failure | null => {
        const cluster = clusters.find(clusterId);
        if (!cluster) return null;
        const managers = listManagers(cluster, hosts);
        const offline = findOfflineMajority(managers, hasReadFailed || isAnyLeaderless(managers));
        if (offline.length === 0) return null;
        return new Failure(
          'NO_LEADER',
          `the managers of ${cluster.name} have no leader: ${offline.map(({ name }) => name).join(', ')} cannot be reached`,
          getClusterRemedy(
            { ...cluster, readError: nextReadError(cluster.readError, noLeader, clock.now()) },
            hosts,
          ),
        );
      };
      const check = (): void => {
        const failure = findLeaderlessFailure();
        if (failure) reject(failure);
        else cancel = clock.after(recheckMs, check);
      };
      let cancel = clock.after(slowReadMs, check);
      /** The engine reports only that there is no leader, not which managers are missing. */
      const explainError = (error: unknown): unknown => {
        const isNoLeader = error instanceof Failure && error.code === 'NO_LEADER';
        const isLocked = (clusters.find(clusterId)?.lockedManagers.length ?? 0) > 0;
        return (isNoLeader && !isLocked && findLeaderlessFailure(true)) || error;
      };
      pendingRead.then(resolve, (error) => reject(explainError(error))).finally(() => cancel());
    });
