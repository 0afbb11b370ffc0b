// Changing one node: the write through a manager, and the reads until the change is seen.

import type { Clock } from '../../../shared/clock.ts';
import { hints } from '../../../shared/hints.ts';
import type { Run } from '../../operations/action.ts';
import { waitFor } from '../../operations/wait.ts';
import { diffValues } from '../../platform/changes.ts';
import { Failure, ignoreFailure } from '../../platform/failure.ts';
import { getWritableCluster, requireCluster } from '../clusters/find.ts';
import type { LeaderlessGuard } from '../clusters/health/leaderless.ts';
import { changeThroughManager, type ManagerChange } from '../clusters/managers/change-through-manager.ts';
import type { ManagerDeps } from '../clusters/managers/query-manager.ts';
import type { ConfirmedRead } from '../clusters/observe/confirmed-read.ts';
import type { NodeObservation } from '../clusters/observe/observation.ts';
import type { ClusterReader, FreshRead, SingleNodeRead } from '../clusters/observe/read.ts';

export type NodeChange = {
  role?: 'worker' | 'manager';
  availability?: 'active' | 'pause' | 'drain';
  setLabels?: readonly { key: string; value: string }[];
  removeLabels?: readonly string[];
};

/** What is made of the reads that do not show the wanted state yet, and of the one that does. */
export type Watching = {
  /** Why waiting on leads nowhere. */
  hopeless?(): Failure | null;
  /** In plain words why it takes its time, for the step. */
  why?(node: NodeObservation, waitedMs: number): string | null;
  /** What became of it when the time is over. @default NOT_OBSERVED */
  late?(node: NodeObservation): Failure | null;
  /** What was seen in the end, for the step. */
  told?(state: FreshRead): string;
};

/** Little more than the watcher takes from read to read: engines without a leader do not answer it. */
const recentMs = 2_500;

export type ChangeNode = ReturnType<typeof createChangeNode>;

const setByPeople = ({ role, availability, labels }: NodeObservation) => ({ role, availability, labels });

/** What the watcher will see of the change, so that it is not taken for somebody else's. */
const expected = (clusterId: string, nodeId: string, change: NodeChange) => {
  const about = { clusterId, subjectId: nodeId };
  return [
    ...(change.role ? [{ ...about, path: 'role', value: change.role.toUpperCase() }] : []),
    ...(change.availability
      ? [{ ...about, path: 'availability', value: change.availability.toUpperCase() }]
      : []),
    ...(change.setLabels ?? []).map(({ key, value }) => ({ ...about, path: `labels.${key}`, value })),
    ...(change.removeLabels ?? []).map((key) => ({ ...about, path: `labels.${key}`, value: null })),
  ];
};

const commandOf = (clusterId: string, nodeId: string, change: NodeChange): ManagerChange<'UpdateNode'> => {
  // Drain and its undoing are two steps of one operation.
  const what = Object.keys(change)
    .sort()
    .map((part) => (part === 'availability' ? `availability=${change.availability}` : part))
    .join('+');
  return {
    step: `update:${nodeId}:${what}:1`,
    body: {
      kind: 'UpdateNode',
      node: nodeId,
      role: change.role ?? null,
      availability: change.availability ?? null,
      setLabels: change.setLabels ?? [],
      removeLabels: change.removeLabels ?? [],
    },
    expectations: expected(clusterId, nodeId, change),
  };
};

