// Recovers the changes that an operation made before a restart. The operation cannot know them itself, but
// the audit log and undo need them.
import { isDeepStrictEqual } from 'node:util';
import type { Change } from '../platform/events/event.ts';
import type { Log } from '../platform/log.ts';
import type { Operation } from './operation.ts';

/** Returns the changes that the watchers attributed to an operation, in the order they were observed. */
export type FindObservedChanges = (operation: Operation) => Promise<Change[]>;

export const createMergeObservedChanges =
  (findObservedChanges: FindObservedChanges, log: Log) =>
  async (operation: Operation): Promise<void> => {
    const observed = await findObservedChanges(operation).catch((error: unknown) => {
      log.warn({ err: error, operation: operation.id }, 'what it changed before the restart was not found');
      return [];
    });
    const isNew = (change: Change): boolean => !observed.some((other) => isDeepStrictEqual(other, change));
    operation.changes = [...observed, ...operation.changes.filter(isNew)];
  };
