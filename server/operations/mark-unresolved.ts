// Ends the open operations of a restored backup.
import { Failure, toFailureInfo } from '../platform/failure.ts';
import type { Operation } from './operation.ts';
import type { OperationStore } from './store.ts';

/**
 * Days may have passed and another server may have finished the operation,
 * so it can be neither resumed nor reported as succeeded or failed.
 */
export const markUnresolved = async (
  store: OperationStore,
  operation: Operation,
  endedAt: Date,
): Promise<void> => {
  const failure = toFailureInfo(
    new Failure(
      'RESTORED',
      'the server was restored from a backup during this operation; its result is unknown, and nothing was sent again',
      'check the result, then decide',
    ),
  );
  const previous = structuredClone(operation);
  const targets = operation.targets.map((target) =>
    target.state === 'PENDING' || target.state === 'RUNNING'
      ? { ...target, state: 'UNKNOWN' as const, failure }
      : target,
  );
  Object.assign(operation, { state: 'UNRESOLVED', failure, targets, endedAt });
  await store.save(operation, { previous, unsaved: null, ended: true });
};
