// The chips of a card: one for each service, with its number of tasks and marks for local data and a pin.
import { type KeyboardEvent, useState } from 'react';
import { plural } from '../ui/format.ts';
import { Icon } from '../ui/icon.tsx';
import { Mark, type StateName } from '../ui/state.tsx';
import type { ServiceOnNode, TaskStatus } from './group-tasks.ts';
import type { LivePlacement } from './use-placement.ts';

/** A card folds the chips beyond this number. */
const maxChips = 12;

/** The most urgent status comes first. */
const statusMarks: readonly (readonly [TaskStatus, StateName])[] = [
  ['failing', 'bad'],
  ['waiting', 'warn'],
  ['starting', 'busy'],
  ['stopping', 'busy'],
  ['unknown', 'off'],
  ['running', 'ok'],
];

export const PinIcon = () => <i className="i i-pin" aria-hidden="true" />;

const getMark = ({ tasks }: ServiceOnNode): StateName | null =>
  statusMarks.find(([status]) => tasks.includes(status))?.[1] ?? null;

/** A chip is dashed if its node is down, or has only the service's data or pin. */
export const isDashed = (entry: ServiceOnNode): boolean => (getMark(entry) ?? 'off') === 'off';

/** Returns text such as `shop_db: 1 running, local data, pinned`. */
const describeChip = (
  { service, tasks, hasData, isPinned, isPinHeld }: ServiceOnNode,
  isStale: boolean,
): string => {
  const counts = statusMarks.flatMap(([status]) => {
    const count = tasks.filter((other) => other === status).length;
    return count > 0 ? `${count} ${status}` : [];
  });
  const facts = [
    counts.join(', ') || 'no task',
    hasData && 'local data',
    isPinned && (isPinHeld ? 'pin held' : 'pinned'),
  ];
  return `${service.name}: ${facts.filter(Boolean).join(', ')}${isStale ? ' (last known)' : ''}`;
};

/** Keeps the order, and folds neither the highlighted service nor, while there is room, one with a mark. */
const selectVisible = (entries: readonly ServiceOnNode[], selectedId?: string): readonly ServiceOnNode[] => {
  const getRank = (entry: ServiceOnNode): number => {
    if (entry.service.id === selectedId) return 0;
    return getMark(entry) !== 'ok' ? 1 : entry.hasData || entry.isPinned ? 2 : 3;
  };
  const visible = new Set(entries.toSorted((a, b) => getRank(a) - getRank(b)).slice(0, maxChips));
  return entries.filter((entry) => visible.has(entry));
};

/** The chips of a card are one tab stop, within which the arrow keys move. */
const moveFocus = (event: KeyboardEvent<HTMLElement>): void => {
  const buttons = [...event.currentTarget.querySelectorAll('button')];
  const index = buttons.indexOf(event.target as HTMLButtonElement);
  const next = { ArrowRight: (index + 1) % buttons.length, ArrowLeft: index - 1, Home: 0, End: -1 }[
    event.key
  ];
  if (next === undefined) return;
  event.preventDefault();
  buttons.at(next)?.focus();
};

export const ServiceChips = ({
  label,
  entries,
  placement: { selected, select, isStale },
}: {
  label: string;
  entries: readonly ServiceOnNode[];
  placement: LivePlacement;
}) => {
  const [isExpanded, setExpanded] = useState(false);
  const canFold = entries.length > maxChips + 1;
  const visible = canFold && !isExpanded ? selectVisible(entries, selected?.id) : entries;
  const foldedCount = entries.length - visible.length;
  return (
    <div className="chips" role="toolbar" aria-label={label} onKeyDown={moveFocus}>
      {visible.map((entry, index) => {
        const { service, tasks, hasData, isPinned, color } = entry;
        const mark = getMark(entry);
        const isSelected = service.id === selected?.id;
        const description = describeChip(entry, isStale);
        return (
          <button
            key={service.id}
            type="button"
            className="chip"
            data-service={service.name}
            data-mark={mark ?? 'none'}
            data-color={color}
            tabIndex={index === 0 ? 0 : -1}
            title={description}
            aria-label={description}
            aria-pressed={isSelected}
            onClick={({ currentTarget }) => {
              select(isSelected ? null : service.name);
              // A long grid moves the nodes of the highlighted service to its beginning.
              requestAnimationFrame(() => currentTarget.scrollIntoView({ block: 'nearest' }));
            }}
          >
            {mark !== null && mark !== 'ok' && mark !== 'off' && (
              <Mark is={isStale && mark === 'busy' ? 'off' : mark} />
            )}
            <span>{service.name}</span>
            {tasks.length > 1 && <b>×{tasks.length}</b>}
            {hasData && <Icon name="volumes" />}
            {isPinned && <PinIcon />}
          </button>
        );
      })}
      {canFold && (
        <button
          type="button"
          className="chip fold"
          tabIndex={-1}
          aria-expanded={isExpanded}
          onClick={() => setExpanded(!isExpanded)}
        >
          {isExpanded ? 'Show fewer' : `+${plural(foldedCount, 'service')}`}
        </button>
      )}
    </div>
  );
};
