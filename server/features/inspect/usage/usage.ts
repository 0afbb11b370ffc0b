// Tracks the resource usage of hosts, tasks and services that agents report: the current values, and the last
// day of each task.
import type {
  HostAmounts,
  TaskAmounts,
  UnreadableDisk,
  Usage as UsageReport,
} from '../../../../protocol/usage.ts';
import type { Clock } from '../../../../shared/clock.ts';
import { getHostClusterId } from '../../../hosts/host.ts';
import type { Hosts } from '../../../hosts/registry.ts';
import { mapInSlices } from '../../../platform/time-slices.ts';
import type { HostMetric } from './history/subjects.ts';
import { createSeries, type RingBuffer, type SeriesPoint } from './series.ts';
import { addAmounts, addLimits } from './totals.ts';

const taskMetricNames = [
  'cpuPercent',
  'memoryUsedBytes',
  'memoryLimitBytes',
] as const satisfies readonly (keyof TaskAmounts)[];
type TaskMetricName = (typeof taskMetricNames)[number];

export type HostUsage = SeriesPoint<HostMetric>;
export type TaskUsage = SeriesPoint<TaskMetricName>;
export type ServiceUsage = TaskUsage & { readonly tasks: number };

/** The interval between an agent's reports. */
export const defaultIntervalMs = 10_000;
/** The interval while a user is watching. */
const watchedIntervalMs = 2_000;
const watchedForMs = 15_000;
/** Older measurements no longer count as current. */
const maxAgeMs = 45_000;
const totalsCacheMs = 1_000;
const maxClockSamples = 3;
/** A series takes 0.3 KB. */
const taskSeries = createSeries(taskMetricNames, 3_600_000);

type TaskRecord = ReportedTask & { amounts: TaskAmounts; day: RingBuffer };
/**
 * Records are updated in place. New objects would live until the next report, long enough to reach the old generation
 * of the heap, whose collections pause the server.
 */
type HostRecord = {
  at: Date;
  receivedAtMs: number;
  watchedAtMs: number;
  measurements: HostAmounts;
  unreadableDisk: UnreadableDisk | null;
  /** How far the host's clock was ahead, minus the message latency; newest last. */
  clockOffsets: number[];
  tasks: Map<string, TaskRecord>;
};
/** A task whose container runs on a host, as its agent reports it. */
export type ReportedTask = { service: string; serviceName: string; isPaused: boolean };

type ServiceLabels = { cluster: string; service: string; name: string };

const updateTasks = (tasks: HostRecord['tasks'], reported: UsageReport['tasks'], at: Date): void => {
  for (const { id, service, serviceName, isPaused = false, ...amounts } of reported) {
    const task = tasks.get(id);
    const day = taskSeries.add(task?.day, amounts, at);
    if (task) {
      task.isPaused = isPaused;
      Object.assign(task.amounts, amounts);
    } else tasks.set(id, { service, serviceName, isPaused, amounts, day });
  }
  const ids = new Set(reported.map(({ id }) => id));
  for (const id of tasks.keys()) if (!ids.has(id)) tasks.delete(id);
};

export type Usage = ReturnType<typeof createUsage>;

