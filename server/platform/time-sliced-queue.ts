// A task queue that uses only a few milliseconds of each event loop iteration, so that a burst from many
// peers blocks no other work.
import { setImmediate } from 'node:timers/promises';

const maxAcceptDelayMs = 25;

/**
 * @param maxMs the time budget per iteration, including the microtasks that the tasks trigger.
 * @param onError is called when a task throws.
 */
export const createTimeSlicedQueue = (maxMs: number, onError: (error: unknown) => void) => {
  let waiting: (() => void)[] = [];
  let sliceEndMs = 0;
  let isSliceOpen = false;
  let isDraining = false;
  let hasNewConnections = false;

  const run = (task: () => void): void => {
    try {
      task();
    } catch (error) {
      onError(error);
    }
  };

  /** The time budget starts with the first task of an iteration. */
  const startSlice = async (): Promise<void> => {
    isSliceOpen = true;
    sliceEndMs = performance.now() + maxMs;
    await setImmediate();
    isSliceOpen = false;
  };

  const waitForNextSlice = async (): Promise<void> => {
    const deadlineMs = performance.now() + maxAcceptDelayMs;
    do {
      hasNewConnections = false;
      await setImmediate();
    } while (hasNewConnections && performance.now() < deadlineMs);
    sliceEndMs = performance.now() + maxMs;
  };

  const drain = async (): Promise<void> => {
    isDraining = true;
    while (waiting.length > 0) {
      const batch = waiting;
      waiting = [];
      for (const task of batch) {
        // Yield to pending microtasks first, including those that the previous task triggered.
        await null;
        if (hasNewConnections || performance.now() >= sliceEndMs) await waitForNextSlice();
        run(task);
      }
    }
    isDraining = false;
  };

  return {
    /**
     * Runs the task at once if there is budget left and the queue is empty. Tasks run in the order in which
     * they were added.
     */
    add: (task: () => void) => {
      if (!isSliceOpen) void startSlice();
      if (!isDraining && !hasNewConnections && performance.now() < sliceEndMs) return run(task);
      waiting.push(task);
      if (!isDraining) void drain();
    },
    /**
     * Reports an accepted connection. More may be pending, and libuv accepts only one per event loop
     * iteration (https://github.com/libuv/libuv/pull/3696). Tasks therefore wait for an iteration without a
     * new connection, or at most `maxAcceptDelayMs`.
     */
    notifyNewConnection: (): void => {
      hasNewConnections = true;
    },
  };
};
