// Collects what an operation changed per object, from its own record or those of its child operations.

import type { Operation } from '../../../operations/operation.ts';
import type { Change } from '../../../platform/events/event.ts';
import { isDescriptiveChange } from '../../../swarm/services/descriptive-changes.ts';

/** If several operations changed one object, the first old value and the last new value are used. */
export type ChangedObject = {
  kind: string;
  id: string;
  name: string;
  clusterId: string;
  changes: Change[];
  /** In chronological order. */
  operations: Operation[];
};

/** Returns the operation itself, or the children that made its changes. The other parents cannot be undone. */
export const findLeafOperations = async (
  operation: Operation,
  listChildren: (id: string) => Promise<Operation[]>,
): Promise<Operation[]> => {
  const isParent = operation.action === 'applyFleet' || operation.action === 'undoOperation';
  const children = isParent ? await listChildren(operation.id) : [];
  return children.length > 0 ? children : [operation];
};

const mergeChanges = (earlier: readonly Change[], later: readonly Change[]): Change[] => {
  const byPath = new Map(earlier.map((change) => [change.path, change]));
  for (const change of later)
    byPath.set(change.path, { ...change, old: (byPath.get(change.path) ?? change).old });
  return [...byPath.values()];
};

export const collectChangedObjects = (leaves: readonly Operation[]): ChangedObject[] => {
  const objects = new Map<string, ChangedObject>();
  for (const leaf of leaves)
    for (const { kind, id, name } of leaf.targets) {
      if (id === null) continue;
      // A failed update records what it attempted. Only the stored versions show what is left of that.
      const isAttempt = leaf.action === 'updateService' && leaf.state === 'FAILED';
      const objectChanges = (isAttempt ? [] : leaf.changes)
        .filter(({ path }) => path.startsWith(`${id}.`))
        .map((change) => ({ ...change, path: change.path.slice(id.length + 1) }))
        // These have no values to restore. Undo takes the environment from a stored spec.
        .filter((change) => !isDescriptiveChange(change));
      const before = objects.get(id);
      objects.set(id, {
        kind,
        id,
        name,
        clusterId: leaf.clusterId ?? '',
        changes: mergeChanges(before?.changes ?? [], objectChanges),
        operations: [...(before?.operations ?? []), leaf],
      });
    }
  return [...objects.values()];
};
