// A clock that runs faster than real time, so that tests need not wait as long as users do.
import type { Logger } from 'pino';
import { type Clock, createClock } from './clock.ts';
import { readStallMeter } from './stall-meter.ts';

const minRealTimeoutMs = 10_000;
/** Node's timers can fire this much early. */
const timerToleranceMs = 1;

const systemClock = createClock();

/** @returns a function that returns the real milliseconds that are left. It stands still during a stall. */
const startCountdown = (realMs: number): (() => number) => {
  const endMs = readStallMeter().runningMs + realMs;
  return () => endMs - readStallMeter().runningMs;
};

const startTimer = (realMs: number, callback: () => void): (() => void) => {
  const getRemainingMs = startCountdown(realMs);
  const onTimeout = (): void => {
    const remainingMs = getRemainingMs();
    if (remainingMs > timerToleranceMs) cancel = systemClock.after(remainingMs, onTimeout);
    else callback();
  };
  let cancel = systemClock.after(realMs, onTimeout);
  return () => cancel();
};

/**
 * Creates a clock that does not count the stalls of its process. Otherwise, a stall of one second would use up ten
 * seconds of every deadline.
 * @param speed at 10, every duration takes a tenth of the time and dates advance ten times as fast.
 * @param since when dates started to advance at that speed, in milliseconds since the Unix epoch. Processes with the
 * same value agree on the date, so their dates advance during a stall too.
 */
export const createFastClock = ({ speed, since }: { speed: number; since?: number | undefined }): Clock => {
  const monotonicMs = (): number => (performance.now() - readStallMeter().stalledMs) * speed;
  const originMs = Date.now() - monotonicMs();
  return {
    now: () =>
      new Date(since === undefined ? originMs + monotonicMs() : since + (Date.now() - since) * speed),
    monotonicMs,
    after: (ms, callback) => startTimer(ms / speed, callback),
    every: (ms, callback) => {
      const tick = (): void => {
        cancel = startTimer(ms / speed, tick);
        callback();
      };
      let cancel = startTimer(ms / speed, tick);
      return () => cancel();
    },
    delay: async (ms, signal) => {
      const getRemainingMs = startCountdown(ms / speed);
      await systemClock.delay(ms / speed, signal);
      while (!signal?.aborted && getRemainingMs() > timerToleranceMs)
        await systemClock.delay(getRemainingMs(), signal);
    },
    workTimeoutMs: (ms, realMs = minRealTimeoutMs) => Math.max(ms, Math.min(ms, realMs) * speed),
  };
};

/**
 * Creates the clock that SKEP_CLOCK_SPEED describes.
 * @param spec a speed such as `10`, optionally followed by `@` and the `since` of {@link createFastClock}. Null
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
  return createFastClock({ speed: Number(speed), since: since === undefined ? undefined : Number(since) });
};
