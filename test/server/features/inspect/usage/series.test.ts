// A time series of the last day: averages, gaps that stay gaps, and nothing older.
import { expect, it } from 'vitest';
import { createSeries } from '../../../../../server/features/inspect/usage/series.ts';

const hour = 3_600_000;
const at = (hours: number): Date => new Date(hours * hour);
const { add, lastDay } = createSeries(['cpu', 'memory'], hour);

it('averages the samples of an hour, and omits unknown values', () => {
  const ring = add(undefined, { cpu: 10, memory: null }, at(100));
  add(ring, { cpu: 20, memory: 5 }, at(100.5));
  add(ring, { cpu: 0, memory: null }, at(103));
  expect(lastDay(ring, at(103))).toEqual([
    { at: at(100), cpu: 15, memory: 5 },
    { at: at(103), cpu: 0, memory: null },
  ]);
});

it('drops samples older than a day, and loses nothing when the clock is set back', () => {
  const ring = add(undefined, { cpu: 1, memory: 1 }, at(10));
  for (const hours of [11, 33, 34]) add(ring, { cpu: hours, memory: 1 }, at(hours));
  add(ring, { cpu: 99, memory: 99 }, at(20));
  expect(lastDay(ring, at(34)).map(({ cpu }) => cpu)).toEqual([11, 33, 34]);
  expect(lastDay(ring, at(57)).map(({ cpu }) => cpu)).toEqual([34]);
  expect(lastDay(ring, at(200))).toEqual([]);
});