export const createUsage = ({
  hosts,
  onHostSample,
  clock,
  isClockAccelerated,
}: {
  hosts: Pick<Hosts, 'find'>;
  onHostSample: (hostId: string, amounts: HostAmounts, at: Date) => void;
  clock: Clock;
  /** An accelerated clock multiplies the delay of a report, so it cannot be compared with that of a host. */
  isClockAccelerated: boolean;
}) => {
  const records = new Map<string, HostRecord>();
  const isFresh = ({ receivedAtMs }: HostRecord): boolean => clock.monotonicMs() - receivedAtMs < maxAgeMs;
  const getFreshRecord = (hostId: string): HostRecord | null => {
    const found = records.get(hostId);
    return found && isFresh(found) ? found : null;
  };

  const getLiveRecord = (hostId: string): HostRecord | null =>
    hosts.find(hostId)?.status === 'DISCONNECTED' ? null : getFreshRecord(hostId);

  type Total = { usage: ServiceUsage; hosts: string[]; labels: ServiceLabels };
  let totals: { atMs: number; byService: Map<string, Total> } | null = null;
  const toServiceKey = (clusterId: string, serviceId: string): string => `${clusterId} ${serviceId}`;
  const addHostTasks = (byService: Map<string, Total>, hostId: string, host: HostRecord): void => {
    const freshHost = isFresh(host) ? hosts.find(hostId) : null;
    const cluster = freshHost && getHostClusterId(freshHost);
    if (!cluster) return;
    for (const { amounts, service, serviceName: name } of host.tasks.values()) {
      const key = toServiceKey(cluster, service);
      const total = byService.get(key);
      if (!total) {
        byService.set(key, {
          usage: { at: host.at, tasks: 1, ...amounts },
          hosts: [hostId],
          labels: { cluster, service, name },
        });
        continue;
      }
      total.hosts.push(hostId);
      total.usage = {
        at: host.at,
        tasks: total.usage.tasks + 1,
        cpuPercent: addAmounts(total.usage.cpuPercent, amounts.cpuPercent),
        memoryUsedBytes: addAmounts(total.usage.memoryUsedBytes, amounts.memoryUsedBytes),
        memoryLimitBytes: addLimits(total.usage.memoryLimitBytes, amounts.memoryLimitBytes),
      };
    }
  };
  /** Sums all tasks in one pass and caches the result, instead of summing for each requested service. */
  const getServiceTotals = (): Map<string, Total> => {
    const atMs = clock.monotonicMs();
    if (totals && atMs - totals.atMs < totalsCacheMs) return totals.byService;
    const byService = new Map<string, Total>();
    for (const [hostId, host] of records) addHostTasks(byService, hostId, host);
    totals = { atMs, byService };
    return byService;
  };

  const dropRemovedHosts = (): void => {
    for (const hostId of records.keys()) if (!hosts.find(hostId)) records.delete(hostId);
  };
  const stop = clock.every(60_000, dropRemovedHosts);

  const markWatched = (hostIds: readonly string[]): void => {
    for (const id of hostIds) {
      const host = records.get(id);
      if (host) host.watchedAtMs = clock.monotonicMs();
    }
  };

  return {
    /**
     * Stores an agent's report.
     * @returns the milliseconds until its next report.
     */
    record: (hostId: string, report: UsageReport): number => {
      const [at, receivedAtMs, isFirst] = [clock.now(), clock.monotonicMs(), !records.has(hostId)];
      onHostSample(hostId, report.host, at);
      const host: HostRecord = records.get(hostId) ?? {
        at,
        receivedAtMs,
        watchedAtMs: Number.NEGATIVE_INFINITY,
        measurements: { ...report.host },
        unreadableDisk: null,
        clockOffsets: [],
        tasks: new Map(),
      };
      records.set(hostId, host);
      host.at = at;
      host.receivedAtMs = receivedAtMs;
      host.unreadableDisk = report.unreadableDisk ?? null;
      Object.assign(host.measurements, report.host);
      if (report.clockMs !== undefined && !isClockAccelerated)
        host.clockOffsets.push(report.clockMs - at.getTime());
      if (host.clockOffsets.length > maxClockSamples) host.clockOffsets.shift();
      updateTasks(host.tasks, report.tasks, at);
      // Rates need a second reading.
      return isFirst || receivedAtMs - host.watchedAtMs < watchedForMs
        ? watchedIntervalMs
        : defaultIntervalMs;
    },
    /** Marks hosts as watched, so that their agents report more often for a while. */
    markWatched,
    /** Returns null if the agent has not reported recently. */
    getHostUsage: (hostId: string): HostUsage | null => {
      const host = getFreshRecord(hostId);
      return host && { at: host.at, ...host.measurements };
    },
    /** Like `getHostUsage`, but null as soon as the agent is gone. Problems outlast its restart instead. */
    getLiveHostUsage: (hostId: string): HostUsage | null => {
      const host = getLiveRecord(hostId);
      return host && { at: host.at, ...host.measurements };
    },
    getUnreadableDisk: (hostId: string): UnreadableDisk | null =>
      getFreshRecord(hostId)?.unreadableDisk ?? null,
    /** Returns the host's tasks by id. */
    getHostTasks: (hostId: string): ReadonlyMap<string, ReportedTask> =>
      getFreshRecord(hostId)?.tasks ?? new Map(),
    /**
     * Returns how many milliseconds the host's clock is ahead of the server's, or null if unknown. It uses
     * the maximum, because a slow message underestimates the offset.
     */
    clockAheadMs: (hostId: string): number | null => {
      const clocks = getFreshRecord(hostId)?.clockOffsets ?? [];
      return clocks.length < maxClockSamples ? null : Math.max(...clocks);
    },
    getTaskUsage: (hostId: string, taskId: string): TaskUsage | null => {
      const host = getLiveRecord(hostId);
      const task = host?.tasks.get(taskId);
      return host && task ? { at: host.at, ...task.amounts } : null;
    },
    /** Returns the total of all the service's tasks that agents report. */
    getServiceUsage: (
      clusterId: string,
      serviceId: string,
    ): (ServiceUsage & { hosts: readonly string[] }) | null => {
      const found = getServiceTotals().get(toServiceKey(clusterId, serviceId));
      return found ? { ...found.usage, hosts: found.hosts } : null;
    },
    /** Returns the totals of all running services. */
    listServiceUsage: (): Iterable<{ usage: ServiceUsage; labels: ServiceLabels }> =>
      getServiceTotals().values(),
    /** Like `listServiceUsage`, but serves other callers meanwhile. */
    listServiceUsageInSlices: async (): Promise<Iterable<Total>> => {
      const byService = new Map<string, Total>();
      await mapInSlices(records, ([hostId, host]) => addHostTasks(byService, hostId, host));
      return byService.values();
    },
    getTaskHistory: (hostId: string, taskId: string): TaskUsage[] =>
      taskSeries.lastDay(records.get(hostId)?.tasks.get(taskId)?.day, clock.now()),
    stop: async (): Promise<void> => stop(),
  };
};
