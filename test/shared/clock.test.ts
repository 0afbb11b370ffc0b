// Tests the real clock, and the accelerated one for tests, whose dates and durations must agree.
import { expect, it, vi } from 'vitest';
import { createClockFromSpec, createFastClock } from '../../shared/fast-clock.ts';
import { readStallMeter } from '../../shared/stall-meter.ts';

const log = { warn: vi.fn() };

it('returns the real time', () => {
  const clock = createClockFromSpec(undefined, log);
  const from = clock.monotonicMs();
  expect(clock.monotonicMs()).toBeGreaterThanOrEqual(from);
  expect(Math.abs(clock.now().getTime() - Date.now())).toBeLessThan(1_000);
  expect(clock.workTimeoutMs(60_000)).toBe(60_000);
  expect(log.warn).not.toHaveBeenCalled();
});

it('at 100 times the speed, shortens durations and advances dates by the same factor', async () => {
  const clock = createFastClock({ speed: 100 });
  const [at, fromMs, beganMs] = [clock.now().getTime(), clock.monotonicMs(), readStallMeter().runningMs];
  await clock.delay(5_000);
  await new Promise<void>((resolve) => clock.after(5_000, resolve));
  const tookMs = readStallMeter().runningMs - beganMs;
  expect(tookMs).toBeGreaterThan(95);
  expect(clock.monotonicMs() - fromMs).toBeGreaterThanOrEqual(100 * tookMs);
  expect(clock.now().getTime() - at).toBeGreaterThan(9_500);
});

/** Blocks the event loop without using the processor. */
const stall = (ms: number) => Atomics.wait(new Int32Array(new SharedArrayBuffer(4)), 0, 0, ms);

it('does not count a stall of its process, in durations, dates or timers', async () => {
  const clock = createFastClock({ speed: 10 });
  const [at, fromMs] = [clock.now().getTime(), clock.monotonicMs()];
  const fired: string[] = [];
  clock.after(7_000, () => fired.push('after'));
  const stop = clock.every(8_000, () => fired.push('every'));
  const delay = clock.delay(9_000).then(() => fired.push('delay'));
  stall(1_500);
  expect(clock.monotonicMs() - fromMs).toBeLessThan(5_000);
  expect(clock.now().getTime() - at).toBeLessThan(5_000);
  await clock.delay(100);
  expect(fired).toEqual([]);
  await delay;
  stop();
  expect(fired.sort()).toEqual(['after', 'delay', 'every']);
});

it('keeps the date that it shares with other processes during a stall', () => {
  const clock = createFastClock({ speed: 10, since: Date.now() });
  const [at, fromMs] = [clock.now().getTime(), clock.monotonicMs()];
  stall(600);
  expect(clock.monotonicMs() - fromMs).toBeLessThan(5_000);
  expect(clock.now().getTime() - at).toBeGreaterThan(5_900);
});

it('gives agents and engines ten seconds of real time at any speed, if their timeout is that long', () => {
  const clock = createFastClock({ speed: 10 });
  expect([5_000, 30_000, 200_000].map((ms) => clock.workTimeoutMs(ms))).toEqual([50_000, 100_000, 200_000]);
});

it('repeats until it is cancelled', async () => {
  const clock = createFastClock({ speed: 10 });
  const late = vi.fn();
  clock.after(20, late)();
  await new Promise<void>((resolve) => {
    let times = 0;
    const stop = clock.every(100, () => {
      times += 1;
      if (times < 3) return;
      stop();
      resolve();
    });
  });
  expect(late).not.toHaveBeenCalled();
  const stopping = new AbortController();
  const delay = clock.delay(86_400_000, stopping.signal);
  stopping.abort();
  await delay;
});

it('agrees between processes that have the same start time', () => {
  const since = Date.now() - 60_000;
  const [one, other] = [createClockFromSpec(`10@${since}`, log), createClockFromSpec(`10@${since}`, log)];
  expect(Math.abs(one.now().getTime() - other.now().getTime())).toBeLessThan(1_000);
  expect(one.now().getTime() - since).toBeGreaterThanOrEqual(600_000);
  expect(log.warn).toHaveBeenCalledTimes(2);
  for (const wrong of ['', '0', 'fast', '10@', '10@noon', '-2'])
    expect(() => createClockFromSpec(wrong, log), wrong).toThrow('SKEP_CLOCK_SPEED');
});
