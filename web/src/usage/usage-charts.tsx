// Charts the CPU and memory of a service or stack.
import {
  ServiceUsageChartDocument,
  StackUsageChartDocument,
  type WorkloadChartFieldsFragment,
} from '../../generated/documents.ts';
import { useLiveQuery } from '../live/live.tsx';
import { type ChartMetric, formatValue } from './chart-model.ts';
import { UsageSection, usageQueryOptions, useUsageRange } from './usage-section.tsx';

const listMetrics = (chart: WorkloadChartFieldsFragment): ChartMetric[] => {
  const cpuLimit = chart.cpuLimitPercent?.current;
  return [
    {
      title: 'CPU',
      unit: 'percent',
      lines: [{ series: chart.cpuPercent }],
      limit: chart.cpuLimitPercent,
      caption: `of one core${cpuLimit ? `, limit ${formatValue('percent', cpuLimit)}` : ''}`,
    },
    {
      title: 'Memory',
      unit: 'bytes',
      lines: [{ series: chart.memoryUsedBytes }],
      limit: chart.memoryLimitBytes,
    },
  ];
};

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
