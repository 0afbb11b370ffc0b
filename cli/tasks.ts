// Tasks as `docker service ps` lists them.
import { resolveSelfNodeId } from './find.ts';
import {
  type ServiceRowFragment,
  ServicesDocument,
  type ServiceTasksQuery,
  type TaskFieldsFragment,
} from './generated/documents.ts';
import { filterRows, type ListOptions, matchesEnum, startsWith } from './list.ts';
import { allOf } from './pages.ts';
import { ago, type Column, capitalised, printList } from './print.ts';
import { inOneLine } from './printable.ts';
import type { Session } from './session.ts';

/** @param clusters whose services' names are shown */
export const taskColumns = async (
  session: Session,
  clusters: readonly string[],
  { trunc = true, resolve = true }: ListOptions = {},
): Promise<Column<TaskFieldsFragment>[]> => {
  const services = new Map<string, ServiceRowFragment>();
  for (const cluster of clusters)
    for (const service of await allOf(
      async (after) => (await session.ask(ServicesDocument, { cluster, after })).services,
    ))
      services.set(service.id, service);
  const serviceOf = ({ serviceId }: TaskFieldsFragment): string =>
    serviceId === null ? '' : ((resolve ? services.get(serviceId)?.name : null) ?? serviceId);
  /** Those that are open on the task's node; ingress ports are of the service. */
  const portsOf = ({ ports, state }: TaskFieldsFragment): string =>
    (state === 'RUNNING' ? ports : [])
      .map(({ published, target, protocol }) => `*:${published}->${target}/${protocol.toLowerCase()}`)
      .join(',');
  return [
    ['ID', (task) => (trunc ? task.id.slice(0, 12) : task.id)],
    ['NAME', (task) => `${serviceOf(task)}.${task.slot ?? task.nodeId ?? ''}`],
    ['IMAGE', (task) => (trunc ? (task.image ?? '').replace(/@sha256:.*/, '') : (task.image ?? ''))],
    ['NODE', (task) => (resolve ? task.hostname : task.nodeId) ?? ''],
    ['DESIRED STATE', (task) => capitalised(task.desiredState)],
    ['CURRENT STATE', (task) => `${capitalised(task.state)} ${ago(task.updatedAt)}`],
    ['ERROR', (task) => task.error ?? ''],
    ['PORTS', portsOf],
  ];
};

const desiredStates = ['RUNNING', 'SHUTDOWN', 'ACCEPTED', 'READY', 'COMPLETE', 'REMOVE'];

/** With docker's filters. @returns those that were shown */
export const printTasks = async <Task extends TaskFieldsFragment>(
  session: Session,
  tasks: readonly Task[],
  clusters: readonly string[],
  options: ListOptions,
): Promise<Task[]> => {
  const columns = await taskColumns(session, clusters, options);
  const nameOf = columns[1]?.[1] ?? (() => '');
  // By name, as docker has them; of one name the newest first.
  const inOrder = tasks.toSorted(
    (a, b) =>
      nameOf(a).localeCompare(nameOf(b), 'en', { numeric: true }) || b.createdAt.localeCompare(a.createdAt),
  );
  const self = options.filter?.includes('node=self') ? await resolveSelfNodeId(session) : null;
  const found = filterRows(inOrder, options.filter, (task) => ({
    id: startsWith(task.id),
    name: startsWith(nameOf(task)),
    node: (text) => [task.nodeId, task.hostname].includes(text === 'self' ? self : text),
    'desired-state': matchesEnum(task.desiredState, desiredStates),
  }));
  printList(session, found, columns, ({ id }) => id);
  return found;
};

type Told = NonNullable<NonNullable<ServiceTasksQuery['service']>['tasks']>[number];

const grouped = <T>(all: readonly T[], keyOf: (one: T) => string): Map<string, T[]> => {
  const groups = new Map<string, T[]>();
  for (const one of all) groups.set(keyOf(one), [...(groups.get(keyOf(one)) ?? []), one]);
  return groups;
};

/** Why tasks are missing, and what to do: once for all slots, or nodes, with the same cause. */
export const causesOf = (tasks: readonly Told[]): string[] => {
  const slots = grouped(tasks, ({ serviceId, slot, nodeId }) => `${serviceId} ${slot || nodeId}`);
  const causes = [...slots.values()].flatMap((own) => {
    const isRunning = own.some(
      ({ state, desiredState }) => state === 'RUNNING' && desiredState === 'RUNNING',
    );
    // Beside a task that runs, one that waits keeps an update from its end.
    if (isRunning && own[0]?.state !== 'PENDING') return [];
    // One that is started again says nothing of why; one that waits for a node does.
    const failed = own.find(({ state }) => state === 'FAILED' || state === 'REJECTED');
    const telling = own[0]?.state === 'PENDING' ? own[0] : (failed ?? own[0]);
    return telling?.cause ?? [];
  });
  return [...grouped(causes, ({ text }) => text)].flatMap(([text, [first, ...others]]) => {
    const { text: step, command } = first?.nextStep ?? { text: '', command: null };
    const count = others.length > 0 ? `${others.length + 1} tasks do not run` : 'A task does not run';
    return ['', `${count}: ${text}.`, `${step}${command ? `: ${command}` : '.'}`].map(inOneLine);
  });
};
