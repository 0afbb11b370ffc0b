// The frozen clock must not let a wait end before its deadline's date.
import { setImmediate as nextTurn } from 'node:timers/promises';
import { expect, it } from 'vitest';
import { createClock } from '../../shared/clock.ts';
import { createFreezableClock } from './frozen-clock.ts';

it('reaches a deadline by its date no later than by its duration', async () => {
  let timeMs = 0;
  const { clock, withFrozenClock } = createFreezableClock({
    ...createClock(),
    now: () => new Date(timeMs),
    monotonicMs: () => timeMs,
  });
  const deadlineMs = 1_000;
  const endMs = await withFrozenClock(async () => {
    timeMs = 100;
    for (let turn = 0; turn < 20; turn += 1) await nextTurn(clock.now());
    return clock.monotonicMs() + deadlineMs - clock.now().getTime();
  });
  expect(endMs).toBeLessThan(deadlineMs);
  timeMs = deadlineMs - 1;
  expect(clock.monotonicMs()).toBeLessThan(endMs);
  timeMs = deadlineMs;
  expect(clock.monotonicMs()).toBe(endMs);
});
