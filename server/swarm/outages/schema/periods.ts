// What the queries for outages and gaps share: their scope, time range and pages.
import type { Context } from '../../../graphql/context.ts';
import { type KeysetArgs, type Page, paginateByKeyset } from '../../../graphql/pagination.ts';
import type { TimeRange } from '../../../platform/time-range.ts';

type PeriodFilter = TimeRange & { cluster?: string | null | undefined };
type Period = { id: string; startedAt: Date };

export const periodFilterDescriptions = {
  cluster: 'Default: all clusters that you can see, also dissolved ones.',
  since: 'Only those that were ongoing at this time or later.',
  until: 'Only those that started before this time.',
} as const;

/** Returns null for all clusters. The ids include those of dissolved and forgotten clusters. */
export const listVisibleClusterIds = (
  { scopeOf, requester }: Context,
  cluster: string | null | undefined,
): string[] | null => {
  const scope = scopeOf(requester);
  if (cluster == null) return scope && [...scope];
  return scope === null || scope.includes(cluster) ? [cluster] : [];
};

const toKey = ({ startedAt, id }: Period): string => `${startedAt.toISOString()} ${id}`;
const parseKey = (key: string): Period => {
  const [time = '', id = ''] = key.split(' ');
  return { startedAt: new Date(time), id };
};
const isKey = (value: unknown): value is string =>
  typeof value === 'string' &&
  /^\d{4}-\S+ [\da-f-]{36}$/.test(value) &&
  !Number.isNaN(parseKey(value).startedAt.getTime());

const toBound = (key: string | null, operator: 'gt' | 'lt') => {
  if (key === null) return {};
  const { startedAt, id } = parseKey(key);
  return {
    // The database starts its search of the index at a bound only if that is outside of the OR.
    startedAt: { [`${operator}e`]: startedAt },
    OR: [{ startedAt: { [operator]: startedAt } }, { id: { [operator]: id } }],
  };
};

const toQuery = (
  clusterIds: string[] | null,
  { since, until }: PeriodFilter,
  {
    above,
    below,
    order,
    take,
  }: { above: string | null; below: string | null; order: 'asc' | 'desc'; take: number },
) => ({
  where: {
    ...(clusterIds && { clusterId: { in: clusterIds } }),
    ...(until && { startedAt: { lt: until } }),
    AND: [
      // A period that spans both times would meet the other conditions, although the range is empty.
      since && until && since > until ? { id: { in: [] } } : {},
      since ? { OR: [{ endedAt: null }, { endedAt: { gte: since } }] } : {},
      toBound(above, 'gt'),
      toBound(below, 'lt'),
    ],
  },
  orderBy: [{ startedAt: order }, { id: order }],
  take,
});

/** Returns a page of the periods that the caller may see, latest start first. */
export const paginatePeriods = <T extends Period>(
  context: Context,
  filter: PeriodFilter,
  page: KeysetArgs,
  findMany: (query: ReturnType<typeof toQuery>) => Promise<T[]>,
): Promise<Page<T>> =>
  paginateByKeyset<T, string>(page, 100, toKey, isKey, (range) =>
    findMany(toQuery(listVisibleClusterIds(context, filter.cluster), filter, range)),
  );
