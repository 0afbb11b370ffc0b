// The nodes on the overview, with their load. Of many, it lists those that need attention, then the busiest.
import type { ReactNode } from 'react';
import { Link } from 'wouter';
import { ObservedState } from '../frame/staleness.tsx';
import { getNodeState } from '../nodes/state.ts';
import { UsageBar, urgencyRanks } from '../ui/state.tsx';
import { type Column, Table } from '../ui/table.tsx';
import type { NodeCell } from './node-honeycomb.tsx';
import { findHighestLoad, getCurrentUsage } from './node-load.ts';

export const maxNodeRows = 6;

const columns: readonly Column<NodeCell>[] = [
  {
    title: 'Name',
    cell: ({ id, hostname, host }) => (
      <>
        <Link href={`/nodes/${id}`} title={hostname}>
          {hostname}
        </Link>{' '}
        {host && host.name !== hostname && <span className="quiet">(host {host.name})</span>}
      </>
    ),
  },
  {
    title: 'State',
    cell: (node) => {
      const [is, text] = getNodeState(node);
      return (
        <ObservedState of="nodes" is={is}>
          {text}
        </ObservedState>
      );
    },
  },
  {
    title: 'Role',
    cell: ({ observedRole }) => (
      <span className="quiet">{observedRole === 'MANAGER' ? 'Manager' : 'Worker'}</span>
    ),
  },
  {
    title: 'CPU',
    cell: ({ usage }) => <UsageBar used={usage?.cpuPercent} />,
    isNumber: true,
    breakpoint: 'm',
  },
  {
    title: 'Memory',
    cell: ({ usage }) => <UsageBar used={usage?.memoryUsedBytes} total={usage?.memoryTotalBytes ?? null} />,
    isNumber: true,
    breakpoint: 'm',
  },
  {
    title: 'Disk',
    cell: ({ usage }) => <UsageBar used={usage?.diskUsedBytes} total={usage?.diskTotalBytes ?? null} />,
    isNumber: true,
    breakpoint: 'm',
  },
];

export const NodeTable = ({ nodes }: { nodes: readonly NodeCell[] }): ReactNode => {
  const rows = nodes
    .map((node, index) => ({
      ...node,
      index,
      usage: getCurrentUsage(node),
      rank: urgencyRanks[getNodeState(node)[0]],
      percent: findHighestLoad([node])?.percent ?? 0,
    }))
    .sort((a, b) => a.rank - b.rank || b.percent - a.percent)
    .slice(0, maxNodeRows)
    // The rows must not swap places whenever the load changes.
    .sort((a, b) => a.rank - b.rank || a.index - b.index);
  return <Table<NodeCell> label="Load by node" items={rows} columns={columns} />;
};
