// The timing, error handling and shutdown of background loops.
import { afterEach, beforeEach, expect, it, vi } from 'vitest';
import { createLoop } from '../../../server/platform/loop.ts';
import { type Clock, createClock } from '../../../shared/clock.ts';

beforeEach(() => void vi.useFakeTimers({ now: 0 }));
afterEach(() => void vi.useRealTimers());

const clock: Clock = {
  ...createClock(),
  monotonicMs: () => Date.now(),
  // Fake timers do not replace those of node:timers/promises.
  delay: (ms, signal) =>
    new Promise((resolve) => {
      if (signal?.aborted) return resolve();
      const cancel = clock.after(ms, resolve);
      signal?.addEventListener('abort', () => resolve(cancel()));
    }),
};
const advance = (ms: number) => vi.advanceTimersByTimeAsync(ms);

type TestOptions = Partial<Parameters<typeof createLoop>[0]> & {
  finish?: () => number | undefined;
  delayMs?: number;
};

/** Starts a loop with an interval of 100 ms, whose runs take 10 ms. */
const startLoop = ({ finish = () => undefined, delayMs = 0, ...options }: TestOptions = {}) => {
  const startTimes: number[] = [];
  const errors: unknown[] = [];
  const loop = createLoop({
    intervalMs: 100,
    onError: (error) => void errors.push(error),
    clock,
    ...options,
  });
  const run = async () => {
    startTimes.push(Date.now());
    await clock.delay(10);
    return finish();
  };
  loop.start(run, { delayMs });
  return { loop, startTimes, errors };
};
const fail = (): never => {
  throw new Error('failed');
};

it.each<[string, TestOptions, number[]]>([
  ['at once, then after each interval', {}, [0, 110, 220]],
  ['after an initial delay', { delayMs: 50 }, [50, 160]],
  ['at a fixed rate', { isFixedRate: true }, [0, 100, 200]],
  ['after the interval that a run returns', { finish: () => 70 }, [0, 80, 160, 240]],
  ['after the interval that onError returns', { finish: fail, onError: () => 190 }, [0, 200]],
  ['without a debounce if it is not woken', { debounceMs: 20, minIntervalMs: 30 }, [0, 110, 220]],
])('runs %s', async (_, options, expected) => {
  const { startTimes } = startLoop(options);
  await advance(250);
  expect(startTimes).toEqual(expected);
});

it('does not overlap runs that take longer than the interval', async () => {
  const { startTimes } = startLoop({ intervalMs: 2, isFixedRate: true });
  await advance(15);
  expect(startTimes).toHaveLength(2);
  expect(startTimes[1]).toBeGreaterThanOrEqual(10);
});

it('reports an error and continues', async () => {
  const { startTimes, errors } = startLoop({ finish: fail });
  await advance(150);
  expect(startTimes).toEqual([0, 110]);
  expect(errors).toEqual([new Error('failed'), new Error('failed')]);
});

it.each([
  ['during the wait at once', {}, [50], [0, 50]],
  ['during a run with one more run', {}, [2, 4], [0, 10]],
  ['with one run after the debounce', { debounceMs: 20 }, [30, 40], [0, 50]],
  ['only after the minimum interval', { minIntervalMs: 40 }, [20], [0, 50]],
])('handles wake-ups %s', async (_, options, wakeTimes, expected) => {
  const { loop, startTimes } = startLoop(options);
  for (const ms of wakeTimes) clock.after(ms, loop.wake);
  await advance(100);
  expect(startTimes).toEqual(expected);
});

it.each([{}, { minIntervalMs: 80 }, { delayMs: 80 }])('stops while it waits, with %o', async (options) => {
  const { loop } = startLoop(options);
  await advance(50);
  await loop.stop();
  expect(vi.getTimerCount()).toBe(0);
});

it('waits for the current run when it stops, and ignores its error', async () => {
  const { loop, startTimes, errors } = startLoop({ finish: fail });
  const stoppedAt = loop.stop().then(() => Date.now());
  expect(loop.signal.aborted).toBe(true);
  await advance(250);
  expect({ stoppedAt: await stoppedAt, startTimes, errors }).toEqual({
    stoppedAt: 10,
    startTimes: [0],
    errors: [],
  });
});
