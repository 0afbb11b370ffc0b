// When nodes went down and came back. These events are shown between the records of the audit log.
import { Link } from 'wouter';
import { OutagesDocument, type OutagesQuery, type OutagesQueryVariables } from '../../generated/documents.ts';
import { useLiveQuery } from '../live/live.tsx';
import { useHasWholeCluster } from '../session/viewer.tsx';
import { formatTimeSpan } from '../ui/format.ts';

/** `downSince` is set if the node came back and its outage is among the loaded events. */
export type Outage = OutagesQuery['outageEvents']['edges'][number]['node'] & { downSince: string | null };

/** Returns the events newest first. `hasMore` means that older ones in the range are missing. */
export const useOutages = (
  variables: OutagesQueryVariables,
  isPaused = false,
): { outages: Outage[]; hasMore: boolean } => {
  const pause = !useHasWholeCluster(variables.cluster ?? undefined) || isPaused;
  const { data } = useLiveQuery(OutagesDocument, variables, { topics: ['node'], pause });
  const page = pause ? undefined : data?.outageEvents;
  const events = page?.edges.map(({ node }) => node) ?? [];
  const outages = events.map((event, index) => {
    const previous = events.slice(index + 1).find(({ nodeId }) => nodeId === event.nodeId);
    return { ...event, downSince: !event.isDown && previous?.isDown ? previous.at : null };
  });
  return { outages, hasMore: page?.pageInfo.hasNextPage ?? false };
};

export const getOutageKey = ({ nodeId, at, isDown }: Outage): string => `${nodeId} ${at} ${isDown}`;

/** Returns the sentence without its subject. Swarm marks a node as Down late, so the outage itself was longer. */
export const describeOutage = ({ isDown, at, downSince }: Outage): string =>
  isDown
    ? 'went down'
    : `came back${downSince ? ` ${formatTimeSpan(Date.parse(at) - Date.parse(downSince))} after it was marked down` : ''}`;

export const OutageText = ({ outage }: { outage: Outage }) => (
  <>
    <Link href={`/nodes/${outage.nodeId}`}>{outage.hostname}</Link> {describeOutage(outage)}
  </>
);

/** Merges lists into one, newest first. */
export const mergeByTime = <A extends { at: string }, B extends { at: string }>(
  first: readonly A[],
  second: readonly B[],
): (A | B)[] => [...first, ...second].sort((a, b) => Date.parse(b.at) - Date.parse(a.at));
