// An in-memory cache of each cluster's last observed services and tasks. Guards and changes read the engine
// instead.

import { isDeepStrictEqual } from 'node:util';
import type { ContainerEvent } from '../../../protocol/messages.ts';
import type { Network } from '../../../protocol/results/networks.ts';
import { byName, sortedBy } from '../../platform/order.ts';
import type { Task } from '../tasks/tasks.ts';
import { withObservedTimes } from './kinds/run-times.ts';
import type { Service } from './swarm-service.ts';

/** A service with the id of its cluster. */
export type CachedService = Service & { clusterId: string };

export type SwarmState = {
  /** Returns the services sorted by name. The list is also empty before the first read; see `readAt`. */
  services(clusterId: string): readonly CachedService[];
  /** Finds a service by id or exact name. Returns null if it is not cached. */
  service(clusterId: string, ref: string): CachedService | null;
  hasService(clusterId: string, id: string): boolean;
  /**
   * Returns the tasks of all services or of one, including ended tasks while Docker lists them. An unchanged
   * task keeps its object identity.
   */
  tasks(clusterId: string, serviceId?: string): readonly Task[];
  /**
   * Whether `tasks` includes the service's tasks. It briefly does not when the service or its first task is
   * new.
   */
  knowsTasks(clusterId: string, serviceId: string): boolean;
  /** Returns null before the first read of the tasks, and after a failed one. */
  countRunningTasks(clusterId: string, nodeId: string): number | null;
  /** Returns the swarm's networks, or null before their first read. */
  networks(clusterId: string): readonly Network[] | null;
  /** When all of them were last read. Null before the first read, or if no agent may read them. */
  readAt(clusterId: string): { services: Date | null; tasks: Date | null };
  /** Whether the last read failed. */
  hasFailed(clusterId: string): boolean;
  /**
   * The listener receives the id of a cluster whose state changed.
   * @returns a function that unsubscribes.
   */
  onChange(listener: (clusterId: string) => void): () => void;
};

/**
 * The result of a read that started at `at`. `gone` lists the ids of removed services. `isWhole` means that
 * the services not listed are unchanged.
 */
type ServicesRead = { found: readonly Service[]; gone: readonly string[]; at: Date; isWhole: boolean };
/** `of` maps each service id to the ids of all its tasks. `found` has the tasks that changed. */
type TasksRead = { found: readonly Task[]; of: ReadonlyMap<string, readonly string[]>; at: Date };

export type WritableSwarmState = SwarmState & {
  keepServices(clusterId: string, read: ServicesRead): void;
  /** @returns the ids of the services for which the read was not outdated. */
  keepTasks(clusterId: string, read: TasksRead): string[];
  /** Supplies tasks as the previous server process observed them. Only their times are used. */
  restoreTaskTimes(tasks: readonly Task[]): void;
  setNetworks(clusterId: string, networks: readonly Network[]): void;
  /** Records that all tasks have been read since that time. */
  hasAllTasks(clusterId: string, since: Date): void;
  /** Adds why tasks were killed. Unlike `keepTasks`, it also applies after a later read of their service. */
  explainTasks(clusterId: string, explained: readonly Task[]): void;
  /** Records a container event that a node's agent reported before the managers did. */
  happened(clusterId: string, nodeId: string | null, event: ContainerEvent): void;
  failed(clusterId: string): void;
  forget(clusterId: string): void;
};

type ClusterCache = {
  services: Map<string, { service: CachedService; at: Date }>;
  /** Null if the list must be sorted again. */
  sorted: readonly CachedService[] | null;
  /** The tasks by service id. */
  tasks: Map<string, { tasks: readonly Task[]; at: Date }>;
  /** The number of running tasks by node id. Null if they must be counted again. */
  runningByNode: Map<string | null, number> | null;
  networks: readonly Network[] | null;
  servicesAt: Date | null;
  tasksAt: Date | null;
  hasFailed: boolean;
};

const countRunningByNode = (cache: ClusterCache): Map<string | null, number> => {
  const counts = new Map<string | null, number>();
  for (const { tasks } of cache.tasks.values())
    for (const { nodeId, state } of tasks)
      if (state === 'RUNNING') counts.set(nodeId, (counts.get(nodeId) ?? 0) + 1);
  return counts;
};

