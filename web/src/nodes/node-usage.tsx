// Charts a node's resource usage, now and over the last day.
import { NodeUsageDocument, type NodeUsageQuery } from '../../generated/documents.ts';
import { useLiveQuery } from '../live/live.tsx';
import { Chart } from '../ui/chart.tsx';
import { formatBytes, plural } from '../ui/format.ts';

type Usage = NonNullable<NonNullable<NodeUsageQuery['node']>['usage']>;
type UsageSample = Omit<Usage, 'at'>;

const toPercent = (used: number | null, total: number | null): number | null =>
  used === null || !total ? null : (used / total) * 100;
const getTotalTraffic = ({
  receivedBytesPerSecond: received,
  sentBytesPerSecond: sent,
}: UsageSample): number | null => (received === null || sent === null ? null : received + sent);

const metrics: readonly {
  title: string;
  value: (usage: UsageSample) => number | null;
  formatCaption: (usage: UsageSample, cpus: number) => string;
  text?: (value: number) => string;
}[] = [
  {
    title: 'CPU',
    value: ({ cpuPercent }) => cpuPercent,
    formatCaption: (_, cpus) => `of ${plural(cpus, 'core')}`,
  },
  {
    title: 'Memory',
    value: ({ memoryUsedBytes, memoryTotalBytes }) => toPercent(memoryUsedBytes, memoryTotalBytes),
    formatCaption: ({ memoryTotalBytes }) => `of ${formatBytes(memoryTotalBytes ?? 0)}`,
  },
  {
    title: 'Disk',
    value: ({ diskUsedBytes, diskTotalBytes }) => toPercent(diskUsedBytes, diskTotalBytes),
    formatCaption: ({ diskTotalBytes }) => `of ${formatBytes(diskTotalBytes ?? 0)}`,
  },
  {
    title: 'Network',
    value: getTotalTraffic,
    formatCaption: () => 'in and out',
    text: (value) => `${formatBytes(value)}/s`,
  },
];

export const NodeUsage = ({ id, cpus }: { id: string; cpus: number }) => {
  const { data } = useLiveQuery(NodeUsageDocument, { id }, { topics: [], pollSeconds: 15 });
  const usage = data?.node?.usage;
  if (!usage) return null;
  const history = data.node?.usageHistory ?? [];
  const availableMetrics = metrics.filter(({ value }) => value(usage) !== null);
  if (availableMetrics.length === 0) return null;
  return (
    <section>
      <h2 className="sr">Usage</h2>
      <div className="charts">
        {availableMetrics.map(({ title, value, formatCaption, text }) => (
          <Chart
            key={title}
            title={title}
            currentValue={text ? text(value(usage) ?? 0) : `${Math.round(value(usage) ?? 0)}%`}
            caption={formatCaption(usage, cpus)}
            points={history.map((point) => ({ at: point.at, value: value(point) }))}
            {...(text ? {} : { max: 100 })}
          />
        ))}
      </div>
    </section>
  );
};
