// When an operation is saved: its progress now and then, what must not be lost at once, and its outcome, written once.
import { setTimeout as delay } from 'node:timers/promises';
import { isDeepStrictEqual } from 'node:util';
import type { Clock } from '../../shared/clock.ts';
import { Failure } from '../platform/failure.ts';
import type { Log } from '../platform/log.ts';
import type { OperationOutcome } from './ending.ts';
import type { ActiveOperation } from './live.ts';
import type { Operation } from './operation.ts';
import { OperationStoppedError } from './run.ts';
import type { OperationStore } from './store.ts';

const recordRetryMs = 500;
/** How often it is tried to store what has to be stored before anybody goes on. */
const keepTries = 10;
/** Most changes take less than this from step to step: each save of progress is a write that their outcome waits for. */
const progressMs = 100;

/** @param stopping aborted when the server stops: nothing is saved any more. */
export const createSaving = ({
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
   * One save at a time; what changes meanwhile is written by the next. Progress waits a moment for more of it, and for the
   * outcome, which holds it too, and so does the beginning, which its first command tells as well. Another state is written
   * at once, also when progress is waiting.
   */
  const createSaver = (live: Omit<ActiveOperation, 'save'>) => {
    const { operation } = live;
    const mayWait = (): boolean =>
      operation.state === live.lastSaved.state ||
      (operation.state === 'RUNNING' && live.lastSaved.state === 'QUEUED');
    let wanted = false;
    let saving: Promise<void> | null = null;
    let hurry = (): void => undefined;
    const more = (): Promise<void> =>
      new Promise((resolve) => {
        const timer = setTimeout(resolve, progressMs);
        hurry = () => {
          clearTimeout(timer);
          resolve();
        };
      });
    const write = async (ended: boolean, unsaved: Operation | null = null): Promise<void> => {
      await live.recorded;
      const copy = structuredClone(operation);
      await store.save(copy, { previous: live.lastSaved, unsaved, ended });
      live.lastSaved = copy;
    };
    const save = (now = false): Promise<void> => {
      wanted = true;
      saving ??= (async () => {
        while (wanted && !stopping.aborted) {
          if (mayWait()) await more();
          if (!wanted || stopping.aborted) break;
          wanted = false;
          await write(false).catch((error: unknown) =>
            log.warn({ err: error, operation: operation.id }, 'progress not saved'),
          );
        }
        // At once: what is wanted after this begins a new one.
        saving = null;
      })();
      if (now || !mayWait()) hurry();
      return saving;
    };
    /** The final state is told only with its outcome: nothing is saved between the two. */
    const close = async (ending: OperationOutcome): Promise<void> => {
      wanted = false;
      hurry();
      await saving;
      await live.recorded;
      live.isFinishing = true;
      const unsaved = operation.state === live.lastSaved.state ? null : structuredClone(operation);
      Object.assign(operation, ending, { endedAt: clock.now() });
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

  /** Until it is stored as it stands: that it has begun, its plan and locks too. */
  const keep = async (live: ActiveOperation): Promise<void> => {
    const { operation, save } = live;
    const isStored = (): boolean =>
      (live.lastSaved.state === 'QUEUED') === (operation.state === 'QUEUED') &&
      isDeepStrictEqual(live.lastSaved.plan, operation.plan) &&
      isDeepStrictEqual(live.lastSaved.locks, operation.locks);
    for (let tried = 0; tried < keepTries; tried += 1) {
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

  return { createSaver, keep };
};
