// The one way to ask a manager of a cluster: the leader first, and the next one too when it refuses or keeps silent.

import type { CommandName, NamedCommand } from '../../../../protocol/commands.ts';
import type { ResultOf } from '../../../../protocol/results.ts';
import type { Clock } from '../../../../shared/clock.ts';
import type { ScopeOf } from '../../../hosts/actions.ts';
import type { Host } from '../../../hosts/host.ts';
import { Failure } from '../../../platform/failure.ts';
import type { ClusterDeps } from '../deps.ts';
import { requireCluster } from '../find.ts';
import { explainLeaderless } from '../health/read-errors.ts';
import type { VisibilityDeps } from '../object-rules/visible-names.ts';
import { suitableManagers } from './suitable-managers.ts';

export type ManagerDeps = Pick<ClusterDeps, 'clusters' | 'managers' | 'commands'>;
/** What actions of a cluster's objects (networks, secrets, configs) are made of. */
export type ObjectDeps = ManagerDeps & VisibilityDeps & { scopeOf: ScopeOf; clock: Clock };

/** How long a manager may be silent before the next one is asked as well: a hung one must not blind us. */
const patienceMs = 2_000;
/** Tells more of a cluster than that some host could not be asked; yet a manager that is cut off says it too. */
const isLeaderless = (error: unknown): boolean => error instanceof Failure && error.code === 'NO_LEADER';

/** The first answer. @throws when none answers: what the last one threw, or that there is no leader where one said so. */
const firstAnswer = <T>(hosts: readonly Host[], ask: (host: Host) => Promise<T>): Promise<T> =>
  new Promise((resolve, reject) => {
    let asked = 0;
    let refused = 0;
    let said: unknown = null;
    let timer: NodeJS.Timeout | undefined;
    const end = (settle: () => void): void => {
      clearTimeout(timer);
      asked = hosts.length;
      settle();
    };
    const next = (): void => {
      clearTimeout(timer);
      const host = hosts[asked];
      if (host === undefined) return;
      asked += 1;
      timer = setTimeout(next, patienceMs);
      ask(host).then(
        (answer) => end(() => resolve(answer)),
        (error: unknown) => {
          refused += 1;
          if (!isLeaderless(said)) said = error;
          if (!(error instanceof Failure) || refused === hosts.length) end(() => reject(said));
          else next();
        },
      );
    };
    next();
  });

/**
 * What `ask` answers for the first manager that answers.
 * @throws Failure NOT_FOUND, CLUSTER_UNREACHABLE, SWARM_LOCKED, NO_SUITABLE_MANAGER, NOT_ALLOWED, or the engine's.
 */
export const askEach = async <T>(
  { clusters, managers }: Omit<ManagerDeps, 'commands'>,
  clusterId: string,
  command: CommandName,
  ask: (host: Host) => Promise<T>,
): Promise<T> => {
  const reconnecting = managers.whenReconnected(requireCluster(clusters, clusterId));
  if (reconnecting) await reconnecting;
  const hosts = suitableManagers(managers, requireCluster(clusters, clusterId), [command]);
  return firstAnswer(hosts, ask).catch((error: unknown) => {
    throw explainLeaderless(requireCluster(clusters, clusterId), error);
  });
};

/** A read begun now. @throws Failure as `askEach`. */
export const askManager = <Name extends CommandName>(
  deps: ManagerDeps,
  clusterId: string,
  body: NamedCommand<Name>,
  timeoutMs?: number,
): Promise<ResultOf<Name>> =>
  askEach(deps, clusterId, body.kind, ({ id }) => deps.commands.read(id, body, timeoutMs));

/** Whether there is a manager to ask: what an operation that goes on after a restart waits for. */
export const canAskManager = async (
  { clusters, managers }: ManagerDeps,
  clusterId: string,
): Promise<boolean> => {
  const cluster = clusters.find(clusterId);
  return cluster !== null && managers.of(cluster).length > 0;
};
