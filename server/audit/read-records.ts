// Reads audit records in sequence order, using the best index for the filter.
import type { AuditRecord } from '../../prisma/generated/client.ts';
import type { ColumnValue, PreparedRead } from '../platform/database/prepared-sql.ts';
import { mapInSlices } from '../platform/time-slices.ts';
import { buildConditions, type RecordFilter, type SqlCondition } from './filter.ts';

export type RecordQuery = {
  filter: RecordFilter | null | undefined;
  /** The ids of the visible clusters. Null means all, including records of no cluster. */
  scope: readonly string[] | null;
  /** Exclusive bounds for the sequence number. Null means unbounded. */
  above: number | null;
  below: number | null;
  order: 'asc' | 'desc';
  take: number;
};

/**
 * Returns the FROM clause and its sequence number column. The target index is preferred, because one node has
 * few of all the records. It is not used with an actor, action or operation filter, which may match fewer
 * still.
 */
const chooseSource = (
  filter: RecordFilter | null | undefined,
): { from: string; seq: string; joinConditions: SqlCondition[] } => {
  const [target] = [filter?.target].flat();
  const records = { from: '"AuditRecord" record', seq: 'record."seq"' };
  if (target == null) return { ...records, joinConditions: [] };
  if (filter?.actor != null || filter?.action != null || filter?.operation != null)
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

/** Supports one target. `readRecords` splits a filter with several. */
export const buildRecordQuery = ({
  filter,
  scope,
  above,
  below,
  order,
  take,
}: RecordQuery): { text: string; values: ColumnValue[] } => {
  const { from, seq, joinConditions } = chooseSource(filter);
  const conditions = [...joinConditions, ...buildConditions(filter, scope)];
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

export const readRecords = async (sql: PreparedRead, query: RecordQuery): Promise<AuditRecord[]> => {
  const bySeq = new Map<number, Omit<AuditRecord, 'at'> & { at: string }>();
  await mapInSlices(splitFilter(query.filter ?? {}), async (filter) => {
    const { text, values } = buildRecordQuery({ ...query, filter });
    for (const row of await sql.all<Omit<AuditRecord, 'at'> & { at: string }>(text, values))
      bySeq.set(row.seq, row);
  });
  return [...bySeq.values()]
    .sort((a, b) => (query.order === 'asc' ? a.seq - b.seq : b.seq - a.seq))
    .slice(0, query.take)
    .map((row) => ({ ...row, at: new Date(row.at) }));
};
