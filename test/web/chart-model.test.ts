// The values, time axis and labels of the console's usage charts.
import { expect, it } from 'vitest';
import {
  type ChartMark,
  type ChartMetric,
  describeStep,
  fitToData,
  listDeploymentLabels,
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

const createMark = (minute: number, image: string | null): ChartMark => ({
  kind: 'DEPLOYMENT',
  at: getTime(minute),
  serviceName: 'shop_app',
  image,
});

it.each<[string, number[], number[], number]>([
  ['one step before the first value of any metric', [50, 40], [], 39],
  ['one step before an earlier mark', [50], [30], 29],
  ['early enough for a line, if there is only one value', [59], [], 54],
  ['early enough for a line, if there is no value yet', [60], [], 54],
  ['with the range, if that is full', [0], [], 0],
])('starts the time axis %s', (_, firstMinutes, markMinutes, start) => {
  const { timeline, metrics } = fitToData(
    { ...hour, marks: markMinutes.map((minute) => createMark(minute, null)) },
    firstMinutes
      .map(createSeries)
      .map((series) => ({ title: 'Memory', unit: 'bytes', lines: [{ series }], limit: series })),
  );
  expect(timeline.times).toEqual(hour.times.slice(start));
  const { averages, peaks } = createSeries(firstMinutes[0] ?? 0);
  expect(metrics[0]).toMatchObject({
    lines: [{ series: { averages: averages.slice(start), peaks: peaks.slice(start) } }],
    limit: { peaks: peaks.slice(start) },
  });
});

it('labels the deployments of each step with the newest image', () => {
  const marks: ChartMark[] = [
    createMark(1, 'postgres:16'),
    createMark(1, 'hub:5000/team/shop:1'),
    createMark(1, 'hub:5000/team/shop:1'),
    createMark(2, null),
    { ...createMark(3, 'shop:1'), kind: 'OUT_OF_MEMORY' },
    createMark(4, `shop:${'a'.repeat(40)}`),
  ];
  expect(listDeploymentLabels({ ...hour, marks })).toEqual([
    { step: 4, text: 'shop:aaaaaaaaaaa…' },
    { step: 1, text: 'shop:1 +1' },
  ]);
});
