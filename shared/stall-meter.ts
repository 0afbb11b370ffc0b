// Measures how long this process has been stalled: blocked by its own work, or not scheduled on a busy machine.
import { setInterval } from 'node:timers';

const tickMs = 20;
/** A longer time without a turn of the event loop is a stall. */
const maxGapMs = 100;

/** Tests replace `performance.now` to freeze a server's time, and its timers must keep running then. */
const { bigint: readNanoseconds } = process.hrtime;

let lastReadMs: number | null = null;
let stalledMs = 0;

/**
 * Splits the real time into milliseconds in which the process ran, and in which it was stalled. The first call starts
 * a timer, which serves the whole process and does not keep it alive.
 */
export const readStallMeter = (): { runningMs: number; stalledMs: number } => {
  const nowMs = Number(readNanoseconds()) / 1e6;
  if (lastReadMs === null) setInterval(readStallMeter, tickMs).unref();
  else stalledMs += Math.max(0, nowMs - lastReadMs - maxGapMs);
  lastReadMs = nowMs;
  return { runningMs: nowMs - stalledMs, stalledMs };
};
