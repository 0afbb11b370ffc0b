// All nodes of a cluster in one dense table. Several can be selected and changed at once.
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
import { type Group, useFilter } from '../ui/filter.tsx';
import { Menu } from '../ui/menu.tsx';
import { Errors, Loading } from '../ui/notice.tsx';
import { Page } from '../ui/page.tsx';
import { SelectionBar } from '../ui/selection.tsx';
import { State, Use, urgency } from '../ui/state.tsx';
import { type Column, Table } from '../ui/table.tsx';
import { Span } from '../ui/time.tsx';
import { plural } from '../ui/words.ts';
import { LabelsDialog } from './labels-dialog.tsx';
import { NodeActionDialog } from './node-action-dialog.tsx';
import type { NodeActionName } from './node-actions.ts';
import { useNodeMenu } from './node-menu.ts';
import { labelText, type NodeWithUsage, roleText, stateOf } from './state.ts';

const urgencyOf = (node: NodeWithUsage): number => urgency[stateOf(node)[0]];

/** What needs attention first, then managers, then names. */
const inOrder = (a: NodeWithUsage, b: NodeWithUsage): number =>
  urgencyOf(a) - urgencyOf(b) ||
  Number(b.observedRole === 'MANAGER') - Number(a.observedRole === 'MANAGER') ||
  compareNames(a.hostname, b.hostname);

const share = (used: number | null | undefined, all: number | null | undefined): number =>
  used && all ? used / all : -1;

/** Letters of labels in a row; its page has all. */
const maxLetters = 24;

