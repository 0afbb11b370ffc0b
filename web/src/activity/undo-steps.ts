// An undo has a record of its own and one for each of its steps. Lists show them as one row.
import type { AuditRecordPartsFragment } from '../../generated/documents.ts';

/** A step keeps its own row if its undo is not in the list. */
export const foldUndoSteps = <Item extends AuditRecordPartsFragment>(
  records: readonly Item[],
): (Item & { steps: Item[] })[] => {
  const operationIds = new Set<string | null>(records.flatMap(({ operationId }) => operationId ?? []));
  return records
    .filter(({ undoOperationId }) => !operationIds.has(undoOperationId))
    .map((record) => ({
      ...record,
      steps: records.filter(
        (step) => step.undoOperationId !== null && step.undoOperationId === record.operationId,
      ),
    }));
};
