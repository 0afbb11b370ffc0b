// Lists a service's tasks: one row per desired task, with the tasks that it replaced.
import './service-tasks.css';
import { useMemo, useState } from 'react';
import { ServiceTasksDocument, type ServiceTasksQuery } from '../../generated/documents.ts';
import { ObservedState } from '../frame/staleness.tsx';
import { useLiveQuery } from '../live/live.tsx';
import { NodeLink } from '../nodes/node-link.tsx';
import { localizeTimes } from '../problems/problem-text.ts';
import type { PlaceFilter } from '../session/grants.ts';
import { ShellLink } from '../shell/link.tsx';
import { getShortImage } from '../stacks/state.ts';
import { Button } from '../ui/button.tsx';
import { compareNames } from '../ui/columns.ts';
import { capitalize, plural } from '../ui/format.ts';
import { ErrorList, Loading } from '../ui/notice.tsx';
import { type Column, Table } from '../ui/table.tsx';
import { TimeSpan, Timestamp } from '../ui/time.tsx';
import { usageColumns } from './columns.tsx';
import { formatTaskState } from './format-task-state.ts';
import { getTaskMark, isCurrentTask, isKnownRunning, isRestarting } from './task-state.ts';

type Task = NonNullable<NonNullable<ServiceTasksQuery['service']>['tasks']>[number];
/** `past` holds the tasks that this one replaced, newest first. */
type TaskRow = Task & { name: string; href: string; place: PlaceFilter; past: readonly Task[] };

const toTaskRows = (tasks: readonly Task[], service: string, href: string, place: PlaceFilter): TaskRow[] => {
  const tasksBySlot = new Map<string, Task[]>();
  for (const task of tasks) {
    const slotKey = String(task.slot ?? task.nodeId ?? task.id);
    tasksBySlot.set(slotKey, [...(tasksBySlot.get(slotKey) ?? []), task]);
  }
  return [...tasksBySlot.values()]
    .flatMap((slotTasks) => {
      const sorted = slotTasks.toSorted((a, b) => Date.parse(b.createdAt) - Date.parse(a.createdAt));
      const current = sorted.filter(isCurrentTask);
      const past = sorted.filter((task) => !isCurrentTask(task));
      // A slot has two current tasks while one is replacing the other.
      const displayed = current.length > 0 ? current : past.slice(0, 1);
      return displayed.map((task, index) => ({
        ...task,
        href,
        place,
        name: task.slot === null ? service : `${service}.${task.slot}`,
        past: index === 0 ? past.filter(({ id }) => id !== task.id) : [],
      }));
    })
    .sort(
      (a, b) =>
        Number(isCurrentTask(b)) - Number(isCurrentTask(a)) ||
        compareNames(`${a.name} ${a.hostname}`, `${b.name} ${b.hostname}`),
    );
};

const findPreviousNode = ({ past: [previous], nodeId }: TaskRow): string | null =>
  previous && previous.nodeId !== nodeId ? previous.hostname : null;

const hasFailed = (task: Task): boolean => getTaskMark(task) === 'bad';

const describeTaskCause = ({ cause, error, outOfMemory, exitCode, message, unknownSince }: Task): string => {
  if (unknownSince !== null) return 'Its node is down';
  if (cause) return localizeTimes(cause.text);
  if (outOfMemory) return 'It ran out of memory';
  return error ?? (exitCode ? `It ended with code ${exitCode}` : (message ?? ''));
};

const formatTimes = (count: number): string => (count === 1 ? 'once' : plural(count, 'time'));

/** @param displayedCause a cause that the row already shows, which is not repeated. */
const PreviousTasks = ({ past, displayedCause }: { past: readonly Task[]; displayedCause: string }) => {
  const failed = past.filter(hasFailed);
  const cause = failed[0] ? describeTaskCause(failed[0]) : '';
  return (
    <details className="past">
      <summary>
        {failed.length === 0
          ? `Replaced ${formatTimes(past.length)}`
          : `Failed ${formatTimes(failed.length)} before${cause === displayedCause ? '' : `: ${cause}`}`}
      </summary>
      <ul>
        {past.map((task) => (
          <li key={task.id} data-task={task.id}>
            <Timestamp at={task.updatedAt} />
            <span>
              {`${formatTaskState(task)} on ${task.hostname ?? 'no node'}, ${getShortImage(task.image ?? '–')}`}
              {hasFailed(task) && `: ${describeTaskCause(task)}`}
            </span>
          </li>
        ))}
      </ul>
    </details>
  );
};