export const createChangeNode = ({
  read,
  readConfirmed,
  unlessLeaderless,
  clock,
  ...parts
}: ManagerDeps & {
  read: ClusterReader;
  readConfirmed: ConfirmedRead;
  unlessLeaderless: LeaderlessGuard;
  clock: Clock;
}) => {
  return {
    /** Whether the cluster can be read now. */
    reachable: read.isReachable,
    /** A fresh read that the judge works on. @throws Failure NOT_ADOPTED and what a read throws. */
    readForChange: async (clusterId: string): Promise<FreshRead> => {
      getWritableCluster(parts, clusterId);
      return unlessLeaderless(clusterId, read.fresh(clusterId));
    },
    /**
     * For a change that nothing refuses: as the watcher saw it last, if that was a moment ago; otherwise a fresh read. The
     * agent reads the node itself before it writes. @throws Failure as above.
     */
    seenForChange: async (clusterId: string): Promise<Pick<FreshRead, 'nodes'>> => {
      const { observedAt, readError, nodes } = getWritableCluster(parts, clusterId);
      const isRecent = observedAt !== null && clock.now().getTime() - observedAt.getTime() < recentMs;
      if (isRecent && readError === null) return { nodes: [...nodes.values()] };
      return unlessLeaderless(clusterId, read.fresh(clusterId));
    },
    /** The same for a change of managers. @throws Failure NO_LEADER too, where managers contradict each other. */
    readForRoles: async (clusterId: string): Promise<FreshRead> => {
      getWritableCluster(parts, clusterId);
      return unlessLeaderless(clusterId, readConfirmed(clusterId));
    },
    /**
     * Carries out and observes.
     * @param seen the wanted state, asked of each fresh read; of the node alone, as its agent read it after the write, too,
     * unless its role changes, which others have a part in.
     * @throws Failure NODE_NOT_FOUND, NOT_OBSERVED, OUTCOME_UNKNOWN, CLUSTER_UNREACHABLE, or the engine's.
     */
    apply: async (
      run: Run,
      clusterId: string,
      nodeId: string,
      change: NodeChange,
      seen: (node: NodeObservation, state?: FreshRead) => boolean,
      observeMs: number = 30_000,
      watching: Watching = {},
    ): Promise<void> => {
      const before = requireCluster(parts.clusters, clusterId).nodes.get(nodeId);
      const observed = (after: NodeObservation | undefined, at: Date): void => {
        run.observed(at);
        if (before && after) run.changed(nodeId, diffValues(setByPeople(before), setByPeople(after)));
      };
      let shown: SingleNodeRead | null = null;
      const unknown = await run.step('update', nodeId, async (tell) => {
        const command = commandOf(clusterId, nodeId, change);
        const { outcome, seen: afterwards } = await changeThroughManager(
          parts,
          run,
          clusterId,
          command,
          tell,
        );
        if (change.role === undefined && afterwards !== undefined)
          shown = read.publishWrittenNode(clusterId, nodeId, afterwards);
        return outcome === 'UNKNOWN';
      });
      await run.step('observe', nodeId, async (tell) => {
        if (shown && seen(shown.node)) {
          observed(shown.node, shown.at);
          return;
        }
        const began = run.clock.monotonicMs();
        let missing = false;
        let last: NodeObservation | undefined;
        const state = await waitFor(
          run,
          async () => {
            const fresh = await read.fresh(clusterId).catch(ignoreFailure);
            const node = fresh?.nodes.find(({ id }) => id === nodeId);
            missing = fresh !== null && !node;
            if (fresh && node && seen(node, fresh)) return fresh;
            const hopeless = watching.hopeless?.();
            if (hopeless) throw hopeless;
            last = node ?? last;
            const why = node && watching.why?.(node, run.clock.monotonicMs() - began);
            if (why) tell(why);
            return missing ? 'gone' : null;
          },
          { timeoutMs: observeMs, intervalMs: 50 },
        );
        run.setUnknown(false);
        if (state === 'gone')
          throw new Failure(
            'NODE_NOT_FOUND',
            `the cluster no longer has node ${nodeId}`,
            hints.listNodes.api,
          );
        const late = state === null && last && watching.late?.(last);
        if (late) throw late;
        if (state === null)
          throw unknown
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
        if (watching.told) tell(watching.told(state));
        observed(
          state.nodes.find(({ id }) => id === nodeId),
          state.began,
        );
      });
    },
  };
};
