// Summarizes a cluster in numbers: nodes, managers and resource usage.
import '../style/health.css';
import type { CSSProperties } from 'react';
import { Link } from 'wouter';
import { OverviewNodesDocument, OverviewQuorumDocument } from '../../generated/documents.ts';
import type { WholeClusterSummary } from '../frame/situation.tsx';
import { useStaleSince } from '../frame/staleness.tsx';
import { type LiveQueryResult, useLiveList, useLiveQuery } from '../live/live.tsx';
import { wholeCluster } from '../session/grants.ts';
import { usePermission } from '../session/viewer.tsx';
import { compareNames } from '../ui/columns.ts';
import { formatBytes, plural } from '../ui/format.ts';
import { ErrorList, Loading } from '../ui/notice.tsx';
import { Section } from '../ui/page.tsx';
import { getUsageState } from '../ui/state.tsx';
import { formatTimeOrDate } from '../ui/time.tsx';
import { getCellsPerRow, type NodeCell, NodeHoneycomb } from './node-honeycomb.tsx';
import { getCurrentUsage } from './node-load.ts';
import { maxNodeRows, NodeTable } from './node-table.tsx';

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
    const usage = getCurrentUsage(node);
    const [used, total] = usage ? getUsage(usage, node) : [null, null];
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
        Highest: <span className={getUsageState(highest.percent)}>{highest.percent}%</span> on{' '}
        <Link href={`/nodes/${highest.node.id}`}>{highest.node.hostname}</Link>
      </small>
    </div>
  );
};

/** The problems on the same page have the cause and the advice. */
const describeTolerance = (managers: number, tolerates: number): string => {
  if (tolerates < 0) return 'The cluster takes no changes until its quorum is back.';
  if (tolerates === 0) return `If ${managers === 1 ? 'it' : 'one'} fails, the cluster takes no changes.`;
  return `${tolerates === 1 ? 'One' : tolerates} can fail, and the cluster still takes changes.`;
};

const ManagerSummary = ({ cluster, leader }: { cluster: string; leader: NodeCell | undefined }) => {
  const { data } = useLiveQuery(OverviewQuorumDocument, { cluster }, { topics: ['cluster', 'node'] });
  const quorum = data?.cluster?.quorum;
  if (!quorum) return <div />;
  const { managers, reachable, tolerates } = quorum;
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
        {describeTolerance(managers, tolerates)}
      </small>
    </div>
  );
};

const managerFaults: Partial<Record<WholeClusterSummary['state'], string>> = {
  UNREACHABLE: 'None answers',
  NO_LEADER: 'No leader',
  QUORUM_LOST: 'No quorum',
};

const compareManagersFirst = (a: NodeCell, b: NodeCell): number =>
  Number(b.observedRole === 'MANAGER') - Number(a.observedRole === 'MANAGER') ||
  compareNames(a.hostname, b.hostname);

type NodeList = Omit<LiveQueryResult<never>, 'data'> & { items: readonly NodeCell[] | undefined };

export const useOverviewNodes = (cluster: string): NodeList => {
  const withHosts = usePermission(wholeCluster(cluster))('host:read') === null;
  return useLiveList(OverviewNodesDocument, { cluster, withHosts }, (data) => data.nodes, {
    topics: ['node'],
    partialTopic: 'node',
    pollSeconds: 30,
  });
};

export const ClusterHealth = ({
  cluster: { id, counts, state, isUnrecorded },
  nodeList: { items, errors, reload },
}: {
  cluster: WholeClusterSummary;
  nodeList: NodeList;
}) => {
  const staleSince = useStaleSince('nodes');
  if (!items)
    return errors.length > 0 ? <ErrorList errors={errors} onRetry={reload} /> : <Loading what="nodes" />;
  const nodes = [...items].sort(compareManagersFirst);
  const inactiveCount = nodes.filter(({ availability }) => availability !== 'ACTIVE').length;
  const managerFault = isUnrecorded ? 'Unknown' : managerFaults[state];
  const isWide = getCellsPerRow(nodes.length) > getCellsPerRow(0);
  return (
    <Section
      title="Nodes"
      end={nodes.length > maxNodeRows && <Link href="/nodes">All {nodes.length} nodes</Link>}
    >
      <div className={`health${isWide ? ' wide' : ''}`}>
        <div>
          <h3>Status</h3>
          {staleSince ? (
            <p className="quiet">
              Unknown <small>since {formatTimeOrDate(staleSince)}</small>
            </p>
          ) : (
            <p>
              {counts.ready} of {counts.nodes} up{' '}
              {inactiveCount > 0 && <small>{inactiveCount} drained or paused</small>}
            </p>
          )}
          <NodeHoneycomb nodes={nodes} />
        </div>
        {staleSince ? (
          <div>
            <h3>Managers</h3>
            <p className={managerFault ? 'bad' : 'quiet'}>{managerFault ?? 'Unknown'}</p>
          </div>
        ) : (
          <ManagerSummary cluster={id} leader={nodes.find(({ managerStatus }) => managerStatus?.leader)} />
        )}
        {metrics.map((metric) => (
          <MetricSummary key={metric.title} nodes={nodes} metric={metric} />
        ))}
      </div>
      {nodes.length > 1 && <NodeTable nodes={nodes} />}
    </Section>
  );
};
