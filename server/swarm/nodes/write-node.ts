// Writes one node through a manager, then polls until the change is observed.

import type { Run } from '../../operations/action.ts';
import { waitFor } from '../../operations/wait.ts';
import { diffValues } from '../../platform/changes.ts';
import { Failure, ignoreFailure } from '../../platform/failure.ts';
import { remedies } from '../../platform/remedies.ts';
import type { ExpectationDetails } from '../clusters/changes/attribution.ts';
import { pickUserFields } from '../clusters/changes/node-changes.ts';
import { requireCluster } from '../clusters/find.ts';
import { changeThroughManager, type ManagerChange } from '../clusters/managers/change-through-manager.ts';
import type { ManagerDeps } from '../clusters/managers/query-manager.ts';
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

/** A null value removes a label. */
export const listWrittenValues = (change: NodeChange): { path: string; value: string | null }[] => [
  ...(change.role ? [{ path: 'role', value: change.role.toUpperCase() }] : []),
  ...(change.availability ? [{ path: 'availability', value: change.availability.toUpperCase() }] : []),
  ...(change.setLabels ?? []).map(({ key, value }) => ({ path: `labels.${key}`, value })),
  ...(change.removeLabels ?? []).map((key) => ({ path: `labels.${key}`, value: null })),
];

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
    // The watcher would otherwise record these changes as external.
    expectations: listWrittenValues(change).map((value) => ({
      clusterId,
      subjectId: nodeId,
      details,
      ...value,
    })),
  };
};

/**
 * Tests each read for the desired state. It is also called with the node alone, as its agent read it after the write,
 * except for a role change, which involves the other managers.
 */
export type IsApplied = (node: NodeObservation, state?: FreshRead) => boolean;

/**
 * @returns CONFLICT if nothing was written because of `ifVersion`.
 * @throws Failure NODE_NOT_FOUND, NOT_OBSERVED, OUTCOME_UNKNOWN, CLUSTER_UNREACHABLE, or the engine's error.
 */
export const writeNode = async (
  { read, ...deps }: ManagerDeps & { read: ClusterReader },
  run: Run,
  clusterId: string,
  nodeId: string,
  change: NodeChange,
  isApplied: IsApplied,
  observeTimeoutMs: number = 30_000,
  hooks: ObserveHooks = {},
): Promise<'CHANGED' | 'UNCHANGED' | 'CONFLICT'> => {
  const before = requireCluster(deps.clusters, clusterId).nodes.get(nodeId);
  const recordObserved = (after: NodeObservation | undefined, at: Date): void => {
    run.observed(at);
    if (!before || !after || !isChanged) return;
    // Other clients may have changed other values of the node at the same time.
    const paths = new Set(listWrittenValues(change).map(({ path }) => path));
    const changes = diffValues(pickUserFields(before), pickUserFields(after));
    run.changed(
      nodeId,
      changes.filter(({ path }) => paths.has(path)),
    );
  };
  let writtenNode: SingleNodeRead | null = null;
  let isChanged = true;
  let isConflict = false;
  const isOutcomeUnknown = await run.step('update', nodeId, async (setDetail) => {
    const command = toUpdateCommand(clusterId, nodeId, change);
    const completion = await changeThroughManager(deps, run, clusterId, command, setDetail);
    const { outcome, seen: afterwards } = completion;
    isChanged = completion.outcome !== 'DONE' || completion.result?.changed !== false;
    isConflict =
      completion.outcome === 'DONE' &&
      !isChanged &&
      (change.ifVersion ?? completion.result?.version) !== completion.result?.version;
    if (change.role === undefined && afterwards !== undefined)
      writtenNode = await read.publishWrittenNode(clusterId, nodeId, afterwards);
    return outcome === 'UNKNOWN';
  });
  if (isConflict) return 'CONFLICT';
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
  return isChanged ? 'CHANGED' : 'UNCHANGED';
};
