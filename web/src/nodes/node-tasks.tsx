// Lists the tasks on a node, with the errors of those that are not running.
import { Link } from 'wouter';
import { NodeTasksDocument, type NodeTasksQuery } from '../../generated/documents.ts';
import { ObservedState, useStaleSince } from '../frame/staleness.tsx';
import { useLiveQuery } from '../live/live.tsx';
import { ServiceName, usageColumns } from '../services/columns.tsx';
import { formatTaskState } from '../services/format-task-state.ts';
import { getTaskMark, isCurrentTask, isKnownRunning } from '../services/task-state.ts';
import { useServiceNames } from '../services/use-service-names.ts';
import type { PlaceFilter } from '../session/grants.ts';
import { ShellLink } from '../shell/link.tsx';
import { getShortImage } from '../stacks/state.ts';
import { capitalize } from '../ui/format.ts';
import { ErrorList, Loading } from '../ui/notice.tsx';
import { Section } from '../ui/page.tsx';
import { type Column, Table } from '../ui/table.tsx';
import { TimeSpan } from '../ui/time.tsx';

type Task = NonNullable<NonNullable<NodeTasksQuery['node']>['tasks']>[number];
type TaskRow = Task & {
  service: { name: string; stack: string | null };
  href: string;
  place: PlaceFilter;
};

const columns: readonly Column<TaskRow>[] = [
  {
    title: 'Task',
    cell: ({ service, slot, href }) => (
      <>
        <Link href={href} title={service.name}>
          <ServiceName {...service} />
        </Link>{' '}
        <span className="quiet">{slot}</span>
      </>
    ),
    sortValue: ({ service, slot }) => `${service.name} ${slot}`,
  },
  {
    title: 'State',
    cell: (task) => (
      <>
        <ObservedState is={getTaskMark(task)}>{capitalize(formatTaskState(task))}</ObservedState>
        {task.error && <small>{task.error}</small>}
      </>
    ),
    sortValue: ({ state }) => state,
  },
  {
    title: 'Image',
    cell: ({ image }) => (
      <span className="quiet image" title={image ?? undefined}>
        {image && getShortImage(image)}
      </span>
    ),
    breakpoint: 'm',
  },
  ...usageColumns,
  {
    title: 'For',
    cell: ({ updatedAt }) => (
      <span className="quiet nowrap">
        <TimeSpan at={updatedAt} />
      </span>
    ),
    sortValue: ({ updatedAt }) => -Date.parse(updatedAt),
    breakpoint: 'w',
  },
  {
    title: '',
    cell: ({ id, state, service: { name }, slot, href, place, unknownSince }) =>
      isKnownRunning({ state, unknownSince }) && (
        <ShellLink service={href} place={place} task={id} name={slot === null ? name : `${name}.${slot}`} />
      ),
    isNumber: true,
  },
];

/** On a node that is down, the time since the last change of a task would read as the length of the outage. */
const downColumns = columns.filter(({ title }) => title !== 'For');

export const NodeTasks = ({ id, cluster, isDown }: { id: string; cluster: string; isDown: boolean }) => {
  const { data, errors, loading, reload } = useLiveQuery(
    NodeTasksDocument,
    { id },
    { topics: ['service', 'node'], pollSeconds: 10 },
  );
  const tasks = (data?.node?.tasks ?? []).filter((task) => isCurrentTask(task) || task.state === 'RUNNING');
  const isStale = useStaleSince('nodes') !== null;
  const getService = useServiceNames(
    cluster,
    tasks.map(({ serviceId }) => serviceId),
  );
  const rows = tasks.map((task): TaskRow => {
    const service = task.serviceId ? getService(task.serviceId) : { name: 'No service', stack: null };
    const href = `/services/${cluster}/${encodeURIComponent(service.name)}`;
    return { ...task, service, href, place: { cluster, stack: service.stack } };
  });
  return (
    <Section
      title={isDown ? 'What ran here' : 'Tasks'}
      text={isDown ? 'Swarm starts it on other nodes that fit' : data?.node?.tasks ? rows.length : null}
    >
      {!isStale && <ErrorList errors={errors} onRetry={reload} />}
      {isStale && rows.length === 0 ? (
        <p className="quiet">Unknown until the cluster can be read.</p>
      ) : loading ? (
        <Loading what="tasks" />
      ) : rows.length > 0 ? (
        <Table
          label="Tasks"
          items={rows}
          columns={isDown ? downColumns : columns}
          hasKeyboardNavigation={!isDown}
        />
      ) : (
        errors.length === 0 && <p className="quiet">No tasks run here.</p>
      )}
    </Section>
  );
};
