// Renders a scrape with the Prometheus client. It collects one family per event loop iteration, so that a scrape does
// not block other requests.
import { setImmediate } from 'node:timers/promises';
import {
  Counter,
  collectDefaultMetrics,
  Gauge,
  type Metric,
  Registry,
  type RegistryContentType,
} from '@prometheus-io/client';
import type { HistogramFamily, MetricSource, Sample } from './family.ts';

type ScrapeFormat = 'text' | 'openmetrics';

/**
 * @param scope the clusters to include. Null includes all of them, and the metrics that belong to no cluster.
 */
export type Scrape = (
  scope: readonly string[] | null,
  format: ScrapeFormat,
) => Promise<{ contentType: string; text: string }>;

const contentTypes = {
  text: Registry.PROMETHEUS_CONTENT_TYPE,
  openmetrics: Registry.OPENMETRICS_CONTENT_TYPE,
} as const;

/** Lists a registry's metrics, so that they can also be added to other registries. */
const listMetrics = (register: Registry): readonly Metric[] =>
  register.getMetricsAsArray().flatMap(({ name }) => register.getSingleMetric(name) ?? []);

/**
 * Collects process metrics from the first scrape on, so that a server that is never scraped pays nothing.
 * Each format has its own set, because the Prometheus client permanently renames counters for OpenMetrics.
 */
const createProcessMetrics = (): ((format: ScrapeFormat) => readonly Metric[]) => {
  const cache = new Map<ScrapeFormat, readonly Metric[]>();
  return (format) => {
    const cached = cache.get(format);
    if (cached) return cached;
    const register = new Registry();
    // At the default precision, event loop monitoring would dominate the work of an idle server.
    collectDefaultMetrics({ register, eventLoopMonitoringPrecision: 100 });
    const metrics = listMetrics(register);
    cache.set(format, metrics);
    return metrics;
  };
};

/** @param histograms must not contain per-cluster data. */
export const createScrape = (
  sources: readonly MetricSource[],
  histograms: readonly HistogramFamily[],
): Scrape => {
  const processMetrics = createProcessMetrics();
  return async (scope, format) => {
    const register = new Registry<RegistryContentType>();
    const contentType = contentTypes[format];
    register.setContentType(contentType);
    const isInScope = ({ labels: { cluster = '' } }: Sample): boolean =>
      scope === null || scope.includes(cluster);
    let queue: Promise<unknown> = Promise.resolve();
    for (const { name, help, labels, type, samples } of sources) {
      if (scope !== null && !labels.includes('cluster')) continue;
      const config = { name, help, labelNames: labels, registers: [] };
      const metric: Gauge | Counter = type === 'gauge' ? new Gauge(config) : new Counter(config);
      const getMetadata = metric.get.bind(metric);
      // The samples are returned directly. Setting them one by one would validate each, which costs more than
      // the rest of the scrape.
      const get = async () => {
        const previous = queue;
        queue = previous.then(() => setImmediate());
        await previous;
        return { ...(await getMetadata()), values: [...samples()].filter(isInScope) };
      };
      register.registerMetric(Object.assign(metric, { get }));
    }
    if (scope === null)
      for (const metric of [
        ...histograms.map(({ metric: histogram }) => histogram),
        ...processMetrics(format),
      ])
        register.registerMetric(metric);
    return { contentType, text: await register.metrics() };
  };
};
