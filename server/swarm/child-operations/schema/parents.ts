// The fields that link a fleet document, undo, rebuild, replacement or decommission with the operations of its steps.

import { AuditRecordRef } from '../../../audit/schema/record.ts';
import { builder, withPermission } from '../../../graphql/builder.ts';
import type { Context } from '../../../graphql/context.ts';
import type { Operation } from '../../../operations/operation.ts';
import { OperationRef } from '../../../operations/schema/operation.ts';
import { findVisibleOperation, isOperationVisible } from '../../../operations/schema/visible-operations.ts';

/** The steps on one page share the read of their parent, which can be large. */
const pendingReads = new WeakMap<Context, Map<string, Promise<Operation | null>>>();

const readParent = (context: Context, id: string): Promise<Operation | null> => {
  const reads = pendingReads.get(context) ?? new Map<string, Promise<Operation | null>>();
  const read = reads.get(id) ?? findVisibleOperation(context, id).finally(() => reads.delete(id));
  pendingReads.set(context, reads.set(id, read));
  return read;
};

/** Audit records, and the events of earlier versions, do not have the parent of their operation. */
export const findParent = async (
  context: Context,
  { operationId, reason }: { operationId: string | null; reason: string | null },
): Promise<Operation | null> => {
  // Every child has a reason.
  if (reason === null) return null;
  const [child] = await context.db.sql.all<{ parentId: string | null }>(
    'SELECT "parentId" FROM "Operation" WHERE "id" = ?',
    [operationId],
  );
  return child?.parentId ? readParent(context, child.parentId) : null;
};

const description =
  'The fleet document, undo, rebuild, replacement, decommission or revocation of access of which this is a step. Null if there is none, if it was deleted, or if you may not see it.';

builder.objectField(AuditRecordRef, 'parentOperationId', (t) =>
  t.id({
    nullable: true,
    description,
    resolve: async (row, _, context) => (await findParent(context, row))?.id,
  }),
);

builder.objectFields(OperationRef, (t) => ({
  parentOperationId: t.id({
    nullable: true,
    description,
    resolve: async ({ id, reason }, _, context) =>
      (await findParent(context, { operationId: id, reason }))?.id,
  }),
  children: t.field({
    type: [OperationRef],
    ...withPermission(
      'operation:read',
      'The operations that a fleet document, undo, rebuild, replacement, decommission or revocation of access started, in order. Empty for other operations.',
    ),
    resolve: async ({ id }, _, context) =>
      (await context.operations.listChildren(id)).filter((child) => isOperationVisible(context, child)),
  }),
}));
