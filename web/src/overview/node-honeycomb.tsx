// A honeycomb with one cell per node, shaded by memory usage. The arrow keys move between cells.
import type { CSSProperties, KeyboardEvent } from 'react';
import { Link } from 'wouter';
import type { OverviewNodesQuery } from '../../generated/documents.ts';
import { useStaleSince } from '../frame/staleness.tsx';
import { getNodeState } from '../nodes/state.ts';
import { getUsageState } from '../ui/state.tsx';

export type NodeCell = OverviewNodesQuery['nodes']['edges'][number]['node'];

const minCellsPerRow = 17;
const maxCellsPerRow = 54;

/** Chooses a row length that keeps the honeycomb about three times as wide as it is high. */
export const getCellsPerRow = (count: number): number =>
  Math.max(minCellsPerRow, Math.min(maxCellsPerRow, Math.ceil(Math.sqrt(count * 3))));

const getCellAppearance = (
  node: NodeCell,
  isStale: boolean,
): { className: string; label: string; percent: number | null } => {
  const { usage, availability } = node;
  const percent = usage?.memoryTotalBytes
    ? Math.round(((usage.memoryUsedBytes ?? 0) / usage.memoryTotalBytes) * 100)
    : null;
  const disk = usage?.diskTotalBytes ? ((usage.diskUsedBytes ?? 0) / usage.diskTotalBytes) * 100 : 0;
  const [is, text] = getNodeState({ ...node, usage: null });
  if (is === 'bad') return { className: 'bad', label: text.toLowerCase(), percent };
  if (isStale) return { className: 'unknown', label: 'unknown', percent };
  if (availability !== 'ACTIVE')
    return { className: 'off', label: availability === 'DRAIN' ? 'drained' : 'paused', percent };
  const fullness = getUsageState(Math.max(percent ?? 0, disk));
  return {
    className: fullness,
    label: disk >= 85 ? `${Math.round(disk)}% of disk` : percent === null ? 'ready' : `${percent}% of memory`,
    percent,
  };
};

export const NodeHoneycomb = ({ nodes }: { nodes: readonly NodeCell[] }) => {
  const isStale = useStaleSince('nodes') !== null;
  const width = getCellsPerRow(nodes.length);
  const rows = Array.from({ length: Math.ceil(nodes.length / width) }, (_, index) =>
    nodes.slice(index * width, (index + 1) * width),
  );
  const onKey = (event: KeyboardEvent<HTMLElement>): void => {
    const offset = { ArrowRight: 1, ArrowLeft: -1, ArrowDown: width, ArrowUp: -width }[event.key];
    if (!offset) return;
    const cells = [...event.currentTarget.querySelectorAll('a')];
    const next = cells[cells.indexOf(document.activeElement as HTMLAnchorElement) + offset];
    if (!next) return;
    event.preventDefault();
    next.focus();
  };
  return (
    // biome-ignore lint/a11y/useSemanticElements: a fieldset does not fit, because this is not a form
    <div
      className="comb"
      role="group"
      aria-label={`${nodes.length} nodes; the arrow keys move between them`}
      onKeyDown={onKey}
    >
      {rows.map((row, index) => (
        <div key={row[0]?.id}>
          {row.map((node, column) => {
            const { className, label, percent } = getCellAppearance(node, isStale);
            return (
              <Link
                key={node.id}
                href={`/nodes/${node.id}`}
                className={className}
                tabIndex={index + column === 0 ? 0 : -1}
                // A node with unknown usage is shaded as half full.
                style={{ '--v': percent ?? 50 } as CSSProperties}
                title={`${node.hostname}: ${label}`}
              >
                <span className="sr">{node.hostname}</span>
              </Link>
            );
          })}
        </div>
      ))}
    </div>
  );
};
