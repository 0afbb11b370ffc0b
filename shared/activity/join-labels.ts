// Finds the entries of a node's history that only repeat a label of its join.
import { isPinLabel } from '../service-pins.ts';

/** The sentence of a join names this many labels, and counts the others. */
export const maxJoinLabels = 3;

export type HistoryEntry = {
  kind: string;
  nodeId: string;
  operationId: string | null;
  parentOperationId: string | null;
  labelKey: string | null;
  new: string | null;
  labels: readonly { key: string; value: string }[] | null;
};

/** Returns the id of the operation that a user started, or null for a change with docker. */
export const getRootOperationId = ({ operationId, parentOperationId }: HistoryEntry): string | null =>
  parentOperationId ?? operationId;

const toKey = (entry: HistoryEntry, key: string | null, value: string | null): string =>
  JSON.stringify([getRootOperationId(entry), entry.nodeId, key, value]);

/** Leaves out the labels that the sentence of a join among these entries names. */
export const withoutJoinLabels = <Item extends HistoryEntry>(entries: readonly Item[]): Item[] => {
  const named = new Set(
    entries.flatMap((entry) =>
      (entry.operationId === null ? [] : (entry.labels ?? []))
        .filter(({ key }) => !isPinLabel(key))
        .slice(0, maxJoinLabels)
        .map(({ key, value }) => toKey(entry, key, value)),
    ),
  );
  return entries.filter(
    (entry) => entry.kind !== 'LABEL' || !named.has(toKey(entry, entry.labelKey, entry.new)),
  );
};
