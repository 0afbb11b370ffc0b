// Decides when an operation is saved: progress is debounced, state that must not be lost is written
// immediately, the outcome is written once, and an unchanged operation is not written at all.
import { setTimeout as delay } from 'node:timers/promises';
import { isDeepStrictEqual } from 'node:util';
import type { Clock } from '../../shared/clock.ts';
import { Failure } from '../platform/failure.ts';
import type { Log } from '../platform/log.ts';
import type { ActiveOperation } from './active-operation.ts';
import { isLargeOperation, type Operation } from './operation.ts';
import type { OperationOutcome } from './outcome.ts';
import { OperationStoppedError } from './run.ts';
import type { OperationStore } from './store.ts';

const recordRetryMs = 500;
/** The number of attempts to store state that the operation cannot continue without. */
const maxPersistAttempts = 10;
/**
 * Most steps take less than this. Debouncing helps because the outcome has to wait for every progress write.
 */
const progressDebounceMs = 100;
/** Saving a large operation that often would keep the server busy, and fill the event log with copies of it. */
const largeProgressDebounceMs = 1_000;

/** @param stopping is aborted when the server stops. Nothing is saved after that. */
export const createOperationSaving = ({
  store,
  stopping,
  clock,
  log,
}: {
  store: OperationStore;
  stopping: AbortSignal;
  clock: Clock;
  log: Log;
}) => {
  /**
   * Runs one save at a time; changes during a save are written by the next one. Progress is debounced,
   * because later progress or the outcome includes it. So is the change from QUEUED to RUNNING, which the
   * first command also implies. Any other state change is written immediately, even during a debounce.
   */
  const createSaver = (active: Omit<ActiveOperation, 'save'>) => {
    const { operation } = active;
    const canDebounce = (): boolean =>
      operation.state === active.lastSaved.state ||
      (operation.state === 'RUNNING' && active.lastSaved.state === 'QUEUED');
    let isDirty = false;
    let saving: Promise<void> | null = null;
    /** The callers that wait for the next write, which is therefore not debounced. */
    const waiters: (() => void)[] = [];
    let endDebounce = (): void => undefined;
    const debounce = (): Promise<void> =>
      new Promise((resolve) => {
        const timer = setTimeout(
          resolve,
          isLargeOperation(operation) ? largeProgressDebounceMs : progressDebounceMs,
        );
        endDebounce = () => {
          clearTimeout(timer);
          resolve();
        };
      });
    const write = async (ended: boolean, unsaved: Operation | null = null): Promise<void> => {
      await active.recorded;
      // A clone has plain prototypes, which the objects of a GraphQL input lack.
      if (!ended && isDeepStrictEqual(operation, active.lastSaved, { skipPrototype: true })) return;
      const snapshot = structuredClone(operation);
      await store.save(snapshot, { previous: active.lastSaved, unsaved, ended });
      active.lastSaved = snapshot;
    };
    const saveWhileDirty = async (): Promise<void> => {
      while (isDirty && !stopping.aborted) {
        if (waiters.length === 0 && canDebounce()) await debounce();
        if (!isDirty || stopping.aborted) break;
        isDirty = false;
        const served = waiters.splice(0);
        await write(false).catch((error: unknown) =>
          log.warn({ err: error, operation: operation.id }, 'progress not saved'),
        );
        for (const resolve of served) resolve();
      }
      for (const resolve of waiters.splice(0)) resolve();
      // Reset synchronously, so that a later `save` starts a new loop.
      saving = null;
    };
    /** With `now`, this resolves after the next write, and does not wait for progress that follows it. */
    const save = (now = false): Promise<void> => {
      if (stopping.aborted) return saving ?? Promise.resolve();
      isDirty = true;
      const written = now ? new Promise<void>((resolve) => waiters.push(resolve)) : null;
      saving ??= saveWhileDirty();
      if (now || !canDebounce()) endDebounce();
      return written ?? saving;
    };
    /**
     * Writes the final state together with the outcome record. No progress is saved in between, so the state
     * never appears without its outcome.
     */
    const close = async (outcome: OperationOutcome): Promise<void> => {
      isDirty = false;
      endDebounce();
      await saving;
      await active.recorded;
      active.isFinishing = true;
      const unsaved = operation.state === active.lastSaved.state ? null : structuredClone(operation);
      // An operation that never started has overridden nothing.
      if (operation.state === 'QUEUED') operation.overriddenChecks = undefined;
      Object.assign(operation, outcome, { endedAt: clock.now() });
      for (;;) {
        if (stopping.aborted) throw new OperationStoppedError();
        try {
          await write(true, unsaved);
          return;
        } catch (error) {
          log.error(
            { err: error, operation: operation.id },
            'an outcome could not be recorded; trying again',
          );
          await delay(recordRetryMs);
        }
      }
    };
    return { save, close };
  };

  /** Saves until the stored operation has the current plan and locks, and shows whether it has started. */
  const keep = async (active: ActiveOperation): Promise<void> => {
    const { operation, save } = active;
    const isStored = (): boolean =>
      (active.lastSaved.state === 'QUEUED') === (operation.state === 'QUEUED') &&
      active.lastSaved.isIntentDeferred === operation.isIntentDeferred &&
      isDeepStrictEqual(active.lastSaved.plan, operation.plan) &&
      isDeepStrictEqual(active.lastSaved.locks, operation.locks);
    for (let attempt = 0; attempt < maxPersistAttempts; attempt += 1) {
      await save(true);
      if (isStored()) return;
      stopping.throwIfAborted();
      await delay(recordRetryMs);
    }
    throw new Failure(
      'DATABASE_UNAVAILABLE',
      `the server could not save operation ${operation.id}`,
      'check the server’s disk, then try again',
    );
  };

  return { createSaver, persist: keep };
};
