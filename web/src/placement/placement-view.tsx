// Surrounds cards with what belongs to no node: a summary, the legend, read errors and the tasks that wait.
import './placement.css';
import { type ReactNode, useEffect } from 'react';
import { Link } from 'wouter';
import { plural } from '../ui/format.ts';
import { Icon } from '../ui/icon.tsx';
import { ErrorList, Loading } from '../ui/notice.tsx';
import { isPageShortcut } from '../ui/page-keys.ts';
import { countTasks, type ServiceOnNode } from './group-tasks.ts';
import { isDashed, PinIcon, ServiceChips } from './service-chips.tsx';
import type { LivePlacement } from './use-placement.ts';

/** Returns text such as `6 tasks on 5 nodes, 1 waiting.`, about the highlighted service if there is one. */
const describeTasks = ({ byNode, unassigned, selected }: LivePlacement): string => {
  const count = (entries: readonly ServiceOnNode[]): number =>
    countTasks(selected ? entries.filter(({ service }) => service.id === selected.id) : entries);
  const counts = [...byNode.values()].map(({ services }) => count(services)).filter((tasks) => tasks > 0);
  const total = counts.reduce((sum, tasks) => sum + tasks, 0);
  const placed =
    total === 0 ? 'No tasks on nodes' : `${plural(total, 'task')} on ${plural(counts.length, 'node')}`;
  const waiting = count(unassigned);
  return `${placed}${waiting > 0 ? `, ${waiting} waiting` : ''}.`;
};

const Summary = ({ placement, scope }: { placement: LivePlacement; scope: string | undefined }) => {
  const { clusterId, services = [], selected, isStale } = placement;
  const unreadCount = services.filter(({ tasks }) => tasks === null).length;
  return (
    <p role="status">
      {isStale && <b className="warn">Last known state. </b>}
      {selected && (
        <>
          <Link href={`/services/${clusterId}/${encodeURIComponent(selected.name)}`}>{selected.name}</Link>
          {': '}
        </>
      )}
      {!selected && scope && `${scope}: `}
      {describeTasks(placement)}
      {unreadCount > 0 && <b className="warn"> The tasks of {plural(unreadCount, 'service')} are missing.</b>}
    </p>
  );
};

const Legend = ({ placement: { services, byNode } }: { placement: LivePlacement }) => {
  const hasIcons = services?.some(({ data, pin }) => data.length > 0 || pin !== null);
  const hasDashedChips = [...byNode.values()].some((workload) => workload.services.some(isDashed));
  if (!hasIcons && !hasDashedChips) return null;
  return (
    <span className="placement-legend" aria-hidden="true">
      {hasDashedChips && (
        <span>
          <i className="dashed-swatch" /> Node down or no task
        </span>
      )}
      {hasIcons && (
        <>
          <span>
            <Icon name="volumes" /> Local data
          </span>
          <span>
            <PinIcon /> Pinned
          </span>
        </>
      )}
    </span>
  );
};

/**
 * @param controls further fields, next to the one that selects a service.
 * @param scope names what the summary counts, on a page that has cards for only some nodes.
 */
export const PlacementView = ({
  placement,
  controls,
  scope,
  children,
}: {
  placement: LivePlacement;
  controls?: ReactNode;
  scope?: string;
  children: ReactNode;
}) => {
  const { services, unassigned, selected, select, isStale, errors, loading, reload } = placement;
  useEffect(() => {
    if (!selected) return;
    const onKey = (event: KeyboardEvent): void => {
      if (event.key === 'Escape' && isPageShortcut(event)) select(null);
    };
    window.addEventListener('keydown', onKey);
    return () => window.removeEventListener('keydown', onKey);
  }, [selected, select]);
  return (
    <div className="placement" data-stale={isStale || undefined} data-selection={selected ? true : undefined}>
      {/* Each service whose tasks cannot be read has the same error. */}
      <ErrorList errors={errors.slice(0, 1)} onRetry={reload} />
      <div className="placement-bar">
        {controls}
        <select
          aria-label="Highlight a service"
          value={selected?.name ?? ''}
          onChange={({ currentTarget: { value } }) => select(value || null)}
        >
          <option value="">All services</option>
          {services?.map(({ id, name }) => (
            <option key={id}>{name}</option>
          ))}
        </select>
        {loading ? <Loading what="tasks" /> : services && <Summary placement={placement} scope={scope} />}
        <Legend placement={placement} />
      </div>
      {unassigned.length > 0 && (
        <div className="waiting-tasks">
          <b>Waiting for a node</b>
          <ServiceChips label="Waiting for a node" entries={unassigned} placement={placement} />
        </div>
      )}
      {children}
    </div>
  );
};
