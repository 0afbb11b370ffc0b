// Reads audit records in sequence order, using the best index for the filter.
import type { AuditRecord } from '../../prisma/generated/client.ts';
import { intersectStackScopes } from '../../shared/grants.ts';
import type { ColumnValue, PreparedRead } from '../platform/database/prepared-sql.ts';
import { toIndexedStack } from '../platform/indexed-stack.ts';
import { mapInSlices } from '../platform/time-slices.ts';
import { buildConditions, type RecordFilter, type SqlCondition } from './filter.ts';
import { type AuditScope, listStackRecords, listWholeClusters, toStackCondition } from './scope.ts';

export type RecordQuery = {
  filter: RecordFilter | null | undefined;
  scope: AuditScope;
  /** Exclusive bounds for the sequence number. Null means unbounded. */
  above: number | null;
  below: number | null;
  order: 'asc' | 'desc';
  take: number;
};

type RecordSource = { from: string; seq: string; joinConditions: SqlCondition[] };

/**
 * Returns the FROM clause and its sequence number column. The target index is preferred, because one node has
 * few of all the records. Unless the target is rare, it is not used with an actor, action or operation filter,
 * which may match fewer still.
 */
const chooseSource = (filter: RecordFilter | null | undefined, isRareTarget: boolean): RecordSource => {
  const [target] = [filter?.target].flat();
  const records = { from: '"AuditRecord" record', seq: 'record."seq"' };
  if (target == null) return { ...records, joinConditions: [] };
  if (!isRareTarget && (filter?.actor != null || filter?.action != null || filter?.operation != null))
    return {
      ...records,
      joinConditions: [
        [
          'EXISTS (SELECT 1 FROM "AuditTarget" target WHERE target."targetId" = ? AND target."seq" = record."seq")',
          target,
        ],
      ],
    };
  return {
    // CROSS JOIN forces SQLite to use this table order (https://www.sqlite.org/lang_select.html).
    from: '"AuditTarget" target CROSS JOIN "AuditRecord" record',
    seq: 'target."seq"',
    joinConditions: [
      ['record."seq" = target."seq" AND target."targetId" = ?', target],
      // A record can name the same id twice, as two kinds of target.
      [
        'NOT EXISTS (SELECT 1 FROM "AuditTarget" other WHERE other."seq" = target."seq" AND other."targetId" = target."targetId" AND other."kind" < target."kind")',
      ],
    ],
  };
};

/** The stack index is preferred, unless a target or an operation matches fewer records. */
const chooseStackSource = (
  filter: RecordFilter | null | undefined,
  stack: string,
  isRareTarget: boolean,
): RecordSource => {
  const [text, ...values] = toStackCondition(stack);
  const join = `record."seq" = owner."seq" AND ${text}`;
  if (filter?.target == null && filter?.operation == null)
    return {
      from: '"AuditStack" owner CROSS JOIN "AuditRecord" record',
      seq: 'owner."seq"',
      joinConditions: [[join, ...values]],
    };
  const source = chooseSource(filter, isRareTarget);
  const exists: SqlCondition = [`EXISTS (SELECT 1 FROM "AuditStack" owner WHERE ${join})`, ...values];
  return { ...source, joinConditions: [...source.joinConditions, exists] };
};

/** Supports one target, and either whole clusters or one stack. `readRecords` splits other queries. */
export const buildRecordQuery = (
  { filter, scope, above, below, order, take }: RecordQuery,
  isRareTarget = false,
): { text: string; values: ColumnValue[] } => {
  const [limit] = listStackRecords(scope);
  const stacks = intersectStackScopes(
    limit ? [limit.stack] : null,
    filter?.stack == null ? null : [filter.stack],
  );
  const stack = toIndexedStack(stacks?.[0]);
  const { from, seq, joinConditions } =
    stack === null ? chooseSource(filter, isRareTarget) : chooseStackSource(filter, stack, isRareTarget);
  const conditions = [
    ...joinConditions,
    ...buildConditions(filter, limit?.clusterIds ?? listWholeClusters(scope)),
  ];
  if (stacks !== null && stack === null) conditions.push(['FALSE']);
  if (above !== null) conditions.push([`${seq} > ?`, above]);
  if (below !== null) conditions.push([`${seq} < ?`, below]);
  const where = conditions.map(([text]) => text).join(' AND ') || 'TRUE';
  return {
    text: `SELECT record.* FROM ${from} WHERE ${where} ORDER BY ${seq} ${order} LIMIT ?`,
    values: [...conditions.flatMap(([, ...values]) => values), take],
  };
};

/** An index returns records in order for one value only. With several, the database would sort all matches. */
const splitFilter = (filter: RecordFilter): RecordFilter[] => {
  const { target, action, actions } = filter;
  if (target != null) return [target].flat().map((id) => ({ ...filter, target: id }));
  if (actions == null || action != null) return [filter];
  return [...new Set(actions)].map((name) => ({ ...filter, action: name, actions: null }));
};

const splitScope = (scope: AuditScope): AuditScope[] => [
  listWholeClusters(scope),
  ...listStackRecords(scope).map((part) => [part]),
];

/** Reading this many scattered records takes a few milliseconds. */
const maxRareRecords = 2_000;

/** Returns false where the choice of the index does not depend on it. */
const hasRareTarget = async (
  sql: PreparedRead,
  { target, actor, action, operation }: RecordFilter,
): Promise<boolean> => {
  const [id] = [target].flat();
  if (id == null || operation != null || (actor == null && action == null)) return false;
  const text = 'SELECT "seq" FROM "AuditTarget" WHERE "targetId" = ? LIMIT 1 OFFSET ?';
  return (await sql.all(text, [id, maxRareRecords])).length === 0;
};

export const readRecords = async (sql: PreparedRead, query: RecordQuery): Promise<AuditRecord[]> => {
  const bySeq = new Map<number, Omit<AuditRecord, 'at'> & { at: string }>();
  const queries = splitFilter(query.filter ?? {}).flatMap((filter) =>
    splitScope(query.scope).map((scope) => ({ ...query, filter, scope })),
  );
  await mapInSlices(queries, async (part) => {
    const { text, values } = buildRecordQuery(part, await hasRareTarget(sql, part.filter));
    for (const row of await sql.all<Omit<AuditRecord, 'at'> & { at: string }>(text, values))
      bySeq.set(row.seq, row);
  });
  return [...bySeq.values()]
    .sort((a, b) => (query.order === 'asc' ? a.seq - b.seq : b.seq - a.seq))
    .slice(0, query.take)
    .map((row) => ({ ...row, at: new Date(row.at) }));
};
