// Measures a delay without the time that a busy machine adds to it.
import { performance } from 'node:perf_hooks';

/**
 * Starts a stopwatch that runs only while this process has nothing to do. It shows that a server inside the test waited
 * for no timer, however long its work took on this machine.
 * @returns a function that reads it, in milliseconds.
 */
export const startIdleStopwatch = (): (() => number) => {
  const start = performance.eventLoopUtilization();
  return () => performance.eventLoopUtilization(start).idle;
};
