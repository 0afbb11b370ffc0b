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

const minSteps = 6;

/** Leaves out the steps before the first value or mark, except one, so that a young chart is not mostly empty. */
export const fitToData = (
  timeline: Timeline,
  metrics: readonly ChartMetric[],
): { timeline: Timeline; metrics: ChartMetric[] } => {
  const firstValueSteps = metrics
    .flatMap(({ lines }) => lines.map(({ series }) => series?.peaks.findIndex((peak) => peak !== null) ?? -1))
    .filter((step) => step >= 0);
  const firstStep = Math.min(
    ...firstValueSteps,
    ...timeline.marks.map((mark) => getMarkStep(timeline, mark)),
  );
  const start = Math.max(0, Math.min(firstStep - 1, timeline.times.length - minSteps));
  return {
    timeline: { ...timeline, times: timeline.times.slice(start) },
    metrics: metrics.map(({ lines, limit, ...metric }) => ({
      ...metric,
      lines: lines.map(({ series, ...line }) => ({
        ...line,
        series: series && {
          ...series,
          averages: series.averages.slice(start),
          peaks: series.peaks.slice(start),
        },
      })),
      limit: limit ? { ...limit, peaks: limit.peaks.slice(start) } : null,
    })),
  };
};

const maxTagLength = 12;

/** A tag can be a whole commit id. */
const toImageLabel = (image: string): string => {
  const [name = '', tag = 'latest'] = image.replace(/.*\//, '').split(':');
  return `${name}:${tag.length > maxTagLength ? `${tag.slice(0, maxTagLength - 1)}…` : tag}`;
};

/** Returns a label such as `shop:2` for each step with deployments, newest first. `+1` counts further images. */
export const listDeploymentLabels = (timeline: Timeline): { step: number; text: string }[] => {
  const imagesByStep = new Map<number, Set<string>>();
  for (const mark of timeline.marks.toReversed()) {
    if (mark.kind !== 'DEPLOYMENT' || mark.image === null) continue;
    const step = getMarkStep(timeline, mark);
    imagesByStep.set(step, (imagesByStep.get(step) ?? new Set<string>()).add(mark.image));
  }
  return [...imagesByStep].map(([step, [newest = '', ...others]]) => ({
    step,
    text: `${toImageLabel(newest)}${others.length > 0 ? ` +${others.length}` : ''}`,
  }));
};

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
