// Reads a page of audit records in sequence order, and serves other callers while it searches.
import type { AuditRecord } from '../../prisma/generated/client.ts';
import { intersectStackScopes } from '../../shared/grants.ts';
import type { PreparedRead } from '../platform/database/prepared-sql.ts';
import { toIndexedStack } from '../platform/indexed-stack.ts';
import { createSlicer } from '../platform/time-slices.ts';
import { type RecordFilter, toTagConditions } from './filter.ts';
import { type RecordRow, readBatch, type Search } from './record-batches.ts';
import { type AuditScope, listStackRecords, listWholeClusters } from './scope.ts';
import { narrowByTime, type SeqRange } from './time-blocks.ts';

export type RecordQuery = {
  filter: RecordFilter | null | undefined;
  scope: AuditScope;
  /** Exclusive bounds for the sequence number. Null means unbounded. */
  above: number | null;
  below: number | null;
  order: 'asc' | 'desc';
  take: number;
};

/** An index returns records in order for one value only. With several, the database would sort all matches. */
const splitFilter = (filter: RecordFilter): Pick<Search, 'filter' | 'target'>[] => {
  const { target, action, actions } = filter;
  if (target != null) return [target].flat().map((id) => ({ filter, target: id }));
  if (actions == null || action != null) return [{ filter, target: null }];
  return [...new Set(actions)].map((name) => ({
    filter: { ...filter, action: name, actions: null },
    target: null,
  }));
};

/** Newer keys come first, because their records usually fill the newest page and leave little to search. */
const splitActors = ({ createdKeys = [], ...filter }: RecordFilter): RecordFilter[] => [
  filter,
  ...createdKeys.toReversed().map((actor) => ({ ...filter, actor })),
];

/** Returns each combination of one tag from every list. */
const splitTags = (filter: RecordFilter): string[][] =>
  toTagConditions(filter).required.reduce<string[][]>(
    (combinations, tags) =>
      combinations.flatMap((chosen) => [...new Set(tags)].map((tag) => [...chosen, tag])),
    [[]],
  );

/** Leaves out the parts of the scope that cannot have a record of the filter's stack. */
const splitScope = (scope: AuditScope, filter: RecordFilter): Pick<Search, 'stack' | 'clusterIds'>[] =>
  [{ stack: null, clusterIds: listWholeClusters(scope) }, ...listStackRecords(scope)].flatMap((part) => {
    const stacks = intersectStackScopes(
      part.stack === null ? null : [part.stack],
      filter.stack == null ? null : [filter.stack],
    );
    const stack = toIndexedStack(stacks?.[0]);
    const isEmpty = part.clusterIds?.length === 0 || (stacks !== null && stack === null);
    return isEmpty ? [] : [{ stack, clusterIds: part.clusterIds }];
  });

/** Records that are appended during the search are left out, because only some of its parts would find them. */
const findRange = async (sql: PreparedRead, { filter, above, below }: RecordQuery): Promise<SeqRange> => {
  const [log] = await sql.all<{ first: number | null; last: number | null }>(
    'SELECT (SELECT min("seq") FROM "AuditRecord") AS "first", (SELECT max("seq") FROM "AuditRecord") AS "last"',
  );
  const [first, end] = [log?.first ?? 1, (log?.last ?? 0) + 1];
  return {
    above: Math.max(first - 1, above ?? first - 1, (filter?.fromSeq ?? first) - 1),
    below: Math.min(end, below ?? end, filter?.toSeq ?? end),
  };
};

export const readRecords = async (sql: PreparedRead, query: RecordQuery): Promise<AuditRecord[]> => {
  const { order, take } = query;
  const filter = query.filter ?? {};
  const scopes = splitScope(query.scope, filter);
  const tagCombinations = splitTags(filter);
  const searches = splitActors(filter)
    .flatMap(splitFilter)
    .flatMap((part) =>
      tagCombinations.flatMap((tags) => scopes.map((scope) => ({ ...part, ...scope, tags, order }))),
    );
  const yieldIfDue = createSlicer();
  let page: RecordRow[] = [];

  const addToPage = (rows: readonly RecordRow[]): void => {
    page = [...new Map([...page, ...rows].map((row) => [row.seq, row])).values()]
      .sort((a, b) => (order === 'asc' ? a.seq - b.seq : b.seq - a.seq))
      .slice(0, take);
  };

  /** Once the page is full, only the records before its last one matter. Returns null if none is left. */
  const trimToPage = (range: SeqRange | null): SeqRange | null => {
    if (range === null) return null;
    const lastSeq = page[take - 1]?.seq;
    let { above, below } = range;
    if (lastSeq !== undefined && order === 'asc') below = Math.min(below, lastSeq);
    if (lastSeq !== undefined && order === 'desc') above = Math.max(above, lastSeq);
    return below - above > 1 ? { above, below } : null;
  };

  const ranges = await narrowByTime(sql, await findRange(sql, query), filter);
  for (const range of order === 'asc' ? ranges : ranges.toReversed())
    for (const search of searches)
      for (let remaining = trimToPage(range); remaining !== null;) {
        await yieldIfDue();
        const { rows, rest } = await readBatch(sql, search, remaining, take);
        if (rows.length > 0) addToPage(rows);
        remaining = trimToPage(rest);
      }
  return page.map((row) => ({ ...row, at: new Date(row.at) }));
};
