// Metric families and their samples: gauges, counters and histograms.
// https://prometheus.io/docs/practices/naming/
import { Histogram } from '@prometheus-io/client';

/** A value for every label of the family. An absent value is "". */
export type MetricLabels = Readonly<Record<string, string>>;
export type Sample = { labels: MetricLabels; value: number };

export type MetricFamily = {
  name: string;
  /** A sentence that includes the unit. */
  help: string;
  /**
   * Label values are bounded, either by the code or by what users created (clusters, nodes, hosts). A key
   * that is limited to some clusters sees only their samples, and no samples of a family without a `cluster`
   * label.
   */
  labels: readonly string[];
};

/** Gauges report the state at the time of the scrape. Counters count since the server started. */
export type MetricSource = MetricFamily & { type: 'gauge' | 'counter'; samples(): Iterable<Sample> };

/** Creates a gauge over the items listed at each scrape. An item that maps to null has no sample. */
export const gauge = <Item>(
  family: MetricFamily,
  listItems: () => Iterable<Item>,
  toSamples: (item: Item) => Sample | readonly Sample[] | null,
): MetricSource => ({
  ...family,
  type: 'gauge',
  *samples() {
    for (const item of listItems()) {
      const result = toSamples(item);
      if (result === null) continue;
      if ('value' in result) yield result;
      else yield* result;
    }
  },
});

/**
 * Returns a factory for gauges that share their items and labels. A value is a number, a boolean, or null for
 * no sample.
 */
export const createGaugeFactory =
  <Item>(
    labels: readonly string[],
    listItems: () => Iterable<Item>,
    getLabels: (item: Item) => MetricLabels,
  ) =>
  (name: string, help: string, getValue: (item: Item) => number | boolean | null): MetricSource =>
    gauge({ name, help, labels }, listItems, (item) => {
      const value = getValue(item);
      return value === null ? null : { labels: getLabels(item), value: Number(value) };
    });

export type Counter = MetricSource & {
  increment(labels: MetricLabels, amount?: number): void;
  /** Removes the samples of objects that no longer exist, so that the family does not grow without bound. */
  removeWhere(isGone: (labels: MetricLabels) => boolean): void;
};

/**
 * Counts outside the Prometheus client: an increment is a single map lookup, which matters for requests that take
 * microseconds.
 */
export const counter = (family: MetricFamily): Counter => {
  const counts = new Map<string, { labels: MetricLabels; value: number }>();
  return {
    ...family,
    type: 'counter',
    increment: (labels, amount = 1) => {
      const key = family.labels.map((name) => labels[name]).join('\n');
      const existing = counts.get(key);
      if (existing) existing.value += amount;
      else counts.set(key, { labels, value: amount });
    },
    removeWhere: (isGone) => {
      for (const [key, { labels }] of counts) if (isGone(labels)) counts.delete(key);
    },
    samples: () => counts.values(),
  };
};

export type HistogramFamily = MetricFamily & {
  type: 'histogram';
  metric: Histogram;
  observe(labels: MetricLabels, seconds: number): void;
};

/** @param buckets the upper bounds, in seconds. */
export const histogram = (family: MetricFamily, buckets: number[]): HistogramFamily => {
  const { name, help, labels } = family;
  const metric = new Histogram({ name, help, labelNames: labels, buckets, registers: [] });
  return {
    ...family,
    type: 'histogram',
    metric,
    observe: (values, seconds) => metric.observe(values, seconds),
  };
};

/** Converts a time to Unix seconds, as Prometheus expects. */
export const toEpochSeconds = (at: Date): number => at.getTime() / 1_000;
