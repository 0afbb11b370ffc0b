// Summarizes a cluster in numbers: nodes, managers and resource usage.
import '../style/health.css';
import type { CSSProperties } from 'react';
import { Link } from 'wouter';
import {
  OverviewNodesDocument,
  OverviewQuorumDocument,
  OverviewServicesDocument,
} from '../../generated/documents.ts';
import type { WholeClusterSummary } from '../frame/situation.tsx';
import { useLiveList, useLiveQuery } from '../live/live.tsx';
import { describeRunningTasks } from '../stacks/state.ts';
import { compareNames } from '../ui/columns.ts';
import { formatBytes, plural } from '../ui/format.ts';
import { ErrorList, Loading } from '../ui/notice.tsx';
import { Section } from '../ui/page.tsx';
import { getUsageState } from '../ui/state.tsx';
import { getCellsPerRow, type NodeCell, NodeHoneycomb } from './node-honeycomb.tsx';

type Usage = NonNullable<NodeCell['usage']>;
type Metric = {
  title: string;
  getUsage: (usage: Usage, node: NodeCell) => readonly [used: number | null, all: number | null];
  formatTotal: (sum: number) => string;
};

const metrics: readonly Metric[] = [
  {
    title: 'CPU',
    getUsage: ({ cpuPercent }, { resources: { cpus } }) => [
      cpuPercent === null ? null : (cpuPercent / 100) * cpus,
      cpus,
    ],
    formatTotal: (sum) => plural(Math.round(sum), 'core'),
  },
  {
    title: 'Memory',
    getUsage: (usage) => [usage.memoryUsedBytes, usage.memoryTotalBytes],
    formatTotal: formatBytes,
  },
  {
    title: 'Disk',
    getUsage: (usage) => [usage.diskUsedBytes, usage.diskTotalBytes],
    formatTotal: formatBytes,
  },
];

/** The last report of a machine that has just failed is still returned for a minute. */
const isResponding = ({ status, managerStatus }: NodeCell): boolean =>
  status.state === 'READY' && managerStatus?.reachability !== 'UNREACHABLE';

/** Aggregates a metric over the nodes whose agents report it. */
const MetricSummary = ({
  nodes,
  metric: { title, getUsage, formatTotal },
}: {
  nodes: readonly NodeCell[];
  metric: Metric;
}) => {
  let [usedSum, totalSum] = [0, 0];
  let highest: { node: NodeCell; percent: number } | null = null;
  for (const node of nodes) {
    const [used, total] = node.usage && isResponding(node) ? getUsage(node.usage, node) : [null, null];
    if (used === null || !total) continue;
    usedSum += used;
    totalSum += total;
    const percent = Math.round((used / total) * 100);
    if (!highest || percent > highest.percent) highest = { node, percent };
  }
  if (!highest) return null;
  const percent = Math.round((usedSum / totalSum) * 100);
  return (
    <div>
      <h3>{title}</h3>
      <p>
        {percent}% <small>of {formatTotal(totalSum)}</small>
      </p>
      <div className={`bar ${getUsageState(percent)}`} style={{ '--v': percent } as CSSProperties} />
      <small>
        Highest: <Link href={`/nodes/${highest.node.id}`}>{highest.node.hostname}</Link>,{' '}
        <span className={getUsageState(highest.percent)}>{highest.percent}%</span>
      </small>
    </div>
  );
};

const ManagerSummary = ({ cluster, leader }: { cluster: string; leader: NodeCell | undefined }) => {
  const { data } = useLiveQuery(OverviewQuorumDocument, { cluster }, { topics: ['cluster', 'node'] });
  const quorum = data?.cluster?.quorum;
  if (!quorum) return <div />;
  const { managers, reachable, tolerates, advice } = quorum;
  return (
    <div>
      <h3>Managers</h3>
      <p className={tolerates < 0 ? 'bad' : undefined}>
        {reachable} of {managers} reachable
      </p>
      <small>
        {leader && (
          <>
            <Link href={`/nodes/${leader.id}`}>{leader.hostname}</Link> is the leader.{' '}
          </>
        )}
        {tolerates > 0
          ? `${tolerates === 1 ? 'One' : tolerates} can fail, and the cluster still takes changes.`
          : (advice ?? 'If one fails, the cluster takes no changes.')}
      </small>
    </div>
  );
};

const useTaskSummary = (cluster: string): string | null => {
  const { items } = useLiveList(OverviewServicesDocument, { cluster }, ({ services }) => services, {
    topics: ['service'],
    partialTopic: 'service',
  });
  if (items?.length === 0) return 'No services yet';
  return items ? `${describeRunningTasks(items)}, in ${plural(items.length, 'service')}` : null;
};

const compareManagersFirst = (a: NodeCell, b: NodeCell): number =>
  Number(b.observedRole === 'MANAGER') - Number(a.observedRole === 'MANAGER') ||
  compareNames(a.hostname, b.hostname);

export const ClusterHealth = ({ cluster: { id, counts } }: { cluster: WholeClusterSummary }) => {
  const { items, errors, reload } = useLiveList(
    OverviewNodesDocument,
    { cluster: id },
    (data) => data.nodes,
    {
      topics: ['node'],
      partialTopic: 'node',
      pollSeconds: 30,
    },
  );
  const tasks = useTaskSummary(id);
  if (!items)
    return errors.length > 0 ? <ErrorList errors={errors} onRetry={reload} /> : <Loading what="nodes" />;
  const nodes = [...items].sort(compareManagersFirst);
  const inactiveCount = nodes.filter(({ availability }) => availability !== 'ACTIVE').length;
  const isWide = getCellsPerRow(nodes.length) > getCellsPerRow(0);
  return (
    <Section title="Cluster" text={tasks}>
      <div className={`health${isWide ? ' wide' : ''}`}>
        <div>
          <h3>Nodes</h3>
          <p>
            {counts.ready} of {counts.nodes} up{' '}
            {inactiveCount > 0 && <small>{inactiveCount} drained or paused</small>}
          </p>
          <NodeHoneycomb nodes={nodes} />
        </div>
        <ManagerSummary cluster={id} leader={nodes.find(({ managerStatus }) => managerStatus?.leader)} />
        {metrics.map((metric) => (
          <MetricSummary key={metric.title} nodes={nodes} metric={metric} />
        ))}
      </div>
    </Section>
  );
};
