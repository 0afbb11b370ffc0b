// Lists tasks like `docker service ps`.

import { formatTime } from '../../shared/format-time.ts';
import { groupBy } from '../../shared/group-by.ts';
import { toSingleLine } from '../../shared/printable.ts';
import {
  type ServiceRowFragment,
  ServicesDocument,
  type ServiceTasksQuery,
  type TaskFieldsFragment,
} from '../generated/documents.ts';
import { filterRows, type ListOptions, matchesEnum, startsWith } from '../list-filters.ts';
import { fetchAllPages } from '../pagination.ts';
import { resolveSelfNodeId } from '../resolve-names.ts';
import type { Session } from '../session.ts';
import { formatStep } from './format-finding.ts';
import { type Column, capitalize, formatTimeAgo, printList } from './print.ts';

/** @param clusters the clusters in which service names are resolved */
const createTaskColumns = async (
  session: Session,
  clusters: readonly string[],
  { trunc = true, resolve = true }: ListOptions = {},
): Promise<Column<TaskFieldsFragment>[]> => {
  const services = new Map<string, ServiceRowFragment>();
  for (const cluster of clusters)
    for (const service of await fetchAllPages(
      async (after) => (await session.request(ServicesDocument, { cluster, after })).services,
    ))
      services.set(service.id, service);
  const getServiceName = ({ serviceId }: TaskFieldsFragment): string =>
    serviceId === null ? '' : ((resolve ? services.get(serviceId)?.name : null) ?? serviceId);
  /** Shows only the ports that are open on the task's node. Ingress ports belong to the service. */
  const formatPorts = ({ ports, state }: TaskFieldsFragment): string =>
    (state === 'RUNNING' ? ports : [])
      .map(({ published, target, protocol }) => `*:${published}->${target}/${protocol.toLowerCase()}`)
      .join(',');
  /** Templates keep Docker's text, because scripts parse it. */
  const formatState = ({ state, updatedAt, unknownSince }: TaskFieldsFragment): string =>
    unknownSince && session.template === undefined
      ? `Not known since ${formatTime(unknownSince)} (node down)`
      : `${capitalize(state)} ${formatTimeAgo(updatedAt)}`;
  return [
    ['ID', (task) => (trunc ? task.id.slice(0, 12) : task.id)],
    ['NAME', (task) => `${getServiceName(task)}.${task.slot ?? task.nodeId ?? ''}`],
    ['IMAGE', (task) => (trunc ? (task.image ?? '').replace(/@sha256:.*/, '') : (task.image ?? ''))],
    ['NODE', (task) => (resolve ? task.hostname : task.nodeId) ?? ''],
    ['DESIRED STATE', (task) => capitalize(task.desiredState)],
    ['CURRENT STATE', formatState],
    ['ERROR', (task) => task.error ?? ''],
    ['PORTS', formatPorts],
  ];
};

const desiredStates = ['RUNNING', 'SHUTDOWN', 'ACCEPTED', 'READY', 'COMPLETE', 'REMOVE'];

/**
 * Prints the tasks that match Docker's filters.
 * @returns the printed tasks
 */
export const printTasks = async <Task extends TaskFieldsFragment>(
  session: Session,
  tasks: readonly Task[],
  clusters: readonly string[],
  options: ListOptions,
): Promise<Task[]> => {
  const columns = await createTaskColumns(session, clusters, options);
  const getName = columns[1]?.[1] ?? (() => '');
  // Sorted by name as in Docker, and newest first within one name.
  const sorted = tasks.toSorted(
    (a, b) =>
      getName(a).localeCompare(getName(b), 'en', { numeric: true }) || b.createdAt.localeCompare(a.createdAt),
  );
  const self = options.filter?.includes('node=self') ? await resolveSelfNodeId(session) : null;
  const filtered = filterRows(sorted, options.filter, (task) => ({
    id: startsWith(task.id),
    name: startsWith(getName(task)),
    node: (text) => [task.nodeId, task.hostname].includes(text === 'self' ? self : text),
    'desired-state': matchesEnum(task.desiredState, desiredStates),
  }));
  printList(session, filtered, columns, ({ id }) => id);
  return filtered;
};

type TaskWithCause = NonNullable<NonNullable<ServiceTasksQuery['service']>['tasks']>[number];

/** Explains why tasks are not running and what to do, once for all slots or nodes with the same cause. */
export const formatTaskCauses = (tasks: readonly TaskWithCause[]): string[] => {
  const slots = groupBy(tasks, ({ serviceId, slot, nodeId }) => `${serviceId} ${slot || nodeId}`);
  const causes = [...slots.values()].flatMap((slotTasks) => {
    const isRunning = slotTasks.some(
      ({ state, desiredState }) => state === 'RUNNING' && desiredState === 'RUNNING',
    );
    // A pending task matters even if its slot has a running one, because it blocks an update from finishing.
    // One that a rollback has given up stays pending too, but blocks nothing.
    if (isRunning && (slotTasks[0]?.state !== 'PENDING' || slotTasks[0].desiredState === 'SHUTDOWN'))
      return [];
    // A restarting task has no cause, so the last exit is used. A task that is waiting for a node has its
    // own cause.
    const lastExit = slotTasks.find(({ state }) => ['FAILED', 'REJECTED', 'COMPLETE'].includes(state));
    const relevantTask = slotTasks[0]?.state !== 'PENDING' && lastExit?.cause ? lastExit : slotTasks[0];
    return relevantTask?.cause ?? [];
  });
  return [...groupBy(causes, ({ text }) => text)].flatMap(([text, [first, ...others]]) => {
    const step = first?.nextStep ?? { text: '', command: null };
    const count = others.length > 0 ? `${others.length + 1} tasks do not run` : 'A task does not run';
    return ['', `${count}: ${text}.`, `${formatStep(step)}${step.command ? '' : '.'}`].map(toSingleLine);
  });
};
