// Estimates the slope of a series and its confidence interval, in a way that is robust against outliers. See
// Sen, "Estimates of the regression coefficient based on Kendall's tau":
// https://doi.org/10.1080/01621459.1968.10480934

/**
 * `least` and `most` are the bounds of the 95% confidence interval of `slope`, assuming independent
 * residuals. The soak report stores these keys.
 */
export type SlopeEstimate = { slope: number; least: number; most: number };

/**
 * Returns the median of the slopes between all pairs of points.
 * @throws Error if there are fewer than three points.
 */
export const estimateSlope = (points: readonly { x: number; y: number }[]): SlopeEstimate => {
  if (points.length < 3) throw new Error('three points at least');
  const slopes = points
    .flatMap((from, index) => points.slice(index + 1).map((to) => (to.y - from.y) / (to.x - from.x)))
    .sort((a, b) => a - b);
  const slopeAt = (index: number): number =>
    slopes[Math.min(slopes.length - 1, Math.max(0, Math.round(index)))] ?? Number.NaN;
  const n = points.length;
  const width = 1.96 * Math.sqrt((n * (n - 1) * (2 * n + 5)) / 18);
  const middle = (slopes.length - 1) / 2;
  return { slope: slopeAt(middle), least: slopeAt(middle - width / 2), most: slopeAt(middle + width / 2) };
};
