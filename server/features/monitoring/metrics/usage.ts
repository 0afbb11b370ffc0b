// Gauges for the resource usage of hosts and services. A value that an agent cannot report has no sample.
import { getHostClusterId } from '../../../hosts/host.ts';
import type { Hosts } from '../../../hosts/registry.ts';
import type { Usage } from '../../inspect/usage/usage.ts';
import { createGaugeFactory, type MetricSource } from './family.ts';

export type UsageReader = Pick<Usage, 'getHostUsage' | 'listServiceUsage'>;

export const createUsageMetrics = (
  hosts: Pick<Hosts, 'list'>,
  { getHostUsage, listServiceUsage }: UsageReader,
): readonly MetricSource[] => {
  const hostGauge = createGaugeFactory(
    ['cluster', 'host'],
    () =>
      hosts.list().flatMap((host) => {
        const usage = getHostUsage(host.id);
        return usage ? [{ host, usage }] : [];
      }),
    ({ host }) => ({ cluster: getHostClusterId(host) ?? '', host: host.id }),
  );
  const serviceGauge = createGaugeFactory(
    ['cluster', 'service', 'name'],
    listServiceUsage,
    ({ labels }) => labels,
  );
  return [
    hostGauge(
      'skep_host_cpu_ratio',
      'CPU in use, 0 to 1.',
      ({ usage }) => usage.cpuPercent && usage.cpuPercent / 100,
    ),
    hostGauge(
      'skep_host_memory_used_bytes',
      'Memory in use, without caches.',
      ({ usage }) => usage.memoryUsedBytes,
    ),
    hostGauge('skep_host_memory_total_bytes', 'Memory of the host.', ({ usage }) => usage.memoryTotalBytes),
    hostGauge(
      'skep_host_disk_used_bytes',
      'Used space of the file system with Docker’s data.',
      ({ usage }) => usage.diskUsedBytes,
    ),
    hostGauge(
      'skep_host_disk_total_bytes',
      'Size of that file system, without what is reserved for root.',
      ({ usage }) => usage.diskTotalBytes,
    ),
    hostGauge('skep_host_inodes_used', 'Used inodes of that file system.', ({ usage }) => usage.inodesUsed),
    hostGauge('skep_host_inodes', 'All inodes of that file system.', ({ usage }) => usage.inodesTotal),
    hostGauge(
      'skep_host_received_bytes_per_second',
      'Received over network cards.',
      ({ usage }) => usage.receivedBytesPerSecond,
    ),
    hostGauge(
      'skep_host_sent_bytes_per_second',
      'Sent over network cards.',
      ({ usage }) => usage.sentBytesPerSecond,
    ),
    serviceGauge(
      'skep_service_cpu_cores',
      'CPU in use by all tasks of a service, in cores.',
      ({ usage }) => usage.cpuPercent && usage.cpuPercent / 100,
    ),
    serviceGauge(
      'skep_service_memory_used_bytes',
      'Memory in use by all tasks of a service, without caches.',
      ({ usage }) => usage.memoryUsedBytes,
    ),
  ];
};
