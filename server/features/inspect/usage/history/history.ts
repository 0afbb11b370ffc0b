// Records the usage history of hosts, services and stacks, and reads it for charts.
import type { HostAmounts } from '../../../../../protocol/usage.ts';
import type { Hosts } from '../../../../hosts/registry.ts';
import { createLoop, type Loop } from '../../../../platform/loop.ts';
import type { Platform } from '../../../../platform/platform.ts';
import { mapInSlices } from '../../../../platform/time-slices.ts';
import type { Clusters } from '../../../../swarm/clusters/registry.ts';
import type { CachedService, SwarmState } from '../../../../swarm/services/state.ts';
import type { Task } from '../../../../swarm/tasks/tasks.ts';
import type { Measurements, SeriesPoint } from '../series.ts';
import { defaultIntervalMs, type Usage } from '../usage.ts';
import { minuteMs, resolutions, type UsageRange } from './blocks.ts';
import { detectDeployments, detectKills } from './detect-marks.ts';
import { createMarkStore, type UsageMark } from './mark-store.ts';
import { createSampleStore, type StoredSamples } from './sample-store.ts';
import { sampleWorkloads, type WorkloadSample } from './sample-workloads.ts';
import { toHostSubject, type UsageMetric, type UsageSubject } from './subjects.ts';

/** The next write to a service erases the status of its update, so changes are examined soon. */
const markIntervalMs = 2_000;
/** At this time, everything that is stored has expired. */
const distantFuture = new Date('3000-01-01');

export type UsageChart = StoredSamples & {
  stepSeconds: number;
  current: Partial<Measurements<UsageMetric>> | null;
  readMarks(): Promise<UsageMark[]>;
};
type ServiceSnapshot = { service: CachedService; tasks: readonly Task[] };

/** @param isEnabled if false, nothing is recorded, and what was stored is deleted. */
export const createUsageHistory = ({
  isEnabled,
  usage,
  hosts,
  clusters,
  state,
  db,
  clock,
  log,
}: Pick<Platform, 'db' | 'clock' | 'log'> & {
  isEnabled: boolean;
  usage: Usage;
  hosts: Pick<Hosts, 'findByNode'>;
  clusters: Pick<Clusters, 'onForgotten'>;
  state: SwarmState;
}) => {
  const samples = createSampleStore(db);
  const marks = createMarkStore(db);
  const stopping = new AbortController();
  let workloads = new Map<string, WorkloadSample>();
  const snapshots = new Map<string, Map<string, ServiceSnapshot>>();
  const changedClusters = new Set<string>();
  state.onChange((clusterId) => changedClusters.add(clusterId));
  clusters.onForgotten((clusterId) => void snapshots.delete(clusterId));

  const recordWorkloads = async (): Promise<void> => {
    workloads = await sampleWorkloads(usage, state);
    if (isEnabled)
      await mapInSlices(workloads.values(), ({ subject, values }) =>
        samples.add(subject, values, clock.now()),
      );
  };

  const recordMarks = async (): Promise<void> => {
    for (const clusterId of [...changedClusters]) {
      changedClusters.delete(clusterId);
      const known = snapshots.get(clusterId);
      const current = new Map<string, ServiceSnapshot>();
      snapshots.set(clusterId, current);
      const now = clock.now();
      await mapInSlices(state.services(clusterId), (service) => {
        const snapshot = { service, tasks: state.tasks(clusterId, service.id) };
        current.set(service.id, snapshot);
        const before = known?.get(service.id);
        for (const mark of detectDeployments(service, before?.service)) marks.add(mark, now);
        for (const mark of detectKills(snapshot, before?.tasks ?? [], hosts, now)) marks.add(mark, now);
      });
    }
  };

  const prune = async (): Promise<void> => {
    const now = isEnabled ? clock.now() : distantFuture;
    await samples.prune(now, stopping.signal);
    await marks.prune(now, stopping.signal);
  };

  const flush = async (): Promise<void> => {
    // Pruning comes first, because it frees pages on a full disk.
    await prune();
    await samples.flush(clock.now());
    await marks.flush();
  };

  const logFailure = (err: unknown): void => log.warn({ err }, 'the usage history was not updated');
  const repeat = (intervalMs: number, job: () => Promise<void>): Loop => {
    const loop = createLoop({ intervalMs, isFixedRate: true, onError: logFailure, clock });
    loop.start(job, { delayMs: intervalMs });
    return loop;
  };

  const readSamples = async (subject: UsageSubject, range: UsageRange): Promise<StoredSamples> =>
    isEnabled
      ? samples.read(subject, resolutions[range], clock.now())
      : {
          times: [],
          series: new Map(subject.metrics.map((metric) => [metric, { averages: [], peaks: [] }])),
        };

  return {
    recordHost: (hostId: string, amounts: HostAmounts, at: Date): void => {
      if (isEnabled) samples.add(toHostSubject(hostId), amounts, at);
    },
    readChart: async (subject: UsageSubject, range: UsageRange): Promise<UsageChart> => {
      const stored = await readSamples(subject, range);
      const [since] = stored.times;
      return {
        ...stored,
        stepSeconds: resolutions[range].stepMinutes * 60,
        current:
          subject.kind === 'host'
            ? usage.getLiveHostUsage(subject.key)
            : (workloads.get(subject.key)?.values ?? null),
        readMarks: async () => (since ? marks.read(subject, since) : []),
      };
    },
    /** Returns the averages of the last 24 hours, oldest first, omitting slots without data. */
    readLastDay: async <Metric extends UsageMetric>(
      subject: UsageSubject<Metric>,
      stepMinutes: 10 | 60,
    ): Promise<SeriesPoint<Metric>[]> => {
      if (!isEnabled) return [];
      const { times, series } = await samples.read(
        subject,
        { stepMinutes, slots: (24 * 60) / stepMinutes },
        clock.now(),
      );
      return times.flatMap((at, slot) => {
        const values = [...series].map(([metric, { averages }]) => [metric, averages[slot]]);
        return values.every(([, value]) => value === null) ? [] : [{ at, ...Object.fromEntries(values) }];
      });
    },
    /** @returns a function that stops recording and writes the rest. */
    start: (): (() => Promise<void>) => {
      const loops = [
        repeat(defaultIntervalMs, recordWorkloads),
        // The database does not speed up with the clock.
        repeat(clock.workTimeoutMs(minuteMs, minuteMs), flush),
      ];
      if (isEnabled) loops.push(repeat(markIntervalMs, recordMarks));
      const pruning = isEnabled ? null : prune().catch(logFailure);
      return async () => {
        stopping.abort();
        await Promise.all([pruning, ...loops.map((loop) => loop.stop())]);
        await marks.flush().then(samples.flushAll).catch(logFailure);
      };
    },
  };
};
