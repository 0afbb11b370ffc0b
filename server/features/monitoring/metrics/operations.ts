// Operation metrics: outcomes, durations and tripped guards.
import type { Operation } from '../../../operations/operation.ts';
import { counter, gauge, histogram, type MetricSource } from './family.ts';

/** A label change takes milliseconds, while a drain takes minutes. */
const buckets = [0.05, 0.1, 0.25, 0.5, 1, 2.5, 5, 10, 30, 60, 120, 300, 600, 1_800];

export const createOperationMetrics = () => {
  const operations = counter({
    name: 'skep_operations_total',
    help: 'Operations that ended, without dry runs.',
    labels: ['cluster', 'action', 'state'],
  });
  const trips = counter({
    name: 'skep_guard_trips_total',
    help: 'Safety checks that objected.',
    labels: ['cluster', 'guard', 'action'],
  });
  const overrides = counter({
    name: 'skep_guard_overrides_total',
    help: 'Safety checks that were overridden.',
    labels: ['cluster', 'guard', 'action'],
  });
  const duration = histogram(
    {
      name: 'skep_operation_duration_seconds',
      help: 'Duration of operations, with the time in the queue.',
      labels: ['action'],
    },
    buckets,
  );
  const createOpenGauge = (list: () => readonly Operation[]): MetricSource =>
    gauge(
      {
        name: 'skep_operations_open',
        help: 'Operations that have not ended.',
        labels: ['cluster', 'action', 'state'],
      },
      function* () {
        const groups = new Map<string, Operation[]>();
        for (const operation of list()) {
          const key = [operation.clusterId, operation.action, operation.state].join('\n');
          groups.set(key, [...(groups.get(key) ?? []), operation]);
        }
        yield* groups.values();
      },
      ([first, ...others]) =>
        first === undefined
          ? null
          : {
              labels: { cluster: first.clusterId ?? '', action: first.action, state: first.state },
              value: 1 + others.length,
            },
    );
  return {
    counters: [operations, trips, overrides],
    duration,
    open: createOpenGauge,
    ended: ({
      clusterId,
      action,
      state,
      guards,
      overrides: overridden,
      startedAt,
      endedAt,
    }: Operation): void => {
      const cluster = clusterId ?? '';
      operations.increment({ cluster, action, state });
      for (const { guard } of guards) {
        trips.increment({ cluster, guard, action });
        if (overridden.includes(guard)) overrides.increment({ cluster, guard, action });
      }
      if (endedAt) duration.observe({ action }, Math.max(0, endedAt.getTime() - startedAt.getTime()) / 1_000);
    },
  };
};
