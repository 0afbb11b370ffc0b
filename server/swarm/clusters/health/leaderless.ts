// Telling early that a cluster has no leader: its engines keep silent for up to 26 seconds before they say so.

import { Failure } from '../../../platform/failure.ts';
import type { ClusterDeps } from '../deps.ts';
import { awayMajority, managersSeen } from './manager-states.ts';

/**
 * What the read answers; or, once it has been silent for a while and the agents of too many managers are away or say that
 * their engine is, a refusal. That is enough to refuse a change and to list the problem. The read goes on: a recovery also needs
 * the engines' own answer.
 * @throws Failure NO_LEADER, and what the read throws.
 */
export type UnlessLeaderless = <T>(clusterId: string, reading: Promise<T>) => Promise<T>;

/** Engines answer in milliseconds; the first write with two managers takes up to 7 seconds. */
const silentMs = 8_000;
const lookAgainMs = 1_000;

export const createUnlessLeaderless =
  ({ clusters, hosts, clock }: Pick<ClusterDeps, 'clusters' | 'hosts' | 'clock'>): UnlessLeaderless =>
  (clusterId, reading) =>
    new Promise((resolve, reject) => {
      /** Null: enough managers may be there. */
      const refusal = (): Failure | null => {
        const cluster = clusters.find(clusterId);
        if (!cluster) return null;
        const managers = managersSeen(cluster, hosts);
        // Without any agent no engine was asked, so the delay is this server's own and says nothing about a leader.
        if (managers.every(({ state }) => state === 'AGENT_AWAY')) return null;
        const away = awayMajority(managers);
        if (away.length === 0) return null;
        return new Failure(
          'NO_LEADER',
          `the managers of ${cluster.name} have no leader: ${away.map(({ name }) => name).join(', ')} cannot be reached`,
          'start their machines, engines and agents; if they are lost for good, see: skep cluster recover --help',
        );
      };
      const refuse = (): void => {
        const failure = refusal();
        if (failure) reject(failure);
        else cancel = clock.after(lookAgainMs, refuse);
      };
      let cancel = clock.after(silentMs, refuse);
      /** The engine says only that there is no leader, and not who is missing. */
      const explained = (error: unknown): unknown => {
        const isPlain = error instanceof Failure && error.code === 'NO_LEADER';
        const isLocked = (clusters.find(clusterId)?.lockedManagers.length ?? 0) > 0;
        return (isPlain && !isLocked && refusal()) || error;
      };
      reading.then(resolve, (error) => reject(explained(error))).finally(() => cancel());
    });
