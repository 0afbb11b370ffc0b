// Provides all clusters and their problems. They are queried once and shared by the navigation, the overview
// and the search.
import { createContext, type ReactNode, useContext, useMemo } from 'react';
import { SituationDocument, type SituationQuery } from '../../generated/documents.ts';
import { useLiveQuery } from '../live/live.tsx';
import type { ApiError } from '../live/transport.ts';
import { compareNames } from '../ui/columns.ts';

export type ClusterSummary = SituationQuery['clusters'][number];
export type ProblemSummary = SituationQuery['problems'][number];

export type Situation = {
  /** Sorted by the severity of their problems, worst first, then by name. */
  clusters: readonly ClusterSummary[];
  /** Sorted by severity, worst first. */
  problems: readonly ProblemSummary[];
  isLoading: boolean;
  errors: readonly ApiError[];
  reload: () => void;
};

const SituationContext = createContext<Situation | null>(null);

const severityWeights = { ERROR: 10_000, WARNING: 1, NOTE: 0 } as const;

export const SituationProvider = ({ children }: { children: ReactNode }) => {
  const { data, errors, loading, reload } = useLiveQuery(
    SituationDocument,
    {},
    { topics: ['cluster', 'node', 'problem'] },
  );
  const { clusters, problems } = useMemo(() => {
    const problems = data?.problems ?? [];
    const getProblemWeight = ({ id }: ClusterSummary): number =>
      problems.reduce(
        (sum, { clusterId, severity }) => sum + (clusterId === id ? severityWeights[severity] : 0),
        0,
      );
    const clusters = (data?.clusters ?? [])
      .map((cluster) => [getProblemWeight(cluster), cluster] as const)
      .sort(
        ([weightA, clusterA], [weightB, clusterB]) =>
          weightB - weightA || compareNames(clusterA.name, clusterB.name),
      )
      .map(([, cluster]) => cluster);
    return { clusters, problems };
  }, [data]);
  return (
    <SituationContext.Provider value={{ clusters, problems, errors, reload, isLoading: loading }}>
      {children}
    </SituationContext.Provider>
  );
};

export const useSituation = (): Situation => {
  const situation = useContext(SituationContext);
  if (!situation) throw new Error('useSituation outside of a SituationProvider');
  return situation;
};
