// The fields that link a fleet document, undo, rebuild or replacement with the operations of its steps.
import { isOpen } from '../../../../shared/operation-states.ts';
import { parseParentId } from '../../../../shared/step-reason.ts';
import { AuditRecordRef } from '../../../audit/schema/record.ts';
import { builder, withPermission } from '../../../graphql/builder.ts';
import type { Context } from '../../../graphql/context.ts';
import type { Operation } from '../../../operations/operation.ts';
import { getChildOperationId, OperationRef } from '../../../operations/schema/operation.ts';
import { findVisibleOperation } from '../../../operations/schema/visible-operations.ts';
import type { ChildRecord } from '../child-operation.ts';

type Child = { operationId: string | null; reason: string | null; requestId: string | null };

/** Fleet documents and undos store their children in the plan, also in versions whose steps did not name them. */
const listChildIds = ({ plan, steps }: Operation): string[] => {
  const begun = Object.values((plan as { begun?: Record<string, ChildRecord> } | null)?.begun ?? {});
  return [
    ...new Set([...begun.map(({ id }) => id), ...steps.map(getChildOperationId)].flatMap((id) => id ?? [])),
  ];
};

/** The steps on one page share the read of their parent, which can be large. */
const pendingReads = new WeakMap<Context, Map<string, Promise<Operation | null>>>();

const readParent = (context: Context, id: string): Promise<Operation | null> => {
  const reads = pendingReads.get(context) ?? new Map<string, Promise<Operation | null>>();
  const read = reads.get(id) ?? findVisibleOperation(context, id).finally(() => reads.delete(id));
  pendingReads.set(context, reads.set(id, read));
  return read;
};

export const findParent = async (context: Context, child: Child): Promise<Operation | null> => {
  const id = parseParentId(child.reason);
  const parent = id === undefined ? null : await readParent(context, id);
  if (!parent || child.operationId === null) return null;
  // An open parent learns the id of a step only after the step has begun.
  const isStarting = isOpen(parent.state) && parent.requestId === child.requestId;
  return isStarting || listChildIds(parent).includes(child.operationId) ? parent : null;
};

const description =
  'The fleet document, undo, rebuild, replacement or decommission of which this is a step. Null if there is none, if it was deleted, or if you may not see it.';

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
    resolve: async ({ id, reason, requestId }, _, context) =>
      (await findParent(context, { operationId: id, reason, requestId }))?.id,
  }),
  children: t.field({
    type: [OperationRef],
    ...withPermission(
      'operation:read',
      'The operations that a fleet document, undo, rebuild, replacement or decommission started, in order. Empty for other operations.',
    ),
    resolve: async (operation, _, context) => {
      const found = await Promise.all(listChildIds(operation).map((id) => findVisibleOperation(context, id)));
      return found.filter((child) => child !== null);
    },
  }),
}));
