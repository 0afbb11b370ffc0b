// How full hosts, tasks and services are, as the agents tell it: now, and over the last day.
import type {
  HostAmounts,
  TaskAmounts,
  Usage as ToldUsage,
  UnreadableDisk,
} from '../../../protocol/usage.ts';
import type { Clock } from '../../../shared/clock.ts';
import { getHostClusterId } from '../../hosts/host.ts';
import type { Hosts } from '../../hosts/registry.ts';
import { type Point, type Ring, ringsOf } from './series.ts';

const hostNames = [
  'cpuPercent',
  'memoryUsedBytes',
  'memoryTotalBytes',
  'diskUsedBytes',
  'diskTotalBytes',
  'inodesUsed',
  'inodesTotal',
  'receivedBytesPerSecond',
  'sentBytesPerSecond',
] as const satisfies readonly (keyof HostAmounts)[];
const taskNames = [
  'cpuPercent',
  'memoryUsedBytes',
  'memoryLimitBytes',
] as const satisfies readonly (keyof TaskAmounts)[];
type HostName = (typeof hostNames)[number];
type TaskName = (typeof taskNames)[number];

export type HostUsage = Point<HostName>;
export type TaskUsage = Point<TaskName>;
export type ServiceUsage = TaskUsage & { readonly tasks: number };

/** Between two messages of an agent. */
const usualMs = 10_000;
/** The same, while people look. */
const watchedMs = 2_000;
const watchedForMs = 15_000;
/** Older amounts are not those of now. */
const freshMs = 45_000;
const totalsMs = 1_000;
const maxClocks = 3;
/** 5 KB for a host, 0.3 KB for a task or service. */
const ofHosts = ringsOf(hostNames, 600_000);
const ofTasks = ringsOf(taskNames, 3_600_000);

type Kept = {
  at: Date;
  heardMs: number;
  lookedMs: number;
  told: HostAmounts;
  unreadableDisk: UnreadableDisk | null;
  day: Ring;
  /** By how much its clock was ahead, less the way of the message; the newest last. */
  clocks: readonly number[];
  tasks: Map<string, ToldTask & { usage: TaskUsage; day: Ring }>;
};
/** Of a task whose container runs on a host, as its agent says. */
export type ToldTask = { service: string; serviceName: string; isPaused: boolean };

type ServiceLabels = { cluster: string; service: string; name: string };

const addUp = (left: number | null, right: number | null): number | null =>
  left === null ? right : right === null ? left : left + right;

export type Usage = ReturnType<typeof createUsage>;

