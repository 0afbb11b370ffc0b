// Resolves a reference to a task, service, stack or node to its tasks and the nodes where they ran.

import type { Clock } from '../../../../shared/clock.ts';
import { Failure, ignoreFailure } from '../../../platform/failure.ts';
import { getStackName, isInStacks } from '../../../swarm/clusters/object-rules/stack-scope.ts';
import type { Clusters } from '../../../swarm/clusters/registry.ts';
import type { LastKnown } from '../../../swarm/last-known/last-known.ts';
import type { ReadServices } from '../../../swarm/services/read.ts';
import type { SwarmState } from '../../../swarm/services/state.ts';
import { hasNotEnded, type Task } from '../../../swarm/tasks/tasks.ts';

/**
 * A node is referenced by its id. `stacks` lists the stacks that the caller is limited to, or is null if
 * there is no limit.
 */
export type LogSelection = {
  kind: 'TASK' | 'SERVICE' | 'STACK' | 'NODE';
  ref: string;
  stacks: readonly string[] | null;
};

/** A task that has or had a container. */
export type PlacedTask = {
  id: string;
  serviceId: string;
  /** The service's name, or its id if the service was removed. */
  service: string;
  stack: string | null;
  slot: number | null;
  nodeId: string;
  /** The hostname of the node. */
  node: string;
  /** Swarm keeps the ended tasks of a node that was removed from the cluster. */
  isNodeRemoved: boolean;
  createdAt: Date;
  isRunning: boolean;
};

export type TaskFinderDeps = {
  clusters: Clusters;
  services: ReadServices;
  state: SwarmState;
  /** Without it, the stored state is not used. */
  lastKnown?: Pick<LastKnown, 'getState'>;
  clock: Clock;
};

export type TaskFinder = {
  /**
   * Returns the tasks, newest first. Falls back to the last known state if no manager responds.
   * @throws Failure NOT_FOUND, or the failure of reading services.
   */
  find(clusterId: string, selection: LogSelection): Promise<PlacedTask[]>;
  /** Returns the tasks from the cached state. */
  findCached(clusterId: string, selection: LogSelection): PlacedTask[];
};

/** The states before a container exists. A rejected task never had a running one. */
const statesWithoutContainer = [
  'NEW',
  'ALLOCATED',
  'PENDING',
  'ASSIGNED',
  'ACCEPTED',
  'PREPARING',
  'REJECTED',
];

const hints: Record<LogSelection['kind'], string> = {
  TASK: 'list the tasks of a service: skep service ps SERVICE',
  SERVICE: 'list services: skep service ls',
  STACK: 'list services: skep service ls',
  NODE: 'list nodes: skep node ls',
};

/** After the server starts, agents need time to reconnect before the clusters can be read. */
const initialReadTimeoutMs = 10_000;

/** `web.1` refers to the running task of that slot, or else the newest one. */
const parseSlotRef = (ref: string): { service: string; slot: number } | null => {
  const [, service, slot] = /^(.+)\.(\d+)$/.exec(ref) ?? [];
  return service === undefined ? null : { service, slot: Number(slot) };
};
const findCurrentTask = (tasks: readonly Task[], slot: number): Task[] => {
  const slotTasks = tasks
    .filter((task) => task.slot === slot)
    .sort((a, b) => b.createdAt.localeCompare(a.createdAt));
  return [slotTasks.find(hasNotEnded) ?? slotTasks[0]].filter((task) => task !== undefined);
};

/** Returns null if the referenced object does not exist. */
const selectTasks = (
  state: SwarmState,
  clusterId: string,
  { kind, ref, stacks }: LogSelection,
): readonly Task[] | null => {
  const isVisible = ({ serviceId }: Task): boolean => {
    const service = serviceId === null ? null : state.service(clusterId, serviceId);
    return stacks === null || (service != null && isInStacks(stacks, service));
  };
  if (kind === 'NODE') return state.tasks(clusterId).filter((task) => task.nodeId === ref && isVisible(task));
  if (kind === 'STACK') {
    const members = state
      .services(clusterId)
      .filter((service) => getStackName(service) === ref && isInStacks(stacks, service));
    return members.length === 0 ? null : members.flatMap(({ id }) => state.tasks(clusterId, id));
  }
  const slot = kind === 'TASK' ? parseSlotRef(ref) : null;
  const referenced = state.service(clusterId, slot?.service ?? ref);
  const service = referenced && isInStacks(stacks, referenced) ? referenced : null;
  if (kind === 'SERVICE') return service && state.tasks(clusterId, service.id);
  // A slot number must not be treated as an id prefix.
  if (slot) return service && findCurrentTask(state.tasks(clusterId, service.id), slot.slot);
  // A full task name ends with the id.
  const id = ref.split('.').at(-1) ?? ref;
  const found = state.tasks(clusterId).filter((task) => task.id.startsWith(id) && isVisible(task));
  if (found.length > 1)
    throw new Failure('AMBIGUOUS_REFERENCE', `${ref} fits ${found.length} tasks`, 'use the full id');
  return found.length === 0 ? null : found;
};

