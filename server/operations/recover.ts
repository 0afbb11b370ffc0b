// Takes over the operations that an earlier process left open.
import type { Clock } from '../../shared/clock.ts';
import { failpoint } from '../platform/failpoints.ts';
import { Failure, toFailureInfo } from '../platform/failure.ts';
import type { Operation } from './operation.ts';
import type { OperationStore } from './store.ts';
import { markOverridden } from './validation.ts';

/**
 * Days may have passed and another server may have finished the operation,
 * so it can be neither resumed nor reported as succeeded or failed.
 */
const markUnresolved = async (store: OperationStore, operation: Operation, endedAt: Date): Promise<void> => {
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

/** @param restored true if the database was restored from a backup. All open operations then end as UNRESOLVED. */
export const recoverOperations = async (
  store: OperationStore,
  clock: Clock,
  resume: (operation: Operation) => void,
  restored = false,
): Promise<void> => {
  await failpoint('recovery.begun');
  for (const operation of await store.listOpen()) {
    // Skep 0.6.0 and earlier stored only the checks that failed.
    const failed = operation.overrides.filter((check) =>
      operation.guards.some(({ guard }) => guard === check),
    );
    if (operation.state !== 'QUEUED') markOverridden(operation, failed);
    if (restored) {
      await markUnresolved(store, operation, clock.now());
      continue;
    }
    // The operation runs again from the top and starts these steps again.
    const endedAt = clock.now().toISOString();
    for (const step of operation.steps.filter(({ state }) => state === 'RUNNING'))
      Object.assign(step, {
        state: 'FAILED',
        detail: 'the server restarted',
        waitReason: undefined,
        summary: undefined,
        awaitedAction: undefined,
        endedAt,
      });
    resume(operation);
  }
};
