// What has a usage history, and which metrics are stored for it.
import { createHash } from 'node:crypto';
import type { HostAmounts } from '../../../../../protocol/usage.ts';
import { getStackName } from '../../../../swarm/clusters/object-rules/stack-scope.ts';
import type { CachedService } from '../../../../swarm/services/state.ts';

// Stored blocks depend on the order of both lists. Add a metric only at the end.
const hostMetrics = [
  'cpuPercent',
  'memoryUsedBytes',
  'memoryTotalBytes',
  'diskUsedBytes',
  'diskTotalBytes',
  'inodesUsed',
  'inodesTotal',
  'receivedBytesPerSecond',
  'sentBytesPerSecond',
] as const satisfies readonly (keyof HostAmounts)[];
const workloadMetrics = ['cpuPercent', 'memoryUsedBytes', 'memoryLimitBytes', 'cpuLimitPercent'] as const;

export type HostMetric = (typeof hostMetrics)[number];
export type WorkloadMetric = (typeof workloadMetrics)[number];
export type UsageMetric = HostMetric | WorkloadMetric;

export type UsageSubject<Metric extends UsageMetric = UsageMetric> = {
  kind: 'host' | 'service' | 'stack';
  key: string;
  metrics: readonly Metric[];
};

export const toHostSubject = (hostId: string): UsageSubject<HostMetric> => ({
  kind: 'host',
  key: hostId,
  metrics: hostMetrics,
});

export const toStackSubject = (clusterId: string, stack: string): UsageSubject<WorkloadMetric> => ({
  kind: 'stack',
  key: JSON.stringify([clusterId, stack]),
  metrics: workloadMetrics,
});

/** A service that is created again continues its history, unless the name now belongs to another stack. */
export const toServiceSubject = (
  service: Pick<CachedService, 'clusterId' | 'name' | 'labels'>,
): UsageSubject<WorkloadMetric> => ({
  kind: 'service',
  key: JSON.stringify([service.clusterId, getStackName(service), service.name]),
  metrics: workloadMetrics,
});

/** The name of a stack is a label of any length, which PostgreSQL could not index. */
export const digestKey = (key: string): string =>
  createHash('sha256').update(key).digest('base64url').slice(0, 22);
