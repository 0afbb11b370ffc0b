// An injectable clock, so that tests can control the time and how fast it passes.
import { setTimeout as pause } from 'node:timers/promises';
import type { Logger } from 'pino';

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
const minRealTimeoutMs = 10_000;

/**
 * Creates a clock based on the system time.
 * @param speed is for tests: at 10, every duration takes a tenth of the time and dates advance ten times as
 * fast.
 * @param since when dates started to advance at that speed, in milliseconds since the Unix epoch. Processes
 * with the same value agree on the date.
 */
export const createClock = ({ speed = 1, since = Date.now() } = {}): Clock => ({
  now: () => new Date(since + (Date.now() - since) * speed),
  monotonicMs: () => performance.now() * speed,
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
    arm(ms / speed);
    return () => clearTimeout(timer);
  },
  every: (ms, callback) => {
    const timer = setInterval(callback, ms / speed).unref();
    return () => clearInterval(timer);
  },
  delay: (ms, signal) => pause(ms / speed, undefined, { signal }).catch(() => undefined),
  workTimeoutMs: (ms, realMs = minRealTimeoutMs) => Math.max(ms, Math.min(ms, realMs) * speed),
});

/**
 * Creates the clock that SKEP_CLOCK_SPEED describes.
 * @param spec a speed such as `10`, optionally followed by `@` and the `since` of {@link createClock}. Null
 * or undefined means real time.
 * @throws Error if the spec is invalid.
 */
export const createClockFromSpec = (spec: string | null | undefined, log: Pick<Logger, 'warn'>): Clock => {
  if (spec == null) return createClock();
  const [, speed, since] = /^(\d+(?:\.\d+)?)(?:@(\d+))?$/.exec(spec) ?? [];
  if (!Number(speed))
    throw new Error(
      `SKEP_CLOCK_SPEED: '${spec}' is not a speed such as 10, or 10@ and milliseconds since 1970`,
    );
  log.warn({ speed: Number(speed) }, 'THE CLOCK RUNS AT ANOTHER SPEED: for tests; never in production');
  return createClock({ speed: Number(speed), ...(since === undefined ? {} : { since: Number(since) }) });
};
