// Reads who changed the availability, role and labels of a node.
import type { NodeChange as Row } from '../../../prisma/generated/client.ts';
import { redact, redactText } from '../../../shared/redact.ts';
import { hasReleasedPrefix, withoutParentId } from '../../../shared/step-reason.ts';
import type { Actor } from '../../audit/actor.ts';
import type { AuditBackfill } from '../../audit/backfill.ts';
import type { Database } from '../../platform/database/database.ts';
import type { ColumnValue } from '../../platform/database/prepared-sql.ts';
import type { Change } from '../../platform/events/event.ts';
import { membershipFields, type NodeSetting } from '../clusters/changes/history-entry.ts';
import { readParentOperation } from './history-parent.ts';
import type { NodeView } from './node.ts';

export type NodeChangeEntry = Change & {
  seq: number;
  at: Date;
  field: NodeSetting;
  actor: Actor;
  /** The mutation, or null if the change was made outside Skep. */
  action: string | null;
  reason: string | null;
  operationId: string | null;
  parentId: string | null;
};

type NodeState = Pick<NodeView, 'id' | 'clusterId' | 'version' | 'availability' | 'role'>;
type ChangeQuery = {
  fields: readonly NodeSetting[] | null;
  /** Exclusive bounds for `seq`. */
  above?: number | null;
  below?: number | null;
  maxVersion?: number;
  order: 'asc' | 'desc';
  take: number;
};

const toEntry = (row: Omit<Row, 'at'> & { at: string }): NodeChangeEntry => ({
  ...redact(JSON.parse(row.changeJson) as Change),
  seq: row.seq,
  at: new Date(row.at),
  field: row.field as NodeSetting,
  actor: JSON.parse(row.actorJson),
  action: row.action,
  reason: row.reason && redactText(row.reason),
  operationId: row.operationId,
  parentId: row.parentId,
});

export const createNodeChangeHistory = ({ db, backfill }: { db: Database; backfill: AuditBackfill }) => {
  const withOwnReason = async (entry: NodeChangeEntry): Promise<NodeChangeEntry> =>
    !hasReleasedPrefix(entry.reason) && (await readParentOperation(db.sql, entry))
      ? { ...entry, reason: withoutParentId(entry.reason) }
      : entry;

  const read = async (node: NodeState, query: ChangeQuery): Promise<NodeChangeEntry[]> => {
    const fields = query.fields && [...new Set(query.fields)];
    if (fields?.length === 0) return [];
    const conditions = ['"nodeId" = ?', '"clusterId" = ?'];
    const values: ColumnValue[] = [node.id, node.clusterId];
    const addCondition = (text: string, ...added: ColumnValue[]): void => {
      conditions.push(text);
      values.push(...added);
    };
    if (fields) addCondition(`"field" IN (${fields.map(() => '?').join()})`, ...fields);
    else addCondition('"field" NOT IN (?, ?, ?)', ...membershipFields);
    if (query.above != null) addCondition('"seq" > ?', query.above);
    if (query.below != null) addCondition('"seq" < ?', query.below);
    if (query.maxVersion !== undefined) addCondition('"version" <= ?', query.maxVersion);
    const rows = await db.sql.all<Parameters<typeof toEntry>[0]>(
      `SELECT * FROM "NodeChange" WHERE ${conditions.join(' AND ')} ORDER BY "seq" ${query.order} LIMIT CAST(? AS INTEGER)`,
      [...values, query.take],
    );
    return Promise.all(rows.map(toEntry).map(withOwnReason));
  };

  return {
    /** @throws Failure BUSY while the audit log of an earlier version is being indexed. */
    list: async (node: NodeState, query: ChangeQuery): Promise<NodeChangeEntry[]> => {
      await backfill.waitUntilComplete();
      return read(node, query);
    },
    /**
     * Returns the change that gave this state of the node its availability or role, or null if none is known.
     * @throws Failure BUSY as `list`.
     */
    findLast: async (node: NodeState, field: 'AVAILABILITY' | 'ROLE'): Promise<NodeChangeEntry | null> => {
      const query = { fields: [field], maxVersion: node.version, order: 'desc', take: 1 } as const;
      const wasComplete = backfill.isComplete();
      let [last] = await read(node, query);
      if (!last && !wasComplete) {
        await backfill.waitUntilComplete();
        [last] = await read(node, query);
      }
      // A change that led to another value means that a later one was missed. Its actor would be the wrong answer.
      return last && last.new === (field === 'ROLE' ? node.role : node.availability) ? last : null;
    },
  };
};
