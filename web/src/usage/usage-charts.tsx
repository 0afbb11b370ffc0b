// Charts the CPU and memory of a service or stack.
import {
  ServiceUsageChartDocument,
  StackUsageChartDocument,
  type WorkloadChartFieldsFragment,
} from '../../generated/documents.ts';
import { useLiveQuery } from '../live/live.tsx';
import { type ChartMetric, toCoreSeries } from './chart-model.ts';
import { UsageSection, usageQueryOptions, useUsageRange } from './usage-section.tsx';

const listMetrics = (chart: WorkloadChartFieldsFragment): ChartMetric[] => [
  {
    title: 'CPU',
    unit: 'cores',
    lines: [{ series: toCoreSeries(chart.cpuPercent, 1) }],
    limit: toCoreSeries(chart.cpuLimitPercent, 1),
  },
  {
    title: 'Memory',
    unit: 'bytes',
    lines: [{ series: chart.memoryUsedBytes }],
    limit: chart.memoryLimitBytes,
  },
];

export const ServiceUsageCharts = ({ cluster, serviceId }: { cluster: string; serviceId: string }) => {
  const [range] = useUsageRange();
  const query = useLiveQuery(ServiceUsageChartDocument, { cluster, id: serviceId, range }, usageQueryOptions);
  return (
    <UsageSection
      key={serviceId}
      chart={query.data?.service?.usageChart}
      query={query}
      listMetrics={listMetrics}
    />
  );
};

export const StackUsageCharts = ({ cluster, stack }: { cluster: string; stack: string }) => {
  const [range] = useUsageRange();
  const query = useLiveQuery(StackUsageChartDocument, { cluster, stack, range }, usageQueryOptions);
  return (
    <UsageSection
      key={`${cluster} ${stack}`}
      chart={query.data?.stackUsageChart}
      query={query}
      listMetrics={listMetrics}
    />
  );
};