export const createSwarmState = (): WritableSwarmState => {
  const clusters = new Map<string, ClusterCache>();
  const restoredTasks = new Map<string, Task>();
  const listeners = new Set<(clusterId: string) => void>();
  const notifyListeners = (clusterId: string): void => {
    for (const listener of listeners) listener(clusterId);
  };
  const getOrCreateCache = (clusterId: string): ClusterCache => {
    const known = clusters.get(clusterId);
    if (known) return known;
    const created: ClusterCache = {
      services: new Map(),
      sorted: null,
      tasks: new Map(),
      runningByNode: null,
      networks: null,
      servicesAt: null,
      tasksAt: null,
      hasFailed: false,
    };
    clusters.set(clusterId, created);
    return created;
  };
  /**
   * @param before the cached version of the task.
   * @param other another task of the service. Most share a spec, which is then stored only once.
   */
  const mergeTask = (task: Task, before: Task | undefined, other: Task | undefined): Task => ({
    ...withObservedTimes(task, before ?? restoredTasks.get(task.id)),
    // The agent may have reported the task's end before the managers did.
    exitCode: task.exitCode ?? before?.exitCode ?? null,
    outOfMemory: task.outOfMemory || (before?.outOfMemory ?? false),
    spec: other && isDeepStrictEqual(task.spec, other.spec) ? other.spec : task.spec,
  });

  return {
    services: (clusterId) => {
      const known = clusters.get(clusterId);
      if (!known) return [];
      known.sorted ??= sortedBy(
        [...known.services.values()].map(({ service }) => service),
        byName,
      );
      return known.sorted;
    },
    hasService: (clusterId, id) => clusters.get(clusterId)?.services?.has(id) ?? false,
    service: (clusterId, ref) => {
      const services = clusters.get(clusterId)?.services;
      const byId = services?.get(ref);
      if (byId) return byId.service;
      return [...(services?.values() ?? [])].find(({ service }) => service.name === ref)?.service ?? null;
    },
    tasks: (clusterId, serviceId) => {
      const known = clusters.get(clusterId)?.tasks;
      if (serviceId !== undefined) return known?.get(serviceId)?.tasks ?? [];
      return [...(known?.values() ?? [])].flatMap(({ tasks }) => tasks);
    },
    knowsTasks: (clusterId, serviceId) => {
      const { services, tasks, tasksAt = null } = clusters.get(clusterId) ?? {};
      const [service, serviceTasks] = [services?.get(serviceId), tasks?.get(serviceId)];
      if (tasksAt === null || !service || !serviceTasks) return false;
      return serviceTasks.tasks.length > 0 || serviceTasks.at >= service.at;
    },
    countRunningTasks: (clusterId, nodeId) => {
      const known = clusters.get(clusterId);
      if (!known || known.tasksAt === null || known.hasFailed) return null;
      known.runningByNode ??= countRunningByNode(known);
      return known.runningByNode.get(nodeId) ?? 0;
    },
    networks: (clusterId) => clusters.get(clusterId)?.networks ?? null,
    readAt: (clusterId) => {
      const { servicesAt = null, tasksAt = null } = clusters.get(clusterId) ?? {};
      return { services: servicesAt, tasks: tasksAt };
    },
    hasFailed: (clusterId) => clusters.get(clusterId)?.hasFailed ?? false,
    onChange: (listener) => {
      listeners.add(listener);
      return () => void listeners.delete(listener);
    },

    keepServices: (clusterId, { found, gone, at, isWhole }) => {
      const known = getOrCreateCache(clusterId);
      for (const id of gone) {
        if ((known.services.get(id)?.at ?? at) > at) continue;
        known.services.delete(id);
        known.tasks.delete(id);
        known.runningByNode = null;
      }
      for (const service of found) {
        const before = known.services.get(service.id);
        if (!before || before.at <= at)
          known.services.set(service.id, { service: { ...service, clusterId }, at });
      }
      known.hasFailed = false;
      if (isWhole) known.servicesAt = at;
      if (found.length + gone.length === 0) return;
      known.sorted = null;
      notifyListeners(clusterId);
    },
    keepTasks: (clusterId, { found, of, at }) => {
      const known = getOrCreateCache(clusterId);
      const changedTasks = new Map(found.map((task) => [task.id, task]));
      const updatedIds: string[] = [];
      for (const [serviceId, ids] of of) {
        const before = known.tasks.get(serviceId);
        if (!known.services.has(serviceId) || (before && before.at > at)) continue;
        const old = new Map(before?.tasks.map((task) => [task.id, task]));
        const tasks: Task[] = [];
        for (const id of ids) {
          const [task, known] = [changedTasks.get(id), old.get(id)];
          const current = task ? mergeTask(task, known, tasks.at(-1) ?? before?.tasks[0]) : known;
          if (current) tasks.push(current);
          restoredTasks.delete(id);
        }
        known.tasks.set(serviceId, { tasks, at });
        known.runningByNode = null;
        updatedIds.push(serviceId);
      }
      if (updatedIds.length > 0) notifyListeners(clusterId);
      return updatedIds;
    },
    restoreTaskTimes: (tasks) => {
      for (const task of tasks) restoredTasks.set(task.id, task);
    },
    explainTasks: (clusterId, explained) => {
      for (const { id, serviceId, error, outOfMemory, endedByOomKill } of explained) {
        const known = clusters.get(clusterId)?.tasks.get(serviceId ?? '');
        if (!known) continue;
        known.tasks = known.tasks.map((task) =>
          task.id === id
            ? { ...task, error, outOfMemory: outOfMemory || task.outOfMemory, endedByOomKill }
            : task,
        );
      }
      notifyListeners(clusterId);
    },
    setNetworks: (clusterId, networks) => {
      const known = getOrCreateCache(clusterId);
      // The engine lists them in varying order.
      const sorted = sortedBy(networks, byName);
      if (isDeepStrictEqual(known.networks, sorted)) return;
      known.networks = sorted;
      notifyListeners(clusterId);
    },
    hasAllTasks: (clusterId, since) => {
      getOrCreateCache(clusterId).tasksAt = since;
    },
    happened: (clusterId, nodeId, { action, task: id, service, exitCode }) => {
      const known = clusters.get(clusterId)?.tasks.get(service);
      const task = known?.tasks.find((candidate) => candidate.id === id && candidate.nodeId === nodeId);
      if (!known || !task || !['die', 'oom'].includes(action)) return;
      const updated = action === 'die' ? { ...task, exitCode } : { ...task, outOfMemory: true };
      known.tasks = known.tasks.map((candidate) => (candidate === task ? updated : candidate));
      notifyListeners(clusterId);
    },
    failed: (clusterId) => {
      const known = clusters.get(clusterId);
      if (!known || known.hasFailed) return;
      known.hasFailed = true;
      notifyListeners(clusterId);
    },
    forget: (clusterId) => void clusters.delete(clusterId),
  };
};
