// Merges the changes and outages of a machine, and the gaps that concern it, into one list.
import {
  getRootOperationId,
  type HistoryEntry,
  withoutJoinLabels,
} from '../../../shared/activity/join-labels.ts';
import { groupBy } from '../../../shared/group-by.ts';

type Dated = { at: string; clusterId: string };
type Period = Dated & { endedAt: string | null };

export type TimelineItem<Change, Outage, Gap> =
  (Change & { type: 'change' }) | (Outage & { type: 'outage' }) | (Gap & { type: 'gap' });

const getEndMs = ({ endedAt }: Period): number =>
  endedAt === null ? Number.POSITIVE_INFINITY : Date.parse(endedAt);

/**
 * Returns the items newest first. A gap belongs to a cluster, so it is left out if it lies before or after all that
 * is known of the machine there.
 * @param membership the machine's current one, from the time of its join.
 */
export const mergeTimeline = <Change extends Dated, Outage extends Period, Gap extends Period>(
  changes: readonly Change[],
  outages: readonly Outage[],
  gaps: readonly Gap[],
  membership: Dated | null,
): TimelineItem<Change, Outage, Gap>[] => {
  const known: Period[] = [
    ...changes.map(({ at, clusterId }) => ({ at, clusterId, endedAt: at })),
    ...outages,
    ...(membership ? [{ ...membership, endedAt: null }] : []),
  ];
  const concernsMachine = (gap: Gap): boolean => {
    const inCluster = known.filter(({ clusterId }) => clusterId === gap.clusterId);
    return (
      inCluster.some(({ at }) => Date.parse(at) <= getEndMs(gap)) &&
      inCluster.some((period) => getEndMs(period) >= Date.parse(gap.at))
    );
  };
  return [
    ...changes.map((change) => ({ ...change, type: 'change' as const })),
    ...outages.map((outage) => ({ ...outage, type: 'outage' as const })),
    ...gaps.filter(concernsMachine).map((gap) => ({ ...gap, type: 'gap' as const })),
  ].sort((a, b) => Date.parse(b.at) - Date.parse(a.at));
};

type Summarized = { summary: string };
type Entry = HistoryEntry &
  Summarized & { id: string; operation: Summarized | null; parentOperation: Summarized | null };

/**
 * Returns one row for each operation with all its steps, at the place of its newest entry. A row of several entries
 * has the sentence of the operation, or that of its newest entry once the operation is deleted.
 * @param entries newest first. The `steps` of a row are oldest first.
 */
export const foldOperations = <Item extends Entry>(entries: readonly Item[]): (Item & { steps: Item[] })[] =>
  [...groupBy(withoutJoinLabels(entries), (entry) => getRootOperationId(entry) ?? entry.id).values()].flatMap(
    (group): (Item & { steps: Item[] })[] => {
      const [newest] = group;
      if (!newest) return [];
      if (group.length === 1) return [{ ...newest, steps: [] }];
      // The steps of one child, such as a move onto this node, are about that child and not about its parent.
      const isOneOperation = group.every(({ operationId }) => operationId === newest.operationId);
      const usesParent = newest.parentOperationId !== null && !isOneOperation;
      const { summary } = (usesParent ? newest.parentOperation : newest.operation) ?? newest;
      const operationId = usesParent ? newest.parentOperationId : newest.operationId;
      return [{ ...newest, summary, operationId, steps: group.toReversed() }];
    },
  );
