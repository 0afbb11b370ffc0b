// Finds the operation that a repeated request refers to by its idempotency key.

import type { Clock } from '../../shared/clock.ts';
import { Failure } from '../platform/failure.ts';
import { hashInput } from './input.ts';
import type { Operation } from './operation.ts';
import type { OperationRunner } from './operation-runner.ts';
import type { OperationStore } from './store.ts';

const keyLifetimeMs = 24 * 3_600_000;
/**
 * To show progress, `skep` repeats its request with `waitSeconds: 0`. Such a repetition that crosses the refusal must
 * not start the change, because `skep` then reports that nothing was changed.
 */
const progressRaceMs = 5_000;

export const createIdempotencyLookup =
  ({
    store,
    runner,
    rehashInput,
    clock,
  }: {
    store: OperationStore;
    runner: Pick<OperationRunner, 'findActive'>;
    rehashInput: (hash: string) => string;
    clock: Clock;
  }) =>
  /**
   * Returns the earlier operation with the same idempotency key, unless the key has expired, or a retry can help after
   * its refusal.
   * @param input is used to match operations of earlier versions, which hashed it without an HMAC key.
   */
  async (operation: Operation, input: unknown = null, waitMs = 0): Promise<Operation | null> => {
    if (operation.idempotencyKey === null) return null;
    const found = await store.findByKey(operation.actor.id, operation.action, operation.idempotencyKey);
    if (!found) return null;
    const nowMs = clock.now().getTime();
    const isRetry =
      found.state === 'REFUSED' &&
      found.failure?.retryable &&
      (waitMs > 0 || nowMs - (found.endedAt?.getTime() ?? 0) > progressRaceMs);
    if (isRetry || nowMs - found.startedAt.getTime() > keyLifetimeMs) {
      await store.releaseKey(found.id);
      return null;
    }
    if (found.inputHash !== operation.inputHash && found.inputHash !== rehashInput(hashInput(input, null)))
      throw new Failure(
        'IDEMPOTENCY_CONFLICT',
        `operation ${found.id} already used this idempotency key with other input`,
        'use a new key for each new request',
      );
    return runner.findActive(found.id) ?? found;
  };