const getTaskStack = (state: SwarmState, clusterId: string, { serviceId }: Task): string | null => {
  const service = serviceId === null ? null : state.service(clusterId, serviceId);
  return service ? getStackName(service) : null;
};

/** Returns the stack that a selection refers to, or null if it has none or the caller may not see it. */
export const findSelectedStack = (
  state: SwarmState,
  clusterId: string,
  selection: LogSelection,
): string | null => {
  if (selection.kind === 'NODE') return null;
  try {
    const [task] = selectTasks(state, clusterId, selection) ?? [];
    return task ? getTaskStack(state, clusterId, task) : null;
  } catch (error) {
    return ignoreFailure(error);
  }
};

/** Whether the cached state has the referenced object within the selection's stacks. */
export const isSelectable = (state: SwarmState, clusterId: string, selection: LogSelection): boolean => {
  try {
    return selectTasks(state, clusterId, selection) !== null;
  } catch (error) {
    return ignoreFailure(error) ?? false;
  }
};

export const createTaskFinder = (deps: TaskFinderDeps): TaskFinder => {
  const { clusters, services, lastKnown, clock } = deps;
  const toPlacedTasks = (state: SwarmState, clusterId: string, tasks: readonly Task[]): PlacedTask[] =>
    tasks
      .flatMap((task): PlacedTask[] => {
        const { id, slot, nodeId, createdAt } = task;
        const serviceId = task.serviceId ?? '';
        if (nodeId === null || statesWithoutContainer.includes(task.state)) return [];
        const service = state.service(clusterId, serviceId)?.name ?? serviceId;
        const nodes = clusters.find(clusterId)?.nodes;
        const node = nodes?.get(nodeId)?.hostname ?? nodeId;
        const isNodeRemoved = nodes !== undefined && nodes.size > 0 && !nodes.has(nodeId);
        const isRunning = hasNotEnded(task);
        return [
          {
            id,
            serviceId,
            service,
            stack: getTaskStack(state, clusterId, task),
            slot,
            nodeId,
            node,
            isNodeRemoved,
            createdAt: new Date(createdAt),
            isRunning,
          },
        ];
      })
      .sort((a, b) => b.createdAt.getTime() - a.createdAt.getTime());

  /** Returns the state in which to look for the tasks, after reading the service anew if there is one. */
  const readState = async (clusterId: string, service: string | undefined): Promise<SwarmState> => {
    const hasCachedTasks = (): boolean => deps.state.readAt(clusterId).tasks !== null;
    for (let waitedMs = 0; ; waitedMs += 100) {
      try {
        // The read updates the cached state.
        if (service !== undefined) await services.one(clusterId, service);
        else if (!hasCachedTasks())
          throw new Failure('CLUSTER_UNREACHABLE', 'the tasks of this cluster could not be read yet');
        return deps.state;
      } catch (error) {
        if (!(error instanceof Failure)) throw error;
        // Logs matter most when there is no leader, and the cache still knows where the tasks are.
        if (hasCachedTasks()) return deps.state;
        const isFinal =
          error.code !== 'CLUSTER_UNREACHABLE' || waitedMs >= clock.workTimeoutMs(initialReadTimeoutMs);
        const isUnreadable = error.code !== 'NOT_ALLOWED' && (isFinal || clusters.find(clusterId)?.readError);
        const known = isUnreadable ? await lastKnown?.getState(clusterId) : null;
        if (known?.readAt(clusterId).tasks) return known;
        if (isFinal) throw error;
        await clock.delay(100);
      }
    }
  };

  return {
    find: async (clusterId, selection) => {
      const { kind, ref } = selection;
      const service = kind === 'SERVICE' ? ref : kind === 'TASK' ? parseSlotRef(ref)?.service : undefined;
      const state = await readState(clusterId, service);
      const tasks = selectTasks(state, clusterId, selection);
      const referenced = state.service(clusterId, ref);
      if (tasks === null && kind === 'TASK' && referenced && isInStacks(selection.stacks, referenced))
        throw new Failure('NOT_FOUND', `${ref} is a service`, `name one of its tasks, such as ${ref}.1`);
      if (tasks === null)
        throw new Failure('NOT_FOUND', `there is no ${kind.toLowerCase()} ${ref}`, hints[kind]);
      return toPlacedTasks(state, clusterId, tasks);
    },
    findCached: (clusterId, selection) =>
      toPlacedTasks(deps.state, clusterId, selectTasks(deps.state, clusterId, selection) ?? []),
  };
};
