// Merges the changes and outages of a machine, and the gaps that concern it, into one list.

type Dated = { at: string; clusterId: string };
type Period = Dated & { endedAt: string | null };

export type TimelineItem<Change, Outage, Gap> =
  | (Change & { type: 'change' })
  | (Outage & { type: 'outage' })
  | (Gap & { type: 'gap' });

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
