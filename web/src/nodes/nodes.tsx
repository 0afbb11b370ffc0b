// The Nodes page. It lists a cluster's nodes in a dense table, where several can be selected and changed at
// once.
import { useMemo, useState } from 'react';
import { Link } from 'wouter';
import { NodeListDocument } from '../../generated/documents.ts';
import { useCluster } from '../frame/cluster.ts';
import { useLiveList } from '../live/live.tsx';
import { StartMaintenanceDialog } from '../maintenance/start-dialog.tsx';
import { NoSwarm } from '../overview/no-swarm.tsx';
import { usePermission } from '../session/viewer.tsx';
import { Button, LinkButton } from '../ui/button.tsx';
import { compareNames } from '../ui/columns.ts';
import { useDialog } from '../ui/dialog.tsx';
import { type FilterGroup, useFilter } from '../ui/filter.tsx';
import { plural } from '../ui/format.ts';
import { Menu } from '../ui/menu.tsx';
import { ErrorList, Loading } from '../ui/notice.tsx';
import { Page } from '../ui/page.tsx';
import { SelectionBar } from '../ui/selection.tsx';
import { State, UsageBar, urgencyRanks } from '../ui/state.tsx';
import { type Column, Table } from '../ui/table.tsx';
import { TimeSpan } from '../ui/time.tsx';
import { LabelsDialog } from './labels-dialog.tsx';
import { NodeActionDialog } from './node-action-dialog.tsx';
import type { NodeActionName } from './node-actions.ts';
import { useNodeMenu } from './node-menu.ts';
import { describeNodeRole, formatLabel, getNodeState, type NodeWithUsage } from './state.ts';

const getUrgencyRank = (node: NodeWithUsage): number => urgencyRanks[getNodeState(node)[0]];

/** Sorts nodes that need attention first, then managers, then by name. */
const compareNodes = (a: NodeWithUsage, b: NodeWithUsage): number =>
  getUrgencyRank(a) - getUrgencyRank(b) ||
  Number(b.observedRole === 'MANAGER') - Number(a.observedRole === 'MANAGER') ||
  compareNames(a.hostname, b.hostname);

const toRatio = (used: number | null | undefined, total: number | null | undefined): number =>
  used && total ? used / total : -1;

/** The number of label characters shown per row. The node's page shows all labels. */
const maxLabelCharacters = 24;

/** Returns the leading labels that fit in a row, and at least one. */
const getVisibleLabels = (labels: NodeWithUsage['labels']): NodeWithUsage['labels'] => {
  let characters = 0;
  const end = labels.findIndex((label) => {
    characters += formatLabel(label).length;
    return characters > maxLabelCharacters;
  });
  return end < 0 ? labels : labels.slice(0, Math.max(1, end));
};

const columns: readonly Column<NodeWithUsage>[] = [
  {
    title: 'Name',
    cell: ({ id, hostname }) => (
      <Link href={`/nodes/${id}`} title={hostname}>
        {hostname}
      </Link>
    ),
    sortValue: ({ hostname }) => hostname,
  },
  {
    title: 'State',
    cell: (node) => {
      const [is, text] = getNodeState(node);
      return (
        <>
          <State is={is}>{text}</State>{' '}
          {node.downSince && (
            <span className="quiet small w">
              for <TimeSpan at={node.downSince} />
            </span>
          )}
        </>
      );
    },
    sortValue: (node) => `${getUrgencyRank(node)} ${getNodeState(node)[1]}`,
  },
  {
    title: 'Role',
    cell: (node) => <span className="quiet">{describeNodeRole(node)}</span>,
    sortValue: describeNodeRole,
    breakpoint: 'm',
  },
  {
    title: 'CPU',
    cell: ({ usage }) => <UsageBar used={usage?.cpuPercent} />,
    sortValue: ({ usage }) => usage?.cpuPercent ?? -1,
    isNumber: true,
    breakpoint: 'm',
  },
  {
    title: 'Memory',
    cell: ({ usage }) => <UsageBar used={usage?.memoryUsedBytes} total={usage?.memoryTotalBytes ?? null} />,
    sortValue: ({ usage }) => toRatio(usage?.memoryUsedBytes, usage?.memoryTotalBytes),
    isNumber: true,
  },
  {
    title: 'Disk',
    cell: ({ usage }) => <UsageBar used={usage?.diskUsedBytes} total={usage?.diskTotalBytes ?? null} />,
    sortValue: ({ usage }) => toRatio(usage?.diskUsedBytes, usage?.diskTotalBytes),
    isNumber: true,
    breakpoint: 'm',
  },
  {
    title: 'Labels',
    cell: ({ labels }) => (
      <span className="tags" title={labels.map(formatLabel).join('\n')}>
        {getVisibleLabels(labels).map((label) => (
          <span key={label.key} className="tag">
            {formatLabel(label)}
          </span>
        ))}
        {getVisibleLabels(labels).length < labels.length && (
          <span className="quiet">+{labels.length - getVisibleLabels(labels).length}</span>
        )}
      </span>
    ),
    sortValue: ({ labels }) => labels.map(formatLabel).join(' '),
    breakpoint: 'w',
  },
  {
    title: 'Address',
    cell: ({ status }) => <span className="quiet">{status.address}</span>,
    sortValue: ({ status }) => status.address,
    breakpoint: 'ww',
  },
  {
    title: 'Engine',
    cell: ({ engineVersion }) => <span className="quiet">{engineVersion}</span>,
    sortValue: ({ engineVersion }) => engineVersion,
    breakpoint: 'ww',
  },
];

