// Charts the CPU, memory, disk and network of a node.
import { useCallback } from 'react';
import { NodeUsageDocument, type NodeUsageQuery } from '../../generated/documents.ts';
import { useLiveQuery } from '../live/live.tsx';
import { plural } from '../ui/format.ts';
import { type ChartMetric, toCoreSeries } from '../usage/chart-model.ts';
import { UsageSection, usageQueryOptions, useUsageRange } from '../usage/usage-section.tsx';

type NodeChart = NonNullable<NonNullable<NodeUsageQuery['node']>['usageChart']>;

export const NodeUsage = ({ id, cpus, isReporting }: { id: string; cpus: number; isReporting: boolean }) => {
  const [range] = useUsageRange();
  const query = useLiveQuery(NodeUsageDocument, { id, range }, usageQueryOptions);
  const listMetrics = useCallback(
    (chart: NodeChart): ChartMetric[] => [
      {
        title: 'CPU',
        unit: 'cores',
        lines: [{ series: toCoreSeries(chart.cpuPercent, cpus) }],
        caption: `of ${plural(cpus, 'core')}`,
        max: cpus,
      },
      {
        title: 'Memory',
        unit: 'bytes',
        lines: [{ series: chart.memoryUsedBytes }],
        limit: chart.memoryTotalBytes,
      },
      { title: 'Disk', unit: 'bytes', lines: [{ series: chart.diskUsedBytes }], limit: chart.diskTotalBytes },
      {
        title: 'Network',
        unit: 'bytesPerSecond',
        lines: [
          { name: 'In', series: chart.receivedBytesPerSecond },
          { name: 'Out', series: chart.sentBytesPerSecond },
        ],
      },
    ],
    [cpus],
  );
  return (
    <UsageSection
      key={id}
      chart={query.data?.node?.usageChart}
      query={query}
      listMetrics={listMetrics}
      hasCurrentValues={isReporting}
    />
  );
};
