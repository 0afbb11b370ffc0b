// Groups the tasks, local data and pins of services by node.
import type { ServicePlacementsQuery } from '../../generated/documents.ts';
import { getTaskMark, isCurrentTask, isRestarting } from '../services/task-state.ts';
import { compareNames } from '../ui/columns.ts';

export type PlacedService = NonNullable<ServicePlacementsQuery['services']>['edges'][number]['node'];
type Task = NonNullable<PlacedService['tasks']>[number];

/** `unknown` is a task on a node that is down. `waiting` is one that the scheduler has not placed. */
export type TaskStatus = 'failing' | 'waiting' | 'starting' | 'stopping' | 'unknown' | 'running';

/** What one service has on one node. It can have data or a pin there without a task. */
export type ServiceOnNode = {
  service: PlacedService;
  /** One entry for each task. */
  tasks: TaskStatus[];
  hasData: boolean;
  isPinned: boolean;
  isPinHeld?: boolean;
  /** The services of a stack share a colour, from 1 to `colorCount`. */
  color: number;
};

type NodeWorkload = { hostname: string | null; services: ServiceOnNode[] };

export type Placement = {
  byNode: ReadonlyMap<string, NodeWorkload>;
  /** The tasks that have no node. */
  unassigned: readonly ServiceOnNode[];
};

const colorCount = 6;

/** Hashes the name with FNV-1a, so that a colour does not depend on which other services exist. */
const getColor = (name: string): number => {
  const hash = [...name].reduce((sum, char) => Math.imul(sum ^ char.charCodeAt(0), 0x01000193), 0x811c9dc5);
  return ((hash >>> 0) % colorCount) + 1;
};

const getSlotKey = ({ slot, nodeId }: Task): number | string | null => slot ?? nodeId;

const endStates: readonly Task['state'][] = [
  'COMPLETE',
  'SHUTDOWN',
  'FAILED',
  'REJECTED',
  'REMOVE',
  'ORPHANED',
];

/** @returns null for a task that has ended or will never start. */
const getTaskStatus = (task: Task, previous: Task | undefined, isNodeDown: boolean): TaskStatus | null => {
  if (task.unknownSince !== null || (isNodeDown && !endStates.includes(task.state))) return 'unknown';
  const isJobTask = task.desiredState === 'COMPLETE';
  const isDesired = isCurrentTask(task) || isJobTask;
  if (task.state === 'RUNNING') return isDesired ? 'running' : 'stopping';
  if (!isDesired || ['COMPLETE', 'SHUTDOWN'].includes(task.state)) return null;
  if (getTaskMark(task) === 'bad' || isRestarting(task, previous)) return 'failing';
  return task.nodeId === null || task.state === 'PENDING' ? 'waiting' : 'starting';
};

/** @param downNodeIds the nodes whose health is DOWN. After an election, Docker lists them as Unknown for a while. */
export const groupTasksByNode = (
  services: readonly PlacedService[],
  downNodeIds: ReadonlySet<string>,
): Placement => {
  const workloads = new Map<string | null, NodeWorkload>();
  for (const service of services.toSorted((a, b) => compareNames(a.name, b.name))) {
    const color = getColor(service.stack ?? service.name);
    const getOrAddEntry = (nodeId: string | null, hostname: string | null): ServiceOnNode => {
      const workload = workloads.get(nodeId) ?? { hostname, services: [] };
      workloads.set(nodeId, workload);
      const last = workload.services.at(-1);
      if (last?.service === service) return last;
      const entry = { service, tasks: [], hasData: false, isPinned: false, color };
      workload.services.push(entry);
      return entry;
    };
    const tasks = service.tasks ?? [];
    // Tasks are listed newest first, so the reversal leaves the newest replaced task of each slot in the map.
    const replaced = tasks.filter((task) => !isCurrentTask(task)).reverse();
    const previousBySlot = new Map(replaced.map((task) => [getSlotKey(task), task]));
    for (const task of tasks) {
      const isNodeDown = task.nodeId !== null && downNodeIds.has(task.nodeId);
      const status = getTaskStatus(task, previousBySlot.get(getSlotKey(task)), isNodeDown);
      if (status !== null) getOrAddEntry(task.nodeId, task.hostname).tasks.push(status);
    }
    for (const { nodeId, hostname, isShared } of service.data)
      if (!isShared) getOrAddEntry(nodeId, hostname).hasData = true;
    for (const { nodeId, name, isHeld } of service.pin?.isInEffect ? service.pin.hosts : [])
      if (nodeId !== null)
        Object.assign(getOrAddEntry(nodeId, name), { isPinned: true }, isHeld && { isPinHeld: true });
  }
  return {
    byNode: new Map([...workloads].flatMap(([id, workload]) => (id === null ? [] : [[id, workload]]))),
    unassigned: workloads.get(null)?.services ?? [],
  };
};

/** Leaves out the tasks on nodes that are down, because Swarm has replaced them or waits to do so. */
export const countTasks = (entries: readonly ServiceOnNode[]): number =>
  entries.reduce((sum, { tasks }) => sum + tasks.filter((status) => status !== 'unknown').length, 0);