const columns: readonly Column<TaskRow>[] = [
  {
    title: 'Task',
    cell: ({ id, name, slot }) => (
      <b title={`Id ${id}`} data-task={id}>
        {/* The page heading already shows the service's name. */}
        {slot === null ? (
          <span className="m">{name}</span>
        ) : (
          <>
            <span className="m">{name.slice(0, -String(slot).length)}</span>
            {slot}
          </>
        )}
      </b>
    ),
    sortValue: ({ name }) => name,
  },
  {
    title: 'State',
    cell: (task) => (
      <ObservedState is={isRestarting(task, task.past[0]) ? 'bad' : getTaskMark(task)}>
        <span className="nowrap">
          {isRestarting(task, task.past[0]) ? 'Restarting' : capitalize(formatTaskState(task))}{' '}
          <span className="w quiet image">{getShortImage(task.image ?? '–')}</span>
        </span>
      </ObservedState>
    ),
    sortValue: ({ state }) => state,
  },
  {
    title: 'Node',
    cell: ({ nodeId, hostname }) =>
      nodeId ? (
        <NodeLink id={nodeId}>{hostname ?? nodeId.slice(0, 12)}</NodeLink>
      ) : (
        <span className="quiet">–</span>
      ),
    sortValue: ({ hostname }) => hostname ?? '',
  },
  ...usageColumns,
  {
    title: 'What happened',
    cell: (task) => (
      <span className="why">
        {isKnownRunning(task) ? (
          <>
            Created <TimeSpan at={task.createdAt} /> ago
            {findPreviousNode(task)
              ? `, moved from ${findPreviousNode(task)}`
              : task.past.length === 0 && ', no failures'}
          </>
        ) : (
          describeTaskCause(task)
        )}
        {task.past.length > 0 && (
          <PreviousTasks
            past={task.past}
            displayedCause={task.state === 'RUNNING' ? '' : describeTaskCause(task)}
          />
        )}
      </span>
    ),
  },
  {
    title: '',
    cell: (task) =>
      isKnownRunning(task) && (
        <ShellLink service={task.href} place={task.place} task={task.id} name={task.name} />
      ),
    isNumber: true,
  },
];

/** More rows would push the charts and logs out of sight. */
const maxFoldedRows = 8;

const needsAttention = (task: Task): boolean => isCurrentTask(task) && !isKnownRunning(task);

export const ServiceTasks = ({
  service: { clusterId, id, name, stack },
}: {
  service: { clusterId: string; id: string; name: string; stack: string | null };
}) => {
  const { data, errors, loading, reload } = useLiveQuery(
    ServiceTasksDocument,
    { cluster: clusterId, id },
    // The query polls because no event is emitted when a task moves within its service.
    { topics: ['service'], onlyIds: [id], pollSeconds: 5 },
  );
  const tasks = data?.service?.tasks;
  const href = `/services/${clusterId}/${encodeURIComponent(name)}`;
  const rows = useMemo(
    () => toTaskRows(tasks ?? [], name, href, { cluster: clusterId, stack }),
    [tasks, name, href, clusterId, stack],
  );
  const [isExpanded, setExpanded] = useState(false);
  const isFolded = !isExpanded && rows.length > maxFoldedRows;
  const shown = isFolded
    ? rows.toSorted((a, b) => Number(needsAttention(b)) - Number(needsAttention(a))).slice(0, maxFoldedRows)
    : rows;
  if (loading) return <Loading what="tasks" />;
  return (
    <div className="service-tasks">
      <ErrorList errors={errors} onRetry={reload} />
      {rows.length === 0 ? (
        <p className="quiet">It has no tasks.</p>
      ) : (
        <Table label={`Tasks of ${name}`} items={shown} columns={columns} hasKeyboardNavigation />
      )}
      {isFolded && (
        <p className="after">
          <Button onClick={() => setExpanded(true)}>Show all {rows.length} tasks</Button>
        </p>
      )}
    </div>
  );
};
