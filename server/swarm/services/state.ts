// An in-memory cache of each cluster's last observed services and tasks. Guards and changes read the engine
// instead.
import { isDeepStrictEqual } from 'node:util';
import type { ContainerEvent } from '../../../protocol/messages.ts';
import { byName, sortedBy } from '../../platform/order.ts';
import type { Task } from '../nodes/tasks.ts';
import type { Service } from './swarm-service.ts';

/** A service with the id of its cluster. */
export type CachedService = Service & { clusterId: string };

export type SwarmState = {
  /** Returns the services sorted by name. The list is also empty before the first read; see `readAt`. */
  services(clusterId: string): readonly CachedService[];
  /** Finds a service by id or exact name. Returns null if it is not cached. */
  service(clusterId: string, ref: string): CachedService | null;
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
export type ServicesRead = { found: readonly Service[]; gone: readonly string[]; at: Date; isWhole: boolean };
/** `of` maps each service id to the ids of all its tasks. `found` has the tasks that changed. */
export type TasksRead = { found: readonly Task[]; of: ReadonlyMap<string, readonly string[]>; at: Date };

export type WritableSwarmState = SwarmState & {
  keepServices(clusterId: string, read: ServicesRead): void;
  /** @returns the ids of the services for which the read was not outdated. */
  keepTasks(clusterId: string, read: TasksRead): string[];
  /** Records that all tasks have been read since that time. */
  hasAllTasks(clusterId: string, since: Date): void;
  /** Records a container event that a node's agent reported before the managers did. */
  happened(clusterId: string, nodeId: string | null, event: ContainerEvent): void;
  failed(clusterId: string): void;
  forget(clusterId: string): void;
};

type Known = {
  services: Map<string, { service: CachedService; at: Date }>;
  /** Null: to be sorted anew. */
  sorted: readonly CachedService[] | null;
  /** By the id of their service. */
  tasks: Map<string, { tasks: readonly Task[]; at: Date }>;
  servicesAt: Date | null;
  tasksAt: Date | null;
  hasFailed: boolean;
};

export const createSwarmState = (): WritableSwarmState => {
  const clusters = new Map<string, Known>();
  const listeners = new Set<(clusterId: string) => void>();
  const changed = (clusterId: string): void => {
    for (const listener of listeners) listener(clusterId);
  };
  const knownOf = (clusterId: string): Known => {
    const known = clusters.get(clusterId);
    if (known) return known;
    const none: Known = {
      services: new Map(),
      sorted: null,
      tasks: new Map(),
      servicesAt: null,
      tasksAt: null,
      hasFailed: false,
    };
    clusters.set(clusterId, none);
    return none;
  };
  /**
   * @param before the same task as it was known
   * @param other of the same service: most have the same spec, which is kept once.
   */
  const merged = (task: Task, before: Task | undefined, other: Task | undefined): Task => ({
    ...task,
    // Its agent may have told of its end before the managers do.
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
      const [service, own] = [services?.get(serviceId), tasks?.get(serviceId)];
      if (tasksAt === null || !service || !own) return false;
      return own.tasks.length > 0 || own.at >= service.at;
    },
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
      const known = knownOf(clusterId);
      for (const id of gone) {
        if ((known.services.get(id)?.at ?? at) > at) continue;
        known.services.delete(id);
        known.tasks.delete(id);
      }
      for (const service of found) {
        const before = known.services.get(service.id);
        if (!before || before.at <= at)
          known.services.set(service.id, { service: { ...service, clusterId }, at });
      }
      known.sorted = null;
      known.hasFailed = false;
      if (isWhole) known.servicesAt = at;
      if (found.length + gone.length > 0) changed(clusterId);
    },
    keepTasks: (clusterId, { found, of, at }) => {
      const known = knownOf(clusterId);
      const news = new Map(found.map((task) => [task.id, task]));
      const kept: string[] = [];
      for (const [serviceId, ids] of of) {
        const before = known.tasks.get(serviceId);
        if (!known.services.has(serviceId) || (before && before.at > at)) continue;
        const old = new Map(before?.tasks.map((task) => [task.id, task]));
        const tasks: Task[] = [];
        for (const id of ids) {
          const [task, known] = [news.get(id), old.get(id)];
          const now = task ? merged(task, known, tasks.at(-1) ?? before?.tasks[0]) : known;
          if (now) tasks.push(now);
        }
        known.tasks.set(serviceId, { tasks, at });
        kept.push(serviceId);
      }
      if (kept.length > 0) changed(clusterId);
      return kept;
    },
    hasAllTasks: (clusterId, since) => {
      knownOf(clusterId).tasksAt = since;
    },
    happened: (clusterId, nodeId, { action, task: id, service, exitCode }) => {
      const known = clusters.get(clusterId)?.tasks.get(service);
      const task = known?.tasks.find((one) => one.id === id && one.nodeId === nodeId);
      if (!known || !task || !['die', 'oom'].includes(action)) return;
      const seen = action === 'die' ? { ...task, exitCode } : { ...task, outOfMemory: true };
      known.tasks = known.tasks.map((one) => (one === task ? seen : one));
      changed(clusterId);
    },
    failed: (clusterId) => {
      const known = clusters.get(clusterId);
      if (!known || known.hasFailed) return;
      known.hasFailed = true;
      changed(clusterId);
    },
    forget: (clusterId) => void clusters.delete(clusterId),
  };
};
