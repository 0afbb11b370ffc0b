// The usage section of a page: the range switch, a chart for each metric, and the legend.
import './usage.css';
import { Suspense, useMemo, useRef } from 'react';
import type { UsageRange } from '../../generated/documents.ts';
import { lazyComponent } from '../frame/lazy-component.tsx';
import type { LiveQueryResult } from '../live/live.tsx';
import { Choice } from '../ui/field.tsx';
import { Section } from '../ui/page.tsx';
import { useQueryParam } from '../ui/use-query-param.ts';
import {
  type ChartMetric,
  findPeak,
  fitToData,
  formatValue,
  markLabels,
  type Timeline,
} from './chart-model.ts';

const Plot = lazyComponent(() => import('./plot.tsx'));

const ranges = [
  ['HOUR', '1 hour'],
  ['DAY', '24 hours'],
  ['WEEK', '7 days'],
] as const;

export const usageQueryOptions = { topics: [], pollSeconds: 15 } as const;

/** The range is part of the URL. */
export const useUsageRange = (): [UsageRange, (range: UsageRange) => void] => {
  const [param, setParam] = useQueryParam('range');
  const range = ranges.find(([name]) => name === param.toUpperCase())?.[0] ?? 'HOUR';
  return [range, (next) => setParam(next === 'HOUR' ? null : next.toLowerCase())];
};

const MetricChart = ({
  timeline,
  metric,
  hasCurrentValues,
}: {
  timeline: Timeline;
  metric: ChartMetric;
  hasCurrentValues: boolean;
}) => {
  const { title, unit, lines, limit } = metric;
  const caption = metric.caption ?? (limit?.current ? `of ${formatValue(unit, limit.current)}` : '');
  const peak = findPeak(metric);
  return (
    <div>
      <h3>{title}</h3>
      <p>
        {lines.map(({ name, series }) => (
          <span key={name ?? title}>
            {!hasCurrentValues || series?.current == null ? '—' : formatValue(unit, series.current)}{' '}
            <small>{name?.toLowerCase() ?? caption}</small>
          </span>
        ))}
        {peak !== null && <small>Peak {formatValue(unit, peak)}</small>}
      </p>
      {timeline.times.length > 0 && (
        <Suspense fallback={<div className="usage-plot" />}>
          <Plot timeline={timeline} metric={metric} />
        </Suspense>
      )}
    </div>
  );
};

const Legend = ({ timeline, metrics }: { timeline: Timeline; metrics: readonly ChartMetric[] }) => (
  <p className="usage-legend">
    <span data-kind="AVERAGE">Average</span>
    <span data-kind="PEAK">Peak</span>
    {metrics.some(({ limit }) => limit?.peaks.some(Boolean)) && <span data-kind="LIMIT">Limit</span>}
    {[...new Set(timeline.marks.map(({ kind }) => kind))].sort().map((kind) => (
      <span key={kind} data-kind={kind}>
        {markLabels[kind]}
      </span>
    ))}
  </p>
);

const hasValues = (metric: ChartMetric): boolean =>
  findPeak(metric) !== null || metric.lines.some(({ series }) => series?.current != null);

/** @param listMetrics must keep its identity, or every render draws the charts again. */
export const UsageSection = <Chart extends Timeline>({
  chart: loaded,
  query,
  listMetrics,
  hasCurrentValues = true,
}: {
  chart: Chart | null | undefined;
  query: Pick<LiveQueryResult<unknown>, 'loading' | 'errors'>;
  listMetrics: (chart: Chart) => ChartMetric[];
  /** False hides the latest sample, which still counts as current for a while after its host went silent. */
  hasCurrentValues?: boolean;
}) => {
  const [range, setRange] = useUsageRange();
  // The previous range stays while the next one loads, so that the page does not jump.
  const shown = useRef(loaded);
  if (!query.loading) shown.current = loaded;
  const chart = shown.current;
  const fitted = useMemo(() => {
    if (!chart) return null;
    // A task that is killed right after its start leaves marks, but no samples.
    const hasKills = chart.marks.some(({ kind }) => kind === 'OUT_OF_MEMORY');
    return fitToData(
      chart,
      listMetrics(chart).filter((metric) => hasKills || hasValues(metric)),
    );
  }, [chart, listMetrics]);
  const [error] = query.errors;
  if (!chart && !error) return null;
  const hasHistory = chart?.times.length !== 0;
  return (
    <Section
      title="Usage"
      text={!hasHistory && 'History is turned off'}
      end={hasHistory && <Choice label="Time range" value={range} choices={ranges} onChange={setRange} />}
    >
      {fitted && fitted.metrics.length > 0 ? (
        <>
          <div className="usage-charts" aria-busy={query.loading}>
            {fitted.metrics.map((metric) => (
              <MetricChart
                key={metric.title}
                timeline={fitted.timeline}
                metric={metric}
                hasCurrentValues={hasCurrentValues}
              />
            ))}
          </div>
          {hasHistory && <Legend {...fitted} />}
        </>
      ) : (
        <p className="quiet">
          {error ? `Usage could not be loaded: ${error.message}` : 'No usage was reported in this period.'}
        </p>
      )}
    </Section>
  );
};