const groups: readonly FilterGroup<NodeWithUsage>[] = [
  { id: 'problems', title: 'Problems', includes: (node) => getUrgencyRank(node) < 2 },
  { id: 'managers', title: 'Managers', includes: ({ observedRole }) => observedRole === 'MANAGER' },
  { id: 'drained', title: 'Drained', includes: ({ availability }) => availability === 'DRAIN' },
  { id: 'paused', title: 'Paused', includes: ({ availability }) => availability === 'PAUSE' },
];

const getSearchText = (node: NodeWithUsage): string =>
  [
    node.hostname,
    getNodeState(node)[1],
    describeNodeRole(node),
    node.status.address,
    node.engineVersion,
    node.id,
    ...node.labels.map(formatLabel),
  ].join(' ');

/** Returns text such as `3 managers, one can fail.` */
const describeManagers = (nodes: readonly NodeWithUsage[]): string => {
  const managers = nodes.filter(({ managerStatus }) => managerStatus);
  if (managers.length === 0) return '';
  const reachable = managers.filter(({ managerStatus }) => managerStatus?.reachability === 'REACHABLE');
  const faultTolerance = reachable.length - Math.floor(managers.length / 2) - 1;
  const toleranceText =
    faultTolerance < 0
      ? 'too few answer'
      : `${faultTolerance === 0 ? 'none' : faultTolerance === 1 ? 'one' : faultTolerance} can fail`;
  return `${plural(managers.length, 'manager')}, ${toleranceText}.`;
};

export default () => {
  const cluster = useCluster();
  const { items, errors, loading, reload } = useLiveList(
    NodeListDocument,
    { cluster: cluster?.id ?? '' },
    ({ nodes }) => nodes,
    { topics: ['node'], partialTopic: 'node', pollSeconds: 15, pause: !cluster },
  );
  const nodes = useMemo(() => [...(items ?? [])].sort(compareNodes), [items]);
  const { filteredItems, filter } = useFilter({
    items: nodes,
    getSearchText,
    groups,
    placeholder: 'Name, label, address or state',
  });
  const [selected, setSelected] = useState<ReadonlySet<string>>(new Set());
  const selectedNodes = nodes.filter(({ id }) => selected.has(id));
  const openDialog = useDialog();
  const checkPermission = usePermission();
  const menu = useNodeMenu(selectedNodes);
  if (!cluster)
    return (
      <Page title="Nodes">
        <NoSwarm />
      </Page>
    );
  const { counts } = cluster;
  const createActionHandler = (name: NodeActionName) => () =>
    openDialog((close) => <NodeActionDialog name={name} nodes={selectedNodes} onClose={close} />);
  return (
    <Page
      title="Nodes"
      text={`${counts.ready} of ${counts.nodes} are up. ${describeManagers(nodes)}`}
      actions={
        <LinkButton href="/hosts/add" icon="plus">
          Add a host
        </LinkButton>
      }
    >
      <ErrorList errors={errors} onRetry={reload} />
      {loading ? (
        <Loading what="nodes" />
      ) : (
        <>
          {filter}
          <Table
            label="Nodes"
            items={filteredItems}
            columns={columns}
            selected={selected}
            onSelect={setSelected}
            getRowLabel={({ hostname }) => hostname}
            hasKeyboardNavigation
          />
        </>
      )}
      <SelectionBar count={selectedNodes.length} onClear={() => setSelected(new Set())}>
        <Button onClick={createActionHandler('drain')}>Drain</Button>
        <Button onClick={createActionHandler('pause')}>Pause</Button>
        <Button onClick={() => openDialog((close) => <LabelsDialog nodes={selectedNodes} onClose={close} />)}>
          Edit labels
        </Button>
        <Button
          disabledReason={checkPermission('maintenance:run')}
          onClick={() =>
            openDialog((close) => (
              <StartMaintenanceDialog
                cluster={cluster}
                nodes={selectedNodes.map(({ id }) => id)}
                onClose={close}
              />
            ))
          }
        >
          Rolling maintenance
        </Button>
        <LinkButton href={`/what-if?lose=${selectedNodes.map(({ id }) => id).join()}`}>What if</LinkButton>
        <Menu label="More actions" items={menu} />
      </SelectionBar>
    </Page>
  );
};
