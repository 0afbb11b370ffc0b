// Updates one node: writes through a manager, then polls until the change is observed.

import type { Clock } from '../../../shared/clock.ts';
import type { Run } from '../../operations/action.ts';
import { waitFor } from '../../operations/wait.ts';
import { diffValues } from '../../platform/changes.ts';
import { Failure, ignoreFailure } from '../../platform/failure.ts';
import { remedies } from '../../platform/remedies.ts';
import type { ExpectationDetails } from '../clusters/changes/attribution.ts';
import { pickUserFields } from '../clusters/changes/node-changes.ts';
import { getWritableCluster, requireCluster } from '../clusters/find.ts';
import type { LeaderlessGuard } from '../clusters/health/leaderless.ts';
import { changeThroughManager, type ManagerChange } from '../clusters/managers/change-through-manager.ts';
import type { ManagerDeps } from '../clusters/managers/query-manager.ts';
import { findSuitableManagers } from '../clusters/managers/suitable-managers.ts';
import type { ConfirmedRead } from '../clusters/observe/confirmed-read.ts';
import type { NodeObservation } from '../clusters/observe/observation.ts';
import type { ClusterReader, FreshRead, SingleNodeRead } from '../clusters/observe/read.ts';

export type NodeChange = {
  role?: 'worker' | 'manager';
  availability?: 'active' | 'pause' | 'drain';
  setLabels?: readonly { key: string; value: string }[];
  removeLabels?: readonly string[];
  /** Nothing is written if the node has changed since it had this version. */
  ifVersion?: number;
  /** Distinguishes this write from an equal one of the same operation, which would not be sent again. */
  stepKey?: string;
  details?: ExpectationDetails | undefined;
};

/** Hooks that interpret the reads while a change is awaited. */
export type ObserveHooks = {
  /** Returns a failure if further waiting cannot succeed. */
  findFailure?(): Failure | null;
  /** Explains the delay, for the step's detail. */
  explainDelay?(node: NodeObservation, waitedMs: number): string | null;
  /**
   * Returns the failure to throw on timeout.
   * @default NOT_OBSERVED
   */
  explainTimeout?(node: NodeObservation): Failure | null;
  /** Describes the final state, for the step's detail. */
  describeResult?(state: FreshRead): string;
};

/**
 * Slightly more than the watcher's interval. Engines without a leader do not respond to the watcher, so their
 * data is older.
 */
const recentMs = 2_500;

export type NodeUpdater = ReturnType<typeof createNodeUpdater>;

/** Returns the changes that the watcher will observe, so that they are not recorded as external. */
const toExpectations = (clusterId: string, nodeId: string, change: NodeChange) => {
  const subject = { clusterId, subjectId: nodeId, details: change.details };
  return [
    ...(change.role ? [{ ...subject, path: 'role', value: change.role.toUpperCase() }] : []),
    ...(change.availability
      ? [{ ...subject, path: 'availability', value: change.availability.toUpperCase() }]
      : []),
    ...(change.setLabels ?? []).map(({ key, value }) => ({ ...subject, path: `labels.${key}`, value })),
    ...(change.removeLabels ?? []).map((key) => ({ ...subject, path: `labels.${key}`, value: null })),
  ];
};

const toUpdateCommand = (
  clusterId: string,
  nodeId: string,
  { stepKey = '1', details, ...change }: NodeChange,
): ManagerChange<'UpdateNode'> => {
  // The step name includes the availability, because a drain and its reversal are two steps of one operation.
  const changeKey = Object.keys(change)
    .sort()
    .map((field) => (field === 'availability' ? `availability=${change.availability}` : field))
    .join('+');
  return {
    step: `update:${nodeId}:${changeKey}:${stepKey}`,
    body: {
      kind: 'UpdateNode',
      node: nodeId,
      role: change.role ?? null,
      availability: change.availability ?? null,
      setLabels: change.setLabels ?? [],
      removeLabels: change.removeLabels ?? [],
      ...(change.ifVersion !== undefined && { ifVersion: change.ifVersion }),
    },
    expectations: toExpectations(clusterId, nodeId, { ...change, details }),
  };
};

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
    /**
     * Sends the change and waits until it is observed.
     * @param isApplied tests each read for the desired state. It is also called with the node alone, as its
     * agent read it after the write, except for a role change, which involves the other managers.
     * @returns false if the node was already in that state, so that nothing was written.
     * @throws Failure NODE_NOT_FOUND, NOT_OBSERVED, OUTCOME_UNKNOWN, CLUSTER_UNREACHABLE, or the engine's
     * error.
     */
    apply: async (
      run: Run,
      clusterId: string,
      nodeId: string,
      change: NodeChange,
      isApplied: (node: NodeObservation, state?: FreshRead) => boolean,
      observeTimeoutMs: number = 30_000,
      hooks: ObserveHooks = {},
    ): Promise<boolean> => {
      const before = requireCluster(deps.clusters, clusterId).nodes.get(nodeId);
      const recordObserved = (after: NodeObservation | undefined, at: Date): void => {
        run.observed(at);
        if (before && after) run.changed(nodeId, diffValues(pickUserFields(before), pickUserFields(after)));
      };
      let writtenNode: SingleNodeRead | null = null;
      let isChanged = true;
      const isOutcomeUnknown = await run.step('update', nodeId, async (setDetail) => {
        const command = toUpdateCommand(clusterId, nodeId, change);
        const completion = await changeThroughManager(deps, run, clusterId, command, setDetail);
        const { outcome, seen: afterwards } = completion;
        isChanged = completion.outcome !== 'DONE' || completion.result?.changed !== false;
        if (change.role === undefined && afterwards !== undefined)
          writtenNode = await read.publishWrittenNode(clusterId, nodeId, afterwards);
        return outcome === 'UNKNOWN';
      });
      await run.step('observe', nodeId, async (setDetail) => {
        if (writtenNode && isApplied(writtenNode.node)) {
          recordObserved(writtenNode.node, writtenNode.at);
          return;
        }
        const startedMs = run.clock.monotonicMs();
        let missing = false;
        let last: NodeObservation | undefined;
        const state = await waitFor(
          run,
          async () => {
            const fresh = await read.fresh(clusterId).catch(ignoreFailure);
            const node = fresh?.nodes.find(({ id }) => id === nodeId);
            missing = fresh !== null && !node;
            if (fresh && node && isApplied(node, fresh)) return fresh;
            const failure = hooks.findFailure?.();
            if (failure) throw failure;
            last = node ?? last;
            const reason = node && hooks.explainDelay?.(node, run.clock.monotonicMs() - startedMs);
            if (reason) setDetail(reason);
            return missing ? 'gone' : null;
          },
          { timeoutMs: observeTimeoutMs, intervalMs: 50 },
        );
        run.setUnknown(false);
        if (state === 'gone')
          throw new Failure('NODE_NOT_FOUND', `the cluster no longer has node ${nodeId}`, remedies.listNodes);
        const timeoutFailure = state === null && last && hooks.explainTimeout?.(last);
        if (timeoutFailure) throw timeoutFailure;
        if (state === null)
          throw isOutcomeUnknown
            ? new Failure(
                'OUTCOME_UNKNOWN',
                'the engine did not answer, and the change did not appear',
                'check the node, then decide',
              )
            : new Failure(
                'NOT_OBSERVED',
                'the engine accepted the change, but it did not appear in time',
                'check the node: skep node ls',
              );
        if (hooks.describeResult) setDetail(hooks.describeResult(state));
        recordObserved(
          state.nodes.find(({ id }) => id === nodeId),
          state.began,
        );
      });
      return isChanged;
    },
  };
};
