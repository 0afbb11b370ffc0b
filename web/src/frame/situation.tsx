// Provides all clusters and their problems. They are queried once and shared by the navigation, the overview
// and the search.
import { createContext, type ReactNode, useContext, useEffect, useMemo, useRef } from 'react';
import { SituationDocument, type SituationQuery, StackSituationDocument } from '../../generated/documents.ts';
import { type LiveQueryResult, useLiveQuery, useLiveStore } from '../live/live.tsx';
import { invalidateAllTopics } from '../live/store.ts';
import type { ApiError } from '../live/transport.ts';
import { hasWholeCluster } from '../session/grants.ts';
import { useViewer } from '../session/viewer.tsx';
import { compareNames } from '../ui/columns.ts';
import { splitReplaced } from './successors.ts';

export type WholeClusterSummary = SituationQuery['clusters'][number];
/** A cluster in which the viewer has only stacks has no counts and no health. */
export type ClusterSummary = Pick<
  WholeClusterSummary,
  'id' | 'name' | 'state' | 'staleSince' | 'servicesStaleSince' | 'successorId'
> &
  Partial<WholeClusterSummary>;
export type ProblemSummary = SituationQuery['problems'][number];

export type Situation = {
  /** Sorted by the severity of their problems, worst first, then by name. Dissolved ones come last. */
  clusters: readonly ClusterSummary[];
  /** The lost clusters that a rebuild has replaced. They are not in `clusters`. */
  replacedClusters: readonly ClusterSummary[];
  /** Sorted by severity, worst first. */
  problems: readonly ProblemSummary[];
  isLoading: boolean;
  errors: readonly ApiError[];
  reload: () => void;
};

const SituationContext = createContext<Situation | null>(null);

const severityWeights = { ERROR: 10_000, WARNING: 1, NOTE: 0 } as const;

export const isWholeCluster = (cluster: ClusterSummary): cluster is WholeClusterSummary =>
  cluster.counts !== undefined;

type SituationData = { clusters: readonly ClusterSummary[]; problems: readonly ProblemSummary[] };

/** Combines the clusters that the viewer has as a whole with those in which the viewer has only stacks. */
const useSituationQuery = (): LiveQueryResult<SituationData> => {
  const { grants } = useViewer();
  const hasClusters = hasWholeCluster(grants);
  const hasStacks = grants.some(({ stacks }) => stacks !== null);
  const whole = useLiveQuery(
    SituationDocument,
    {},
    // The symptoms of a problem change without an event.
    { topics: ['cluster', 'node', 'problem'], pollSeconds: 15, pause: !hasClusters },
  );
  // Grants for stacks receive no events about clusters.
  const all = useLiveQuery(
    StackSituationDocument,
    {},
    { topics: ['cluster', 'problem'], pollSeconds: 30, pause: !hasStacks },
  );
  const merged = useMemo(
    () =>
      all.data && {
        problems: all.data.problems,
        clusters: all.data.clusters.map(
          (cluster) => whole.data?.clusters.find(({ id }) => id === cluster.id) ?? cluster,
        ),
      },
    [all.data, whole.data],
  );
  if (!hasStacks) return whole;
  return {
    data: whole.loading ? undefined : merged,
    errors: all.errors.length > 0 ? all.errors : whole.errors,
    loading: all.loading || whole.loading,
    reload: () => {
      all.reload();
      if (hasClusters) whole.reload();
    },
  };
};

export const SituationProvider = ({ children }: { children: ReactNode }) => {
  const { data, errors, loading, reload } = useSituationQuery();
  const { clusters, replacedClusters, problems } = useMemo(() => {
    const problems = data?.problems ?? [];
    const getProblemWeight = ({ id, state }: ClusterSummary): number =>
      problems.reduce(
        (sum, { clusterId, severity }) => sum + (clusterId === id ? severityWeights[severity] : 0),
        state === 'DISSOLVED' ? -1 : 0,
      );
    const { current, replaced } = splitReplaced(data?.clusters ?? []);
    const clusters = current
      .map((cluster) => [getProblemWeight(cluster), cluster] as const)
      .sort(
        ([weightA, clusterA], [weightB, clusterB]) =>
          weightB - weightA || compareNames(clusterA.name, clusterB.name),
      )
      .map(([, cluster]) => cluster);
    return { clusters, replacedClusters: replaced, problems };
  }, [data]);
  // Some data changes with the state of a cluster, without events of its own: whether it is stale, how many of
  // a service's tasks are lost, and which node a host has.
  const store = useLiveStore();
  const clusterStates = data?.clusters
    .map(({ id, counts, staleSince }) => `${id} ${counts?.nodes} ${counts?.ready} ${staleSince}`)
    .join();
  const lastClusterStates = useRef(clusterStates);
  useEffect(() => {
    const last = lastClusterStates.current;
    lastClusterStates.current = clusterStates;
    if (last !== undefined && last !== clusterStates) store.update(invalidateAllTopics);
  }, [store, clusterStates]);
  return (
    <SituationContext.Provider
      value={{ clusters, replacedClusters, problems, errors, reload, isLoading: loading }}
    >
      {children}
    </SituationContext.Provider>
  );
};

export const useSituation = (): Situation => {
  const situation = useContext(SituationContext);
  if (!situation) throw new Error('useSituation outside of a SituationProvider');
  return situation;
};
