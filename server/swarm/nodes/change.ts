// Reads a cluster for a change of its nodes, and updates a node, if necessary only while it is as it was read.

import { randomUUID } from 'node:crypto';
import type { Clock } from '../../../shared/clock.ts';
import type { Run } from '../../operations/action.ts';
import { waitFor } from '../../operations/wait.ts';
import { Failure, ignoreFailure } from '../../platform/failure.ts';
import { getWritableCluster, requireCluster } from '../clusters/find.ts';
import type { LeaderlessGuard } from '../clusters/health/leaderless.ts';
import type { ManagerDeps } from '../clusters/managers/query-manager.ts';
import { findSuitableManagers } from '../clusters/managers/suitable-managers.ts';
import type { ConfirmedRead } from '../clusters/observe/confirmed-read.ts';
import type { NodeObservation } from '../clusters/observe/observation.ts';
import type { ClusterReader, FreshRead } from '../clusters/observe/read.ts';
import { assertExpectedValues, getNodeValue, listExpectedValues } from './expected-values.ts';
import { requireNode } from './plan.ts';
import { createRequestStore } from './request-store.ts';
import {
  type IsApplied,
  listWrittenValues,
  type NodeChange,
  type ObserveHooks,
  writeNode,
} from './write-node.ts';

/**
 * Slightly more than the watcher's interval. Engines without a leader do not respond to the watcher, so their
 * data is older.
 */
const recentMs = 2_500;

/** An election takes up to 27 seconds (measured). */
const readTimeoutMs = 40_000;
const maxAttempts = 20;

type Observe = [isApplied: IsApplied, timeoutMs?: number, hooks?: ObserveHooks];

export type NodeUpdater = ReturnType<typeof createNodeUpdater>;

export const createNodeUpdater = ({
  read,
  readConfirmed,
  unlessLeaderless,
  clock,
  ...deps
}: ManagerDeps & {
  read: ClusterReader;
  readConfirmed: ConfirmedRead;
  unlessLeaderless: LeaderlessGuard;
  clock: Clock;
}) => {
  const requests = createRequestStore(deps.clusters);

  /**
   * Reads the node, and writes what `decide` returns unless the node has changed since that read. It then starts again,
   * because the version also grows with the node's status. Agents up to 0.6.0 write in any case.
   * @param decide returns null if nothing has to be written.
   * @returns false if nothing was written.
   * @throws Failure BUSY if the node keeps changing, that of `decide`, or as `writeNode`.
   */
  const applyToCurrent = async (
    run: Run,
    clusterId: string,
    nodeId: string,
    decide: (node: NodeObservation) => NodeChange | null,
    ...observe: Observe
  ): Promise<boolean> => {
    const tryRead = () => read.fresh(clusterId).catch(ignoreFailure);
    for (let attempt = 1; ; attempt += 1) {
      const state =
        (await waitFor(run, tryRead, { timeoutMs: readTimeoutMs, intervalMs: 500 })) ??
        (await read.fresh(clusterId));
      const node = requireNode(state, nodeId);
      const change = decide(node);
      if (!change) {
        run.observed(state.began);
        return false;
      }
      // A read decides whether a write is needed, so a resumed operation never looks for this command.
      const conditional = { ...change, ifVersion: node.version, stepKey: randomUUID() };
      const result = await writeNode({ ...deps, read }, run, clusterId, nodeId, conditional, ...observe);
      if (result !== 'CONFLICT') return result === 'CHANGED';
      if (attempt === maxAttempts)
        throw new Failure(
          'BUSY',
          `${node.hostname} keeps changing, so Skep did not write it`,
          'send a new request',
          { isRetryable: false },
        );
      await clock.delay(attempt * 20, run.signal);
    }
  };

  return {
    /** Whether the cluster can be read now. */
    isReachable: read.isReachable,
    /** @throws Failure NOT_ALLOWED if no manager's agent may update nodes. */
    assertAllowed: (clusterId: string): void => {
      findSuitableManagers(deps.managers, requireCluster(deps.clusters, clusterId), ['UpdateNode']);
    },
    /**
     * Reads the cluster for validation, bypassing the cache.
     * @throws Failure NOT_ADOPTED, or the read's error.
     */
    readForChange: async (clusterId: string): Promise<FreshRead> => {
      getWritableCluster(deps, clusterId);
      return unlessLeaderless(clusterId, read.fresh(clusterId));
    },
    /**
     * For a change that no check refuses: returns the watcher's last read if it is recent, otherwise a new
     * one. The agent reads the node itself before it writes.
     * @throws Failure as `readForChange`.
     */
    readRecentForChange: async (clusterId: string): Promise<Pick<FreshRead, 'nodes'>> => {
      const cluster = getWritableCluster(deps, clusterId);
      const contactAt = read.getLastContact(cluster);
      const isRecent = contactAt !== null && clock.now().getTime() - contactAt.getTime() < recentMs;
      if (isRecent && cluster.readError === null) return { nodes: [...cluster.nodes.values()] };
      return unlessLeaderless(clusterId, read.fresh(clusterId));
    },
    /**
     * Like `readForChange`, for a change of managers.
     * @throws Failure also NO_LEADER, if the managers contradict each other.
     */
    readForRoles: async (clusterId: string): Promise<FreshRead> => {
      getWritableCluster(deps, clusterId);
      return unlessLeaderless(clusterId, readConfirmed(clusterId));
    },
    requests,
    applyToCurrent,
    /**
     * Sends the change and waits until it is observed. If the operation has expected values for the node, the change is
     * written only while the node has them.
     * @returns false if the node was already in that state, so that nothing was written.
     * @throws Failure PRECONDITION_FAILED, or as `writeNode`.
     */
    apply: async (
      run: Run,
      clusterId: string,
      nodeId: string,
      change: NodeChange,
      ...observe: Observe
    ): Promise<boolean> => {
      if (listExpectedValues(run.operation, nodeId).length === 0)
        return (await writeNode({ ...deps, read }, run, clusterId, nodeId, change, ...observe)) === 'CHANGED';
      const decide = (node: NodeObservation): NodeChange => {
        const written = listWrittenValues(change);
        // The write may have happened before a restart, and then the expected values no longer matter.
        if (run.resumed && written.every(({ path, value }) => getNodeValue(node, path) === value))
          return change;
        // A graceful drain has paused its node.
        const hasOwnRequest = requests
          .list(clusterId, nodeId)
          .some(
            ({ operationId, availability }) =>
              operationId === run.operation.id && availability === node.availability,
          );
        assertExpectedValues(run.operation, [node], hasOwnRequest ? ['availability'] : []);
        return change;
      };
      return applyToCurrent(run, clusterId, nodeId, decide, ...observe);
    },
  };
};
