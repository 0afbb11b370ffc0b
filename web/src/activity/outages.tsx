// The outages of nodes, and the gaps in what Skep saw. They are shown between the records of the audit log.
import { type OutageFilter, OutagesDocument } from '../../generated/documents.ts';
import { useLiveQuery } from '../live/live.tsx';
import { useHasWholeCluster } from '../session/viewer.tsx';

/** `at` is its start. A gap has no `node`. */
export type Outage = {
  id: string;
  at: string;
  endedAt: string | null;
  summary: string;
  node?: { id: string; name: string };
};

/** No event reports an outage itself, and the summary of an ongoing one ages. */
const pollSeconds = 10;

/** Returns them newest first. `hasMore` means that older ones in the range are missing. */
export const useOutages = (
  { first, withGaps = false, ...filter }: OutageFilter & { first: number; withGaps?: boolean },
  isPaused = false,
): { outages: Outage[]; hasMore: boolean } => {
  const { cluster = null, since = null, until = null } = filter;
  const pause = !useHasWholeCluster(cluster ?? undefined) || isPaused;
  const variables = { filter, gapFilter: { cluster, since, until }, withGaps, first };
  const { data } = useLiveQuery(OutagesDocument, variables, { topics: ['node'], pollSeconds, pause });
  if (pause || !data) return { outages: [], hasMore: false };
  const { outages, observationGaps: gaps } = data;
  return {
    outages: mergeByTime(
      outages.edges.map(({ node: { nodeId, machineName, ...outage } }) => ({
        ...outage,
        node: { id: nodeId, name: machineName },
      })),
      gaps?.edges.map(({ node }) => node) ?? [],
    ),
    hasMore: outages.pageInfo.hasNextPage || (gaps?.pageInfo.hasNextPage ?? false),
  };
};

/** Merges lists into one, newest first. */
export const mergeByTime = <A extends { at: string }, B extends { at: string }>(
  first: readonly A[],
  second: readonly B[],
): (A | B)[] => [...first, ...second].sort((a, b) => Date.parse(b.at) - Date.parse(a.at));
