// Reads the audit records that match a filter in batches. SQLite runs on the main thread, so no statement may examine
// more than a batch, however few records match.
import type { AuditRecord } from '../../prisma/generated/client.ts';
import type { PreparedRead } from '../platform/database/prepared-sql.ts';
import { allOf, buildConditions, type RecordFilter, type SqlCondition, toTagConditions } from './filter.ts';
import { tagKind } from './record-tags.ts';
import { toStackCondition } from './scope.ts';
import type { SeqRange } from './time-blocks.ts';

/** A search with one value for each index. `target`, `stack` and `tags` replace the conditions of the filter. */
export type Search = {
  filter: RecordFilter;
  target: string | null;
  stack: string | null;
  /** The record must have all of them. */
  tags: readonly string[];
  /** Null means all clusters, and records of no cluster. */
  clusterIds: readonly string[] | null;
  order: 'asc' | 'desc';
};

export type RecordRow = Omit<AuditRecord, 'at'> & { at: string };

/** The entries of an index that have a key. Only those of a stack pattern are not ordered by `seq`. */
type Index = { table: string; key: SqlCondition; isUnordered?: boolean };

/** Reading this many scattered records takes a few milliseconds. */
export const batchSize = 2_000;

const recordTable = '"AuditRecord" record';
const targetTable = '"AuditTarget" target';
const stackTable = '"AuditStack" owner';
const primaryKey: Index = { table: recordTable, key: ['TRUE'] };

/** Lists the indexes that contain every match, starting with the one that usually has the fewest entries. */
const listIndexes = ({ filter, target, stack, tags, clusterIds }: Search): Index[] => {
  const { operation = null, actor = null, action = null } = filter;
  const cluster = filter.cluster ?? (clusterIds?.length === 1 ? (clusterIds[0] ?? null) : null);
  const byColumns = (key: RecordFilter): Index => ({
    table: recordTable,
    key: allOf(buildConditions(key, null)),
  });
  const byTarget = (id: string): Index => ({ table: targetTable, key: ['target."targetId" = ?', id] });
  const isPattern = stack?.endsWith('*') ?? false;
  const indexes: Index[] = [];
  if (operation !== null) indexes.push(byColumns({ operation }));
  indexes.push(...tags.map(byTarget));
  if (target !== null) indexes.push(byTarget(target));
  if (stack !== null)
    indexes.push({ table: stackTable, key: toStackCondition(stack), isUnordered: isPattern });
  if (actor !== null || action !== null) indexes.push(byColumns({ actor, action }));
  if (cluster !== null) indexes.push(byColumns({ cluster }));
  if (isPattern) indexes.push({ table: stackTable, key: ['TRUE'] });
  return indexes;
};

const toRangeCondition = ({ above, below }: SeqRange): SqlCondition => [
  '"seq" > ? AND "seq" < ?',
  above,
  below,
];

/**
 * Returns how many sequence numbers at the start of the range one batch of the index covers. Only the index is read.
 * An unordered index covers either all of them or none.
 */
const measureReach = async (
  sql: PreparedRead,
  { table, key, isUnordered }: Index,
  range: SeqRange,
  order: Search['order'],
): Promise<number> => {
  const [where, ...values] = isUnordered ? key : allOf([key, toRangeCondition(range)]);
  const [last] = await sql.all<{ seq: number }>(
    `SELECT "seq" FROM ${table} WHERE ${where} ${isUnordered ? '' : `ORDER BY "seq" ${order}`} LIMIT 1 OFFSET ${batchSize - 1}`,
    values,
  );
  if (!last) return Number.POSITIVE_INFINITY;
  if (isUnordered) return 0;
  return order === 'asc' ? last.seq - range.above : range.below - last.seq;
};

/** Chooses the index whose next batch covers the most of the range. */
const chooseIndex = async (sql: PreparedRead, search: Search, range: SeqRange) => {
  const indexes = listIndexes(search);
  let best = { index: primaryKey, reach: 0 };
  for (const index of indexes.length > 0 ? indexes : [primaryKey]) {
    const reach = await measureReach(sql, index, range, search.order);
    if (reach > best.reach) best = { index, reach };
    if (reach === Number.POSITIVE_INFINITY) break;
  }
  return best;
};

const toTagCondition = (operator: 'EXISTS' | 'NOT EXISTS', tag: string): SqlCondition => [
  `${operator} (SELECT 1 FROM ${targetTable} WHERE target."seq" = record."seq" AND target."kind" = ? AND target."targetId" = ?)`,
  tagKind,
  tag,
];

/** `IS TRUE` hides the conditions from the query planner, which would otherwise choose an index of its own. */
const toMatchCondition = ({ filter, target, stack, tags, clusterIds }: Search): SqlCondition => {
  const conditions = buildConditions(filter, clusterIds);
  if (target !== null)
    conditions.push([
      'EXISTS (SELECT 1 FROM "AuditTarget" target WHERE target."targetId" = ? AND target."seq" = record."seq")',
      target,
    ]);
  for (const tag of tags) conditions.push(toTagCondition('EXISTS', tag));
  for (const tag of toTagConditions(filter).excluded) conditions.push(toTagCondition('NOT EXISTS', tag));
  if (stack !== null) {
    const [text, ...values] = toStackCondition(stack);
    conditions.push([
      `EXISTS (SELECT 1 FROM ${stackTable} WHERE owner."seq" = record."seq" AND ${text})`,
      ...values,
    ]);
  }
  const [text, ...values] = allOf(conditions);
  return [`(${text}) IS TRUE`, ...values];
};

/** Returns the first matches of one batch, and the rest of the range, or null if the batch covered all of it. */
export const readBatch = async (
  sql: PreparedRead,
  search: Search,
  range: SeqRange,
  take: number,
): Promise<{ rows: RecordRow[]; rest: SeqRange | null }> => {
  const { index, reach } = await chooseIndex(sql, search, range);
  const { above, below } = range;
  const [batch, rest] =
    reach === Number.POSITIVE_INFINITY
      ? [range, null]
      : search.order === 'asc'
        ? [
            { above, below: above + reach + 1 },
            { above: above + reach, below },
          ]
        : [
            { above: below - reach - 1, below },
            { above, below: below - reach },
          ];
  const inRange = toRangeCondition(batch);
  const [key, ...keyValues] = index.isUnordered ? index.key : allOf([index.key, inRange]);
  // The subquery needs no column outside its index, so the planner prefers that index to any other.
  const candidates = index === primaryKey ? key : `"seq" IN (SELECT "seq" FROM ${index.table} WHERE ${key})`;
  const [where, ...values] = allOf([
    [candidates, ...keyValues],
    ...(index.isUnordered ? [inRange] : []),
    toMatchCondition(search),
  ]);
  // Without the cast, SQLite compiles the statement again each time its limit is bound.
  const text = `SELECT * FROM ${recordTable} WHERE ${where} ORDER BY "seq" ${search.order} LIMIT CAST(? AS INTEGER)`;
  return { rows: await sql.all<RecordRow>(text, [...values, take]), rest };
};
