// An injectable clock, so that tests can control the time and how fast it passes.
import { setTimeout as pause } from 'node:timers/promises';

/** See {@link createClock}. All durations are measured by this clock. */
export type Clock = {
  /** Returns the wall-clock time, for records and display. It can jump. */
  now(): Date;
  /**
   * Returns fractional milliseconds since an arbitrary point, for measuring durations. It never decreases.
   */
  monotonicMs(): number;
  /**
   * Runs `callback` once after `ms`, which may be years. The timer does not keep the process alive.
   * @returns a function that cancels it.
   */
  after(ms: number, callback: () => void): () => void;
  /**
   * Runs `callback` every `ms`. The timer does not keep the process alive.
   * @returns a function that stops it.
   */
  every(ms: number, callback: () => void): () => void;
  /** Resolves after `ms` or when the signal is aborted. It never rejects. */
  delay(ms: number, signal?: AbortSignal): Promise<void>;
  /**
   * Returns the timeout for external work that takes up to `ms`. Agents and engines do not speed up with this
   * clock, so they get at least `realMs` of real time, or `ms` if that is less.
   * @param realMs defaults to 10 seconds.
   */
  workTimeoutMs(ms: number, realMs?: number): number;
};

/** The maximum delay that Node's setTimeout accepts: 24.8 days. */
const maxTimerMs = 2_147_483_647;

/** Creates a clock that follows the system time. */
export const createClock = (): Clock => ({
  // Tests move the date of a process by replacing Date.now, which `new Date()` does not call.
  now: () => new Date(Date.now()),
  monotonicMs: () => performance.now(),
  after: (ms, callback) => {
    let timer: NodeJS.Timeout;
    const arm = (remainingMs: number): void => {
      const isLong = remainingMs > maxTimerMs;
      timer = setTimeout(
        () => (isLong ? arm(remainingMs - maxTimerMs) : callback()),
        Math.min(remainingMs, maxTimerMs),
      );
      timer.unref();
    };
    arm(ms);
    return () => clearTimeout(timer);
  },
  every: (ms, callback) => {
    const timer = setInterval(callback, ms).unref();
    return () => clearInterval(timer);
  },
  delay: (ms, signal) => pause(ms, undefined, { signal }).catch(() => undefined),
  workTimeoutMs: (ms) => ms,
});
