// The data of a usage chart, and its values as text.
import type {
  UsageChartFieldsFragment,
  UsageLimitFieldsFragment,
  UsageSeriesFieldsFragment,
} from '../../generated/documents.ts';
import { formatBytes, formatCores } from '../ui/format.ts';

export type Timeline = Pick<UsageChartFieldsFragment, 'times' | 'stepSeconds' | 'marks'>;
export type ChartMark = Timeline['marks'][number];

export type ChartMetric = {
  title: string;
  unit: 'cores' | 'bytes' | 'bytesPerSecond';
  /** One line, or two with names. */
  lines: readonly { name?: string; series: UsageSeriesFieldsFragment | null }[];
  limit?: UsageLimitFieldsFragment | null;
  /** Follows the current value. The default names the limit. */
  caption?: string;
  /** A fixed top of the axis. */
  max?: number;
};

export const formatValue = (unit: ChartMetric['unit'], value: number): string => {
  if (unit === 'cores') return formatCores(value);
  return unit === 'bytes' ? formatBytes(value) : `${formatBytes(value)}/s`;
};

/** @param fullCores the number of cores for which 100 percent stands. */
export const toCoreSeries = <Series extends UsageLimitFieldsFragment & Partial<UsageSeriesFieldsFragment>>(
  percents: Series | null,
  fullCores: number,
): Series | null => {
  const toCores = (percent: number | null): number | null =>
    percent === null ? null : (percent * fullCores) / 100;
  return (
    percents && {
      ...percents,
      current: toCores(percents.current),
      peaks: percents.peaks.map(toCores),
      averages: percents.averages?.map(toCores),
    }
  );
};

/** Returns null if the range has no values. */
export const findPeak = ({ lines }: ChartMetric): number | null => {
  const peaks = lines.flatMap(({ series }) => series?.peaks ?? []).filter((peak) => peak !== null);
  return peaks.length === 0 ? null : Math.max(...peaks);
};

export const markLabels: Record<ChartMark['kind'], string> = {
  DEPLOYMENT: 'Deployment',
  OUT_OF_MEMORY: 'Out of memory',
};

export const getMarkStep = ({ times, stepSeconds }: Timeline, { at }: ChartMark): number =>
  Math.min(times.length - 1, Math.floor((Date.parse(at) - Date.parse(times[0] ?? at)) / 1_000 / stepSeconds));

const describeMark = ({ kind, serviceName, image }: ChartMark): string =>
  kind === 'DEPLOYMENT'
    ? `Deployed ${serviceName}${image ? ` (${image.split('/').at(-1)})` : ''}`
    : `${serviceName} ran out of memory`;

const stepFormat = new Intl.DateTimeFormat('en-GB', {
  day: 'numeric',
  month: 'short',
  hour: '2-digit',
  minute: '2-digit',
});
const maxDescribedMarks = 3;

/** Returns the time, values and marks of a step, as lines of text. */
export const describeStep = (
  timeline: Timeline,
  { unit, lines, limit }: ChartMetric,
  step: number,
): string[] => {
  const values = lines.flatMap(({ name = 'Average', series }) => {
    const [average, peak] = [series?.averages[step], series?.peaks[step]];
    return average == null || peak == null
      ? []
      : `${name} ${formatValue(unit, average)}, peak ${formatValue(unit, peak)}`;
  });
  const limitValue = limit?.peaks[step];
  const marks = [
    ...new Set(timeline.marks.filter((mark) => getMarkStep(timeline, mark) === step).map(describeMark)),
  ];
  return [
    stepFormat.format(new Date(timeline.times[step] ?? 0)),
    ...(values.length > 0 ? values : ['No data']),
    ...(limitValue ? [`Limit ${formatValue(unit, limitValue)}`] : []),
    ...marks.slice(-maxDescribedMarks),
    ...(marks.length > maxDescribedMarks ? [`and ${marks.length - maxDescribedMarks} more`] : []),
  ];
};
