// Finds the larger change that a history entry is a part of: the parent of its operation, or a move.
import { parseParentId } from '../../../shared/step-reason.ts';
import type { AuditTarget } from '../../audit/record.ts';
import type { PreparedRead } from '../../platform/database/prepared-sql.ts';

/** `action` is null, and `targets` is empty, once the audit records of the step are sealed. */
export type ParentOperation = { id: string; action: string | null; targets: readonly AuditTarget[] };

type Entry = { operationId: string | null; parentId: string | null; reason: string | null };

/**
 * Entries up to 0.4.0 name their parent only in the reason. A caller can imitate that, but not the request id that a
 * step shares with its parent. Once the audit records of the step are sealed, only its reason is left.
 */
export const readParentOperation = async (
  sql: PreparedRead,
  { operationId, parentId, reason }: Entry,
): Promise<ParentOperation | null> => {
  const id = parentId ?? parseParentId(reason);
  if (id === undefined) return null;
  const [record] = await sql.all<{ action: string | null; targetsJson: string | null }>(
    // A fleet document can have thousands of targets, and only those of a decommission are needed.
    `SELECT p."action", CASE WHEN p."action" = 'decommissionNodes' THEN p."targetsJson" END AS "targetsJson" FROM "AuditRecord" s LEFT JOIN "AuditRecord" p ON p."operationId" = ? AND p."requestId" = s."requestId" WHERE s."operationId" = ? LIMIT 1`,
    [id, operationId],
  );
  if (parentId === null && record?.action === null) return null;
  return { id, action: record?.action ?? null, targets: JSON.parse(record?.targetsJson ?? '[]') };
};

/** Returns the names of the services that an operation moves. They are unknown once its audit records are sealed. */
export const readMovedServices = async (
  sql: PreparedRead,
  { operationId, action }: { operationId: string | null; action: string | null },
): Promise<string[]> => {
  if (action !== 'moveService' && action !== 'finishMove') return [];
  const [record] = await sql.all<{ targetsJson: string }>(
    'SELECT "targetsJson" FROM "AuditRecord" WHERE "operationId" = ? LIMIT 1',
    [operationId],
  );
  const targets: AuditTarget[] = JSON.parse(record?.targetsJson ?? '[]');
  return targets.filter(({ kind }) => kind === 'SERVICE').map(({ name }) => name);
};