/** The first ones that have room, and at least one. */
const fitting = (labels: NodeWithUsage['labels']): NodeWithUsage['labels'] => {
  let letters = 0;
  const end = labels.findIndex((label) => {
    letters += labelText(label).length;
    return letters > maxLetters;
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
    order: ({ hostname }) => hostname,
  },
  {
    title: 'State',
    cell: (node) => {
      const [is, text] = stateOf(node);
      return (
        <>
          <State is={is}>{text}</State>{' '}
          {node.downSince && (
            <span className="quiet small w">
              for <Span at={node.downSince} />
            </span>
          )}
        </>
      );
    },
    order: (node) => `${urgencyOf(node)} ${stateOf(node)[1]}`,
  },
  {
    title: 'Role',
    cell: (node) => <span className="quiet">{roleText(node)}</span>,
    order: roleText,
    from: 'm',
  },
  {
    title: 'CPU',
    cell: ({ usage }) => <Use of={usage?.cpuPercent} />,
    order: ({ usage }) => usage?.cpuPercent ?? -1,
    isNumber: true,
    from: 'm',
  },
  {
    title: 'Memory',
    cell: ({ usage }) => <Use of={usage?.memoryUsedBytes} all={usage?.memoryTotalBytes ?? null} />,
    order: ({ usage }) => share(usage?.memoryUsedBytes, usage?.memoryTotalBytes),
    isNumber: true,
  },
  {
    title: 'Disk',
    cell: ({ usage }) => <Use of={usage?.diskUsedBytes} all={usage?.diskTotalBytes ?? null} />,
    order: ({ usage }) => share(usage?.diskUsedBytes, usage?.diskTotalBytes),
    isNumber: true,
    from: 'm',
  },
  {
    title: 'Labels',
    cell: ({ labels }) => (
      <span className="tags" title={labels.map(labelText).join('\n')}>
        {fitting(labels).map((label) => (
          <span key={label.key} className="tag">
            {labelText(label)}
          </span>
        ))}
        {fitting(labels).length < labels.length && (
          <span className="quiet">+{labels.length - fitting(labels).length}</span>
        )}
      </span>
    ),
    order: ({ labels }) => labels.map(labelText).join(' '),
    from: 'w',
  },
  {
    title: 'Address',
    cell: ({ status }) => <span className="quiet">{status.address}</span>,
    order: ({ status }) => status.address,
    from: 'ww',
  },
  {
    title: 'Engine',
    cell: ({ engineVersion }) => <span className="quiet">{engineVersion}</span>,
    order: ({ engineVersion }) => engineVersion,
    from: 'ww',
  },
];

const groups: readonly Group<NodeWithUsage>[] = [
  { id: 'problems', title: 'Problems', has: (node) => urgencyOf(node) < 2 },
  { id: 'managers', title: 'Managers', has: ({ observedRole }) => observedRole === 'MANAGER' },
  { id: 'drained', title: 'Drained', has: ({ availability }) => availability === 'DRAIN' },
  { id: 'paused', title: 'Paused', has: ({ availability }) => availability === 'PAUSE' },
];

const textOf = (node: NodeWithUsage): string =>
  [
    node.hostname,
    stateOf(node)[1],
    roleText(node),
    node.status.address,
    node.engineVersion,
    node.id,
    ...node.labels.map(labelText),
  ].join(' ');

/** `3 managers, one can fail.` */
const managersText = (nodes: readonly NodeWithUsage[]): string => {
  const managers = nodes.filter(({ managerStatus }) => managerStatus);
  if (managers.length === 0) return '';
  const reachable = managers.filter(({ managerStatus }) => managerStatus?.reachability === 'REACHABLE');
  const spare = reachable.length - Math.floor(managers.length / 2) - 1;
  const much =
    spare < 0 ? 'too few answer' : `${spare === 0 ? 'none' : spare === 1 ? 'one' : spare} can fail`;
  return `${plural(managers.length, 'manager')}, ${much}.`;
};

export default () => {
  const cluster = useCluster();
  const { items, errors, loading, reload } = useLiveList(
    NodeListDocument,
    { cluster: cluster?.id ?? '' },
    ({ nodes }) => nodes,
    { topics: ['node'], partialTopic: 'node', pollSeconds: 15, pause: !cluster },
  );
  const nodes = useMemo(() => [...(items ?? [])].sort(inOrder), [items]);
  const { shown, filter } = useFilter({
    items: nodes,
    textOf,
    groups,
    placeholder: 'Name, label, address or state',
  });
  const [selected, setSelected] = useState<ReadonlySet<string>>(new Set());
  const chosen = nodes.filter(({ id }) => selected.has(id));
  const open = useDialog();
  const permission = usePermission();
  const menu = useNodeMenu(chosen);
  if (!cluster)
    return (
      <Page title="Nodes">
        <NoSwarm />
      </Page>
    );
  const { counts } = cluster;
  const act = (name: NodeActionName) => () =>
    open((close) => <NodeActionDialog name={name} nodes={chosen} onClose={close} />);
  return (
    <Page
      title="Nodes"
      text={`${counts.ready} of ${counts.nodes} are up. ${managersText(nodes)}`}
      actions={
        <LinkButton href="/hosts/add" icon="plus">
          Add a host
        </LinkButton>
      }
    >
      <Errors errors={errors} onRetry={reload} />
      {loading ? (
        <Loading what="nodes" />
      ) : (
        <>
          {filter}
          <Table
            label="Nodes"
            items={shown}
            columns={columns}
            selected={selected}
            onSelect={setSelected}
            nameOf={({ hostname }) => hostname}
            hasKeys
          />
        </>
      )}
      <SelectionBar count={chosen.length} onClear={() => setSelected(new Set())}>
        <Button onClick={act('drain')}>Drain</Button>
        <Button onClick={act('pause')}>Pause</Button>
        <Button onClick={() => open((close) => <LabelsDialog nodes={chosen} onClose={close} />)}>
          Edit labels
        </Button>
        <Button
          whyNot={permission('maintenance:run')}
          onClick={() =>
            open((close) => (
              <StartMaintenanceDialog cluster={cluster} nodes={chosen.map(({ id }) => id)} onClose={close} />
            ))
          }
        >
          Rolling maintenance
        </Button>
        <Menu label="More actions" items={menu} />
      </SelectionBar>
    </Page>
  );
};
