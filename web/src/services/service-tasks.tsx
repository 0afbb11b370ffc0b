// The tasks of a service, one row for each that should run, and what happened to those before it.
import { useMemo } from 'react';
import { Link } from 'wouter';
import { ServiceTasksDocument, type ServiceTasksQuery } from '../../generated/documents.ts';
import { capitalize } from '../activity/verbs.ts';
import { useLiveQuery } from '../live/live.tsx';
import { localizeTimes } from '../overview/problems.tsx';
import { ShellLink } from '../shell/link.tsx';
import { versionOf } from '../stacks/state.ts';
import { compareNames } from '../ui/columns.ts';
import { Errors, Loading } from '../ui/notice.tsx';
import { State } from '../ui/state.tsx';
import { type Column, Table } from '../ui/table.tsx';
import { Span, When } from '../ui/time.tsx';
import { bytes, plural, words } from '../ui/words.ts';
import { isPresent, markOf } from './task-state.ts';

type Task = NonNullable<NonNullable<ServiceTasksQuery['service']>['tasks']>[number];
/** `past`: those that it replaced, newest first. */
type Row = Task & { name: string; href: string; past: readonly Task[] };

const rowsOf = (tasks: readonly Task[], service: string, href: string): Row[] => {
  const places = new Map<string, Task[]>();
  for (const task of tasks) {
    const place = String(task.slot ?? task.nodeId ?? task.id);
    places.set(place, [...(places.get(place) ?? []), task]);
  }
  return [...places.values()]
    .flatMap((own) => {
      const sorted = own.toSorted((a, b) => Date.parse(b.createdAt) - Date.parse(a.createdAt));
      const present = sorted.filter(isPresent);
      const past = sorted.filter((task) => !isPresent(task));
      // Two while one replaces the other.
      const shown = present.length > 0 ? present : past.slice(0, 1);
      return shown.map((task, index) => ({
        ...task,
        href,
        name: task.slot === null ? service : `${service}.${task.slot}`,
        past: index === 0 ? past.filter(({ id }) => id !== task.id) : [],
      }));
    })
    .sort(
      (a, b) =>
        Number(isPresent(b)) - Number(isPresent(a)) ||
        compareNames(`${a.name} ${a.hostname}`, `${b.name} ${b.hostname}`),
    );
};

const hasFailed = (task: Task): boolean => markOf(task) === 'bad';

const whyOf = ({ cause, error, outOfMemory, exitCode, message }: Task): string => {
  if (cause) return capitalize(localizeTimes(cause.text));
  if (outOfMemory) return 'It ran out of memory';
  return capitalize(error ?? (exitCode ? `It ended with code ${exitCode}` : (message ?? '')));
};

const times = (count: number): string => (count === 1 ? 'once' : plural(count, 'time'));

/** @param known a reason that is shown already */
const Past = ({ past, known }: { past: readonly Task[]; known: string }) => {
  const failed = past.filter(hasFailed);
  const why = failed[0] ? whyOf(failed[0]) : '';
  return (
    <details className="past">
      <summary>
        {failed.length === 0
          ? `Replaced ${times(past.length)}`
          : `Failed ${times(failed.length)} before${why === known ? '' : `: ${why}`}`}
      </summary>
      <ul>
        {past.map((task) => (
          <li key={task.id} data-task={task.id}>
            <When at={task.updatedAt} />
            <span>
              {`${words(task.state)} on ${task.hostname ?? 'no node'}, ${versionOf(task.image)}`}
              {hasFailed(task) && `: ${whyOf(task)}`}
            </span>
          </li>
        ))}
      </ul>
    </details>
  );
};

const columns: readonly Column<Row>[] = [
  {
    title: 'Task',
    cell: ({ id, name, slot }) => (
      <b title={`Id ${id}`} data-task={id}>
        {/* The page has the name of the service above. */}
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
    order: ({ name }) => name,
  },
  {
    title: 'State',
    cell: (task) => (
      <State is={markOf(task)}>
        <span className="nowrap">
          {capitalize(words(task.state))} <span className="m quiet">{versionOf(task.image)}</span>
        </span>
      </State>
    ),
    order: ({ state }) => state,
  },
  {
    title: 'On',
    cell: ({ nodeId, hostname }) =>
      nodeId ? (
        <Link href={`/nodes/${nodeId}`}>{hostname ?? nodeId.slice(0, 12)}</Link>
      ) : (
        <span className="quiet">–</span>
      ),
    order: ({ hostname }) => hostname ?? '',
  },
  {
    title: 'CPU',
    cell: ({ usage }) => (usage?.cpuPercent == null ? '–' : `${Math.round(usage.cpuPercent)}%`),
    order: ({ usage }) => usage?.cpuPercent ?? -1,
    isNumber: true,
    from: 'm',
  },
  {
    title: 'Memory',
    cell: ({ usage }) => (usage?.memoryUsedBytes == null ? '–' : bytes(usage.memoryUsedBytes)),
    order: ({ usage }) => usage?.memoryUsedBytes ?? -1,
    isNumber: true,
    from: 'm',
  },
  {
    title: 'What happened',
    cell: (task) => (
      <span className="why">
        {task.state === 'RUNNING' ? (
          <>
            Started <Span at={task.createdAt} /> ago{task.past.length === 0 && ', no failures'}
          </>
        ) : (
          whyOf(task)
        )}
        {task.past.length > 0 && (
          <Past past={task.past} known={task.state === 'RUNNING' ? '' : whyOf(task)} />
        )}
      </span>
    ),
  },
  {
    title: '',
    cell: ({ id, state, name, href }) =>
      state === 'RUNNING' && <ShellLink service={href} task={id} name={name} />,
    isNumber: true,
  },
];

export const ServiceTasks = ({
  service: { clusterId, id, name },
}: {
  service: { clusterId: string; id: string; name: string };
}) => {
  const { data, errors, loading, reload } = useLiveQuery(
    ServiceTasksDocument,
    { cluster: clusterId, id },
    // No event tells of a task that moved within its service.
    { topics: ['service'], onlyIds: [id], pollSeconds: 5 },
  );
  const tasks = data?.service?.tasks;
  const href = `/services/${clusterId}/${encodeURIComponent(name)}`;
  const rows = useMemo(() => rowsOf(tasks ?? [], name, href), [tasks, name, href]);
  if (loading) return <Loading what="tasks" />;
  return (
    <>
      <Errors errors={errors} onRetry={reload} />
      {rows.length === 0 ? (
        <p className="quiet">It has no tasks.</p>
      ) : (
        <Table label={`Tasks of ${name}`} items={rows} columns={columns} isDense={false} hasKeys />
      )}
    </>
  );
};
