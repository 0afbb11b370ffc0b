// Nodes as rows, each with the tasks that are meant to run on it.
import { useMemo } from 'react';
import { Link } from 'wouter';
import { NodeListDocument, TasksByNodeDocument, type TasksByNodeQuery } from '../../generated/documents.ts';
import { useLiveList } from '../live/live.tsx';
import { getNodeState } from '../nodes/state.ts';
import { compareNames } from '../ui/columns.ts';
import { useFilter } from '../ui/filter.tsx';
import { Errors, Loading } from '../ui/notice.tsx';
import { Mark, State, type StateName } from '../ui/state.tsx';
import { type Column, Table } from '../ui/table.tsx';
import { words } from '../ui/words.ts';
import { isPresent, markOf } from './task-state.ts';

type Service = NonNullable<TasksByNodeQuery['services']>['edges'][number]['node'];
type Task = { id: string; name: string; href: string; mark: StateName; state: string };
type Row = {
  id: string;
  name: string;
  href: string | null;
  state: readonly [StateName, string] | null;
  tasks: readonly Task[];
};

/** In the place of a node. */
const nowhere = '';

const tasksOf = (services: readonly Service[], cluster: string): Map<string, Task[]> => {
  const tasks = new Map<string, Task[]>();
  for (const { name: service, tasks: own } of services)
    for (const task of own ?? []) {
      if (!isPresent(task)) continue;
      const at = task.nodeId ?? nowhere;
      const all = tasks.get(at) ?? [];
      all.push({
        id: task.id,
        name: task.slot === null ? service : `${service}.${task.slot}`,
        href: `/services/${cluster}/${encodeURIComponent(service)}`,
        mark: markOf(task),
        state: words(task.state),
      });
      tasks.set(at, all);
    }
  return tasks;
};

const runningOf = ({ tasks }: Row): number => tasks.filter(({ mark }) => mark === 'ok').length;

const columns: readonly Column<Row>[] = [
  {
    title: 'Node',
    cell: ({ name, href }) => (href ? <Link href={href}>{name}</Link> : name),
    order: ({ name }) => name,
  },
  { title: 'State', cell: ({ state }) => state && <State is={state[0]}>{state[1]}</State>, from: 'm' },
  {
    title: 'Running',
    cell: (row) =>
      runningOf(row) === row.tasks.length ? runningOf(row) : `${runningOf(row)} of ${row.tasks.length}`,
    order: runningOf,
    isNumber: true,
  },
  {
    title: 'Tasks',
    cell: ({ tasks }) => (
      <span className="tags">
        {tasks.map(({ id, name, href, mark, state }) => (
          <Link key={id} href={href} className="tag" title={state} data-task={name}>
            {mark !== 'ok' && <Mark is={mark} label={state} />} {name}
          </Link>
        ))}
      </span>
    ),
  },
];

const textOf = ({ name, tasks }: Row): string => [name, ...tasks.map((task) => task.name)].join(' ');

export const TasksByNode = ({ cluster }: { cluster: string }) => {
  const nodes = useLiveList(NodeListDocument, { cluster }, (data) => data.nodes, {
    topics: ['node'],
    partialTopic: 'node',
  });
  const services = useLiveList(
    TasksByNodeDocument,
    { cluster },
    (data) => data.services,
    // No event tells of a task that moved within its service.
    { topics: ['service', 'node'], pollSeconds: 5 },
  );
  const rows = useMemo(() => {
    const tasks = tasksOf(services.items ?? [], cluster);
    const waiting = tasks.get(nowhere);
    const mine: Row[] = (nodes.items ?? []).map((node) => ({
      id: node.id,
      name: node.hostname,
      href: `/nodes/${node.id}`,
      state: getNodeState(node),
      tasks: tasks.get(node.id) ?? [],
    }));
    mine.sort((a, b) => compareNames(a.name, b.name));
    const first: Row = {
      id: 'none',
      name: 'Waiting for a node',
      href: null,
      state: null,
      tasks: waiting ?? [],
    };
    return waiting ? [first, ...mine] : mine;
  }, [services.items, nodes.items, cluster]);
  const { shown, filter } = useFilter({ items: rows, textOf, placeholder: 'Name of a node or service' });
  if (services.loading || nodes.loading) return <Loading what="tasks" />;
  return (
    <>
      <Errors errors={[...services.errors, ...nodes.errors]} onRetry={services.reload} />
      {filter}
      <Table label="Tasks by node" items={shown} columns={columns} isDense={false} hasKeys />
    </>
  );
};
