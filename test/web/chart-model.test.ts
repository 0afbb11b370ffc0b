// The values, time axis and labels of the console's usage charts.
import { expect, it } from 'vitest';
import {
  type ChartMetric,
  describeStep,
  type Timeline,
  toCoreSeries,
} from '../../web/src/usage/chart-model.ts';

const getTime = (minute: number): string => new Date(minute * 60_000).toISOString();
const hour: Timeline = {
  times: Array.from({ length: 60 }, (_, minute) => getTime(minute)),
  stepSeconds: 60,
  marks: [],
};
/** Each value is its minute. */
const createSeries = (firstMinute: number) => {
  const values = hour.times.map((_, minute) => (minute < firstMinute ? null : minute));
  return { current: 59, averages: values, peaks: values };
};

it('writes CPU in cores, whether 100 percent is one core or a whole node', () => {
  const describeCpu = (fullCores: number, step: number): string[] => {
    const series = toCoreSeries(createSeries(5), fullCores);
    const metric: ChartMetric = { title: 'CPU', unit: 'cores', lines: [{ series }], limit: series };
    return describeStep(hour, metric, step).slice(1);
  };
  expect(describeCpu(1, 5)).toEqual(['Average 0.05 cores, peak 0.05 cores', 'Limit 0.05 cores']);
  expect(describeCpu(8, 50)).toEqual(['Average 4.00 cores, peak 4.00 cores', 'Limit 4.00 cores']);
  expect(describeCpu(8, 4)).toEqual(['No data']);
});
