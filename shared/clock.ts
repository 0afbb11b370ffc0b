// The time, as an argument: so that a test can say what time it is, and how fast it passes.
import { setTimeout as pause } from 'node:timers/promises';
import type { Logger } from 'pino';

/** See {@link createClock}. All milliseconds are by this clock. */
export type Clock = {
  /** The wall clock: for what is recorded and shown. It can jump. */
  now(): Date;
  /** Milliseconds, with fractions, since some moment in the past: for how long something took. It never goes back. */
  monotonicMs(): number;
  /** Runs `act` once, `ms` from now, which may be years; does not keep the process alive. @returns what cancels it. */
  after(ms: number, act: () => void): () => void;
  /** Runs `act` every `ms`; does not keep the process alive. @returns what stops it. */
  every(ms: number, act: () => void): () => void;
  /** Resolves after `ms` or when the signal is aborted, never rejects. */
  delay(ms: number, signal?: AbortSignal): Promise<void>;
  /**
   * How long to wait for others who need `ms` at most. Agents and engines do not get faster with the clock: they have
   * `realMs` of real time, or all of `ms` if that is less. @param realMs @default 10 seconds
   */
  workTimeoutMs(ms: number, realMs?: number): number;
};

/** The longest time that Node's setTimeout takes: 24.8 days. */
const longestTimerMs = 2_147_483_647;
const leastPatienceMs = 10_000;

/**
 * The clock of this machine.
 * @param speed at 10 every duration takes a tenth of the time, and dates run ten times as fast. For tests.
 * @param since when dates began to run so fast, in milliseconds since 1970: processes with the same one agree on the date.
 */
export const createClock = ({ speed = 1, since = Date.now() } = {}): Clock => ({
  now: () => new Date(since + (Date.now() - since) * speed),
  monotonicMs: () => performance.now() * speed,
  after: (ms, act) => {
    let timer: NodeJS.Timeout;
    const arm = (leftMs: number): void => {
      const isLong = leftMs > longestTimerMs;
      timer = setTimeout(
        () => (isLong ? arm(leftMs - longestTimerMs) : act()),
        Math.min(leftMs, longestTimerMs),
      );
      timer.unref();
    };
    arm(ms / speed);
    return () => clearTimeout(timer);
  },
  every: (ms, act) => {
    const timer = setInterval(act, ms / speed).unref();
    return () => clearInterval(timer);
  },
  delay: (ms, signal) => pause(ms / speed, undefined, { signal }).catch(() => undefined),
  workTimeoutMs: (ms, realMs = leastPatienceMs) => Math.max(ms, Math.min(ms, realMs) * speed),
});

/**
 * The clock that SKEP_CLOCK_SPEED asks for.
 * @param spec the speed, such as `10`, or `10@` and the `since` of {@link createClock}. Null or undefined: real time.
 * @throws Error when it is neither.
 */
export const clockOf = (spec: string | null | undefined, log: Pick<Logger, 'warn'>): Clock => {
  if (spec == null) return createClock();
  const [, speed, since] = /^(\d+(?:\.\d+)?)(?:@(\d+))?$/.exec(spec) ?? [];
  if (!Number(speed))
    throw new Error(
      `SKEP_CLOCK_SPEED: '${spec}' is not a speed such as 10, or 10@ and milliseconds since 1970`,
    );
  log.warn({ speed: Number(speed) }, 'THE CLOCK RUNS AT ANOTHER SPEED: for tests; never in production');
  return createClock({ speed: Number(speed), ...(since === undefined ? {} : { since: Number(since) }) });
};