export const createUsage = ({ hosts, clock }: { hosts: Pick<Hosts, 'find'>; clock: Clock }) => {
  const kept = new Map<string, Kept>();
  const services = new Map<string, Ring>();
  const isFresh = ({ heardMs }: Kept): boolean => clock.monotonicMs() - heardMs < freshMs;
  const fresh = (hostId: string): Kept | null => {
    const found = kept.get(hostId);
    return found && isFresh(found) ? found : null;
  };

  type Total = { usage: ServiceUsage; hosts: string[]; labels: ServiceLabels };
  let totals: { atMs: number; byService: Map<string, Total> } | null = null;
  const keyOf = (clusterId: string, serviceId: string): string => `${clusterId} ${serviceId}`;
  /** All tasks are added up at once, and not again for each service that is asked for. */
  const total = (): Map<string, Total> => {
    const atMs = clock.monotonicMs();
    if (totals && atMs - totals.atMs < totalsMs) return totals.byService;
    const byService = new Map<string, Total>();
    for (const [hostId, host] of kept) {
      const known = isFresh(host) ? hosts.find(hostId) : null;
      const cluster = known && getHostClusterId(known);
      if (!cluster) continue;
      for (const { usage, service, serviceName: name } of host.tasks.values()) {
        const key = keyOf(cluster, service);
        const before = byService.get(key);
        byService.set(key, {
          usage: {
            at: usage.at,
            tasks: (before?.usage.tasks ?? 0) + 1,
            cpuPercent: addUp(before?.usage.cpuPercent ?? null, usage.cpuPercent),
            memoryUsedBytes: addUp(before?.usage.memoryUsedBytes ?? null, usage.memoryUsedBytes),
            // One task without a limit has none for the whole service.
            memoryLimitBytes:
              before?.usage.memoryLimitBytes === null || usage.memoryLimitBytes === null
                ? null
                : (before?.usage.memoryLimitBytes ?? 0) + usage.memoryLimitBytes,
          },
          hosts: [...(before?.hosts ?? []), hostId],
          labels: { cluster, service, name },
        });
      }
    }
    totals = { atMs, byService };
    return byService;
  };

  /** Adds a point for each service, and forgets hosts that are gone. */
  const sweep = (): void => {
    for (const hostId of kept.keys()) if (!hosts.find(hostId)) kept.delete(hostId);
    const now = clock.now();
    for (const [key, { usage }] of total()) {
      services.set(key, ofTasks.add(services.get(key), usage, now));
    }
    for (const [key, day] of services) if (ofTasks.lastDay(day, now).length === 0) services.delete(key);
  };
  const stop = clock.every(60_000, sweep);

  const look = (hostIds: readonly string[]): void => {
    for (const id of hostIds) {
      const host = kept.get(id);
      if (host) host.lookedMs = clock.monotonicMs();
    }
  };

  return {
    /** An agent told it. @returns milliseconds until it tells it again. */
    heard: (hostId: string, told: ToldUsage): number => {
      const [at, heardMs, before] = [clock.now(), clock.monotonicMs(), kept.get(hostId)];
      const day = ofHosts.add(before?.day, told.host, at);
      const tasks: Kept['tasks'] = new Map();
      for (const { id, service, serviceName, isPaused = false, ...amounts } of told.tasks) {
        const known = before?.tasks.get(id);
        const usage = { at, ...amounts };
        const ofTask = ofTasks.add(known?.day, amounts, at);
        // The texts of before: they stay the same, and are many.
        tasks.set(id, { service, serviceName, ...known, isPaused, usage, day: ofTask });
      }
      const lookedMs = before?.lookedMs ?? Number.NEGATIVE_INFINITY;
      const ahead = told.clockMs === undefined ? [] : [told.clockMs - at.getTime()];
      const clocks = [...(before?.clocks ?? []), ...ahead].slice(-maxClocks);
      const unreadableDisk = told.unreadableDisk ?? null;
      kept.set(hostId, { at, heardMs, lookedMs, told: told.host, unreadableDisk, day, clocks, tasks });
      // Rates need a second reading.
      return !before || heardMs - lookedMs < watchedForMs ? watchedMs : usualMs;
    },
    /** People look at it: agents tell it more often for a while. */
    look,
    /** Null: its agent has not told it for a while. */
    ofHost: (hostId: string): HostUsage | null => {
      const host = fresh(hostId);
      return host && { at: host.at, ...host.told };
    },
    unreadableDiskOf: (hostId: string): UnreadableDisk | null => fresh(hostId)?.unreadableDisk ?? null,
    /** By id. */
    tasksOn: (hostId: string): ReadonlyMap<string, ToldTask> => fresh(hostId)?.tasks ?? new Map(),
    /** Milliseconds that its clock is ahead of this one; null: not known. A message that was slow says too little. */
    clockAheadMs: (hostId: string): number | null => {
      const clocks = fresh(hostId)?.clocks ?? [];
      return clocks.length < maxClocks ? null : Math.max(...clocks);
    },
    ofTask: (hostId: string, taskId: string): TaskUsage | null =>
      fresh(hostId)?.tasks.get(taskId)?.usage ?? null,
    /** All tasks together, as far as agents tell of them. */
    ofService: (
      clusterId: string,
      serviceId: string,
    ): (ServiceUsage & { hosts: readonly string[] }) | null => {
      const found = total().get(keyOf(clusterId, serviceId));
      return found ? { ...found.usage, hosts: found.hosts } : null;
    },
    /** The same of all services that run. */
    ofServices: (): Iterable<{ usage: ServiceUsage; labels: ServiceLabels }> => total().values(),
    lastDayOfHost: (hostId: string): HostUsage[] => ofHosts.lastDay(kept.get(hostId)?.day, clock.now()),
    lastDayOfTask: (hostId: string, taskId: string): TaskUsage[] =>
      ofTasks.lastDay(kept.get(hostId)?.tasks.get(taskId)?.day, clock.now()),
    lastDayOfService: (clusterId: string, serviceId: string): TaskUsage[] =>
      ofTasks.lastDay(services.get(keyOf(clusterId, serviceId)), clock.now()),
    stop: async (): Promise<void> => stop(),
  };
};
