// A fleet document, undo, rebuild or replacement has a record of its own and one for each of its steps. Lists show
// them as one row.
import { groupBy } from '../../../shared/group-by.ts';
import type { AuditRecordPartsFragment } from '../../generated/documents.ts';

type Step = { parentOperationId: string | null };

/** Leaves out the steps of these operations, which are still running. */
export const withoutStepsOf = <Item extends Step>(
  parents: readonly { id: string }[],
  items: readonly Item[],
): Item[] => items.filter(({ parentOperationId }) => !parents.some(({ id }) => id === parentOperationId));

/** A step keeps its own row if its parent is not in the list. `records` are newest first, and `steps` oldest first. */
export const foldSteps = <Item extends AuditRecordPartsFragment>(
  records: readonly Item[],
): (Item & { steps: Item[] })[] => {
  const operationIds = new Set<string | null>(records.flatMap(({ operationId }) => operationId ?? []));
  const steps = records.filter(({ parentOperationId }) => operationIds.has(parentOperationId));
  const stepsByParent = groupBy(steps.toReversed(), ({ parentOperationId }) => parentOperationId);
  return records
    .filter(({ parentOperationId }) => !operationIds.has(parentOperationId))
    .map((record) => ({ ...record, steps: stepsByParent.get(record.operationId) ?? [] }));
};
