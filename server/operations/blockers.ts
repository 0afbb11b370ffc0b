// Decides what a caller learns about the operation that holds one of its locks.

import type { AnyAction } from './action.ts';
import type { ActiveOperation } from './active-operation.ts';
import { createWaitWarning } from './locks.ts';
import type { Operation, Warning } from './operation.ts';
import { canAccessOperation, type OperationPrincipals } from './operation-access.ts';

/** @returns null if the actor of the waiting operation may not see the blocker. */
export const toVisibleBlocker = (
  principals: OperationPrincipals,
  blocker: Operation | undefined,
  waiting: Operation | undefined,
): Operation | null => {
  if (!blocker) return null;
  const isHidden =
    waiting &&
    principals.isLimitedToStacks(waiting.actor) &&
    !canAccessOperation(principals, waiting.actor, 'operation:read', blocker);
  return isHidden ? null : blocker;
};

/** The writes of a pin are too brief to mention. */
export const warnOfLockOwners = (
  principals: OperationPrincipals,
  action: AnyAction,
  dryRun: Operation,
  owners: readonly ActiveOperation[],
): Warning[] => {
  const blocker = owners.find(
    ({ operation, isFinishing }) =>
      !isFinishing &&
      operation.id !== dryRun.parentId &&
      !operation.traits?.writesPins &&
      !action.interrupts?.(operation),
  )?.operation;
  return blocker ? [createWaitWarning(blocker.id, toVisibleBlocker(principals, blocker, dryRun))] : [];
};
