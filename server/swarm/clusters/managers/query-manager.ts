// Queries a cluster's managers: the leader first, then the next manager if one fails or is slow. All queries
// to managers go through this module.

import type { CommandName, NamedCommand } from '../../../../protocol/commands.ts';
import type { ResultOf } from '../../../../protocol/results.ts';
import type { Clock } from '../../../../shared/clock.ts';
import type { GetClusterScope } from '../../../hosts/actions.ts';
import type { Host } from '../../../hosts/host.ts';
import { Failure } from '../../../platform/failure.ts';
import type { ClusterDeps } from '../deps.ts';
import { requireCluster } from '../find.ts';
import { explainLeaderless } from '../health/read-errors.ts';
import type { VisibilityDeps } from '../object-rules/visible-names.ts';
import { findSuitableManagers } from './suitable-managers.ts';

export type ManagerDeps = Pick<ClusterDeps, 'clusters' | 'managers' | 'commands'>;
/** Dependencies of actions on a cluster's objects (networks, secrets, configs). */
export type ObjectDeps = ManagerDeps & VisibilityDeps & { scopeOf: GetClusterScope; clock: Clock };

/**
 * How long to wait for a manager before also querying the next one, so that a hung manager does not block
 * reads.
 */
const hedgeDelayMs = 2_000;
/**
 * This error is more informative than an unreachable host, but it is not conclusive: a partitioned manager
 * reports it too.
 */
const isLeaderless = (error: unknown): boolean => error instanceof Failure && error.code === 'NO_LEADER';

/**
 * Returns the first successful response.
 * @throws if all hosts fail: NO_LEADER if any of them reported it, otherwise the last error.
 */
const getFirstResponse = <T>(hosts: readonly Host[], query: (host: Host) => Promise<T>): Promise<T> =>
  new Promise((resolve, reject) => {
    let nextIndex = 0;
    let failedCount = 0;
    let lastError: unknown = null;
    let timer: NodeJS.Timeout | undefined;
    const end = (settle: () => void): void => {
      clearTimeout(timer);
      nextIndex = hosts.length;
      settle();
    };
    const next = (): void => {
      clearTimeout(timer);
      const host = hosts[nextIndex];
      if (host === undefined) return;
      nextIndex += 1;
      timer = setTimeout(next, hedgeDelayMs);
      query(host).then(
        (response) => end(() => resolve(response)),
        (error: unknown) => {
          failedCount += 1;
          if (!isLeaderless(lastError)) lastError = error;
          if (!(error instanceof Failure) || failedCount === hosts.length) end(() => reject(lastError));
          else next();
        },
      );
    };
    next();
  });

/**
 * Returns the result of `query` from the first manager that responds.
 * @throws Failure NOT_FOUND, CLUSTER_UNREACHABLE, SWARM_LOCKED, NO_SUITABLE_MANAGER, NOT_ALLOWED, or the
 * engine's error.
 */
export const queryWithFailover = async <T>(
  { clusters, managers }: Omit<ManagerDeps, 'commands'>,
  clusterId: string,
  command: CommandName,
  query: (host: Host) => Promise<T>,
): Promise<T> => {
  const reconnecting = managers.whenReconnected(requireCluster(clusters, clusterId));
  if (reconnecting) await reconnecting;
  const hosts = findSuitableManagers(managers, requireCluster(clusters, clusterId), [command]);
  return getFirstResponse(hosts, query).catch((error: unknown) => {
    // If the last manager's agent has gone during the query, the failure is the cluster's and not that agent's.
    if (error instanceof Failure && error.code === 'HOST_OFFLINE')
      managers.requireFirst(requireCluster(clusters, clusterId));
    throw explainLeaderless(requireCluster(clusters, clusterId), error);
  });
};

/**
 * Sends a read command, without caching.
 * @throws Failure from `queryWithFailover`.
 */
export const queryManager = <Name extends CommandName>(
  deps: ManagerDeps,
  clusterId: string,
  body: NamedCommand<Name>,
  timeoutMs?: number,
): Promise<ResultOf<Name>> =>
  queryWithFailover(deps, clusterId, body.kind, ({ id }) => deps.commands.read(id, body, timeoutMs));

/** Whether a manager is connected. An operation that resumes after a restart waits for this. */
export const canQueryManager = async (
  { clusters, managers }: ManagerDeps,
  clusterId: string,
): Promise<boolean> => {
  const cluster = clusters.find(clusterId);
  return cluster !== null && managers.listConnected(cluster).length > 0;
};
