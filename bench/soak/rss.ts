// Decides whether the server's RSS levels off. It grows at first, until SQLite's page cache is full.
import { estimateSlope, type SlopeEstimate } from './slope.ts';

/** The load fills the cache of 16 MB in 20 minutes, and malloc's free space grows for another 15. */
export const minRssMinutes = 75;

/** The limit in kB per minute, at the upper end of the 95% confidence interval. Filling the cache takes 700. */
export const maxRssGrowthKbPerMinute = 250;

export type Point = { x: number; y: number };

/** Returns the median and the slope of each third of a run. It leaves out a third with fewer than three samples. */
export const summarizeThirds = (
  points: readonly Point[],
  minutes: number,
): (SlopeEstimate & { median: number })[] =>
  [...Map.groupBy(points, ({ x }) => Math.min(2, Math.floor((3 * x) / minutes))).values()]
    .filter((third) => third.length >= 3)
    .map((third) => ({
      median: third.map(({ y }) => y).sort((a, b) => a - b)[third.length >> 1] ?? Number.NaN,
      ...estimateSlope(third),
    }));

export const assessRss = (points: readonly Point[], minutes: number): 'LEVEL' | 'GROWING' | 'TOO_SHORT' => {
  const last = summarizeThirds(points, minutes)[2];
  if (minutes < minRssMinutes || !last) return 'TOO_SHORT';
  return last.most < maxRssGrowthKbPerMinute ? 'LEVEL' : 'GROWING';
};
