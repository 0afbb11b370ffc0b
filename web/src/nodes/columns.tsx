// The columns of the list of nodes.
import { Link } from 'wouter';
import { ObservedState } from '../frame/staleness.tsx';
import { plural } from '../ui/format.ts';
import { State, UsageBar } from '../ui/state.tsx';
import type { Column } from '../ui/table.tsx';
import { TimeSpan } from '../ui/time.tsx';
import { describeLabel, describeNodeRole, formatLabel, listUserLabels, type NodeSummary } from './state.ts';
import { getUrgencyRank, type MachineRow } from './use-machines.ts';

const toRatio = (used: number | null | undefined, total: number | null | undefined): number =>
  used && total ? used / total : -1;

/** The number of label characters shown per row. The node's page shows all labels. */
const maxLabelCharacters = 24;

/** Shows the leading labels that fit in a row, and at least one. Pins are only counted, to leave them the room. */
const LeadingLabels = ({ labels: allLabels }: { labels: NodeSummary['labels'] }) => {
  const labels = listUserLabels({ labels: allLabels });
  const pins = allLabels.filter((label) => !labels.includes(label));
  let characters = 0;
  const end = labels.findIndex((label) => {
    characters += formatLabel(label).length;
    return characters > maxLabelCharacters;
  });
  const visible = end < 0 ? labels : labels.slice(0, Math.max(1, end));
  return (
    <span className="tags" title={labels.map(formatLabel).join('\n')}>
      {visible.map((label) => (
        <span key={label.key} className="tag">
          {formatLabel(label)}
        </span>
      ))}
      {visible.length < labels.length && <span className="quiet">+{labels.length - visible.length}</span>}
      {pins.length > 0 && (
        <span className="quiet small nowrap" title={pins.map(describeLabel).join('\n')}>
          {plural(pins.length, 'pin')}
        </span>
      )}
    </span>
  );
};

const getRole = ({ node }: MachineRow): string => (node ? describeNodeRole(node) : '–');

const getEngineVersion = ({ node, host }: MachineRow): string =>
  node?.engineVersion ?? host?.engine?.version ?? '–';

export const columns: readonly Column<MachineRow>[] = [
  {
    title: 'Name',
    cell: ({ id, name, host }) => (
      <>
        <Link href={`/nodes/${id}`} title={name}>
          {name}
        </Link>{' '}
        {host && host.name !== name && <span className="quiet w">(host {host.name})</span>}{' '}
        {host?.isEphemeral && <span className="tag m">ephemeral</span>}
      </>
    ),
    sortValue: ({ name }) => name,
  },
  {
    title: 'State',
    cell: ({ state: [is, text], node, reason }) => (
      <>
        {node ? (
          <ObservedState of="nodes" is={is}>
            {text}
          </ObservedState>
        ) : (
          <State is={is}>{text}</State>
        )}{' '}
        {node?.downSince ? (
          <span className="quiet small w">
            for <TimeSpan at={node.downSince} />
          </span>
        ) : (
          is === 'off' &&
          reason && (
            <q className="quiet w" title={reason}>
              {reason}
            </q>
          )
        )}
      </>
    ),
    sortValue: (row) => `${getUrgencyRank(row)} ${row.state[1]}`,
  },
  {
    title: 'Role',
    cell: (row) => <span className="quiet">{getRole(row)}</span>,
    sortValue: getRole,
  },
  {
    title: 'Tasks',
    cell: ({ runningTaskCount }) => runningTaskCount ?? '–',
    sortValue: ({ runningTaskCount }) => runningTaskCount ?? -1,
    isNumber: true,
    breakpoint: 'w',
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
    breakpoint: 'm',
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
    cell: ({ node }) => <LeadingLabels labels={node?.labels ?? []} />,
    sortValue: ({ node }) => node?.labels.map(formatLabel).join(' ') ?? '',
    breakpoint: 'w',
  },
  {
    title: 'Address',
    cell: ({ address }) => <span className="quiet">{address ?? '–'}</span>,
    sortValue: ({ address }) => address ?? '',
    breakpoint: 'ww',
  },
  {
    title: 'Engine',
    cell: (row) => <span className="quiet">{getEngineVersion(row)}</span>,
    sortValue: getEngineVersion,
    breakpoint: 'ww',
  },
];

export const getSearchText = (row: MachineRow): string => {
  const { id, name, address, state, node, host } = row;
  return [
    ...[
      id,
      name,
      address,
      state[1],
      getRole(row),
      getEngineVersion(row),
      host?.name,
      host?.isEphemeral ? 'ephemeral' : '',
    ],
    ...(node?.labels.map(formatLabel) ?? []),
  ].join(' ');
};
