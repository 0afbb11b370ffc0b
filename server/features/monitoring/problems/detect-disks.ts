// Detects disks that are nearly full. Only such a disk is measured, to name what fills it.
import { getHostClusterId, type Host, isRetiredAndOffline } from '../../../hosts/host.ts';
import { Failure } from '../../../platform/failure.ts';
import { nextStep, viewStep } from '../../../platform/next-step.ts';
import type { Platform } from '../../../platform/platform.ts';
import { skep } from '../../../platform/steps/skep.ts';
import type { SwarmState } from '../../../swarm/services/state.ts';
import type { Task } from '../../../swarm/tasks/tasks.ts';
import {
  type DiskDiagnosis,
  type DiskSpace,
  formatLargestFoldersCommand,
  minFreeBytes,
} from '../../inspect/usage/diagnose-disk.ts';
import type { Usage } from '../../inspect/usage/usage.ts';
import type { DetectedProblem } from './problem.ts';

export type DiagnoseDisk = (host: Host, space: DiskSpace) => Promise<DiskDiagnosis>;

const nearlyFullRatio = 0.85;
const fullRatio = 0.95;
const warningGraceMs = 60_000;
/** A shorter grace period for a disk that will soon reject writes. */
const errorGraceMs = 10_000;
/** A problem waits this long for its cause, because its notification is sent only once. */
const diagnosisGraceMs = 60_000;
/** A disk is measured again when its use has changed by this fraction, or after `maxAgeMs`. */
const changeRatio = 0.02;
const maxAgeMs = 3_600_000;
const retryMs = 300_000;
/** The pause after a measurement, as a multiple of its duration. */
const restFactor = 10;

type Measurement = {
  diagnosis: DiskDiagnosis | null;
  space: DiskSpace;
  /** The tasks that ran when it started. */
  tasks: readonly Task[];
  /** Null while it runs. */
  end: { atMs: number; durationMs: number } | null;
};

const toIds = (tasks: readonly Task[]): string =>
  tasks
    .map(({ id }) => id)
    .sort()
    .join();
const getRatio = (used: number | null, total: number | null): number => (used && total ? used / total : 0);

const toFinding = (
  host: Host,
  resource: string,
  ratio: number,
  diagnosis: Pick<DetectedProblem, 'cause' | 'next'>,
): DetectedProblem => ({
  kind: 'DISK_FULL',
  severity: ratio >= fullRatio ? 'ERROR' : 'WARNING',
  clusterId: getHostClusterId(host),
  subject: { kind: 'HOST', id: host.id, name: host.name },
  what: `the ${resource} of ${host.name} is nearly full`,
  since: null,
  ...diagnosis,
  graceMs: ratio >= fullRatio ? errorGraceMs : warningGraceMs,
});

/** The threshold is reported instead of the exact value, so that the problem does not change with every reading. */
const formatLevel = (ratio: number): string =>
  `more than ${Math.floor(100 * (ratio >= fullRatio ? fullRatio : nearlyFullRatio))} % of it is in use`;

/** @param wake is called when a measurement has ended. */
export const createDiskDetector = ({
  diagnoseDisk,
  usage: usageByHost,
  state,
  wake,
  clock,
  log,
}: Pick<Platform, 'clock' | 'log'> & {
  diagnoseDisk: DiagnoseDisk;
  usage: Pick<Usage, 'getHostUsage'>;
  state: Pick<SwarmState, 'service' | 'tasks'>;
  wake: () => void;
}) => {
  const measurements = new Map<string, Measurement>();

  /** The managers are the source, because an agent that cannot read cgroups reports no tasks. */
  const listRunningTasks = (host: Host, serviceId?: string): Task[] =>
    state
      .tasks(getHostClusterId(host) ?? '', serviceId)
      .filter((task) => task.nodeId === host.report?.swarm?.nodeId && task.state === 'RUNNING');

  const isDue = (host: Host, last: Measurement, { usedBytes, freeBytes }: DiskSpace): boolean => {
    if (last.end === null) return false;
    const ageMs = clock.monotonicMs() - last.end.atMs;
    const clusterId = getHostClusterId(host) ?? '';
    const hasOtherTasks = last.diagnosis?.services?.some((name) => {
      const id = state.service(clusterId, name)?.id;
      const measured = last.tasks.filter(({ serviceId }) => serviceId === id);
      return id !== undefined && toIds(listRunningTasks(host, id)) !== toIds(measured);
    });
    // These change the next step, for which a user may be waiting.
    const isStepOutdated = hasOtherTasks || freeBytes < minFreeBytes !== last.space.freeBytes < minFreeBytes;
    if (isStepOutdated) return ageMs >= last.end.durationMs;
    return (
      ageMs >= restFactor * last.end.durationMs &&
      (ageMs >= (last.diagnosis ? maxAgeMs : retryMs) ||
        Math.abs(usedBytes - last.space.usedBytes) > changeRatio * (usedBytes + freeBytes))
    );
  };

  const measure = async (host: Host, measurement: Measurement): Promise<void> => {
    const startMs = clock.monotonicMs();
    measurement.diagnosis = await diagnoseDisk(host, measurement.space).catch((error: unknown) => {
      if (!(error instanceof Failure)) log.error({ err: error, host: host.id }, 'a disk was not measured');
      return null;
    });
    const atMs = clock.monotonicMs();
    measurement.end = { atMs, durationMs: atMs - startMs };
    wake();
  };

  const getMeasurement = (host: Host, space: DiskSpace): Measurement => {
    const last = measurements.get(host.id);
    if (last && !isDue(host, last, space)) return last;
    const next = { diagnosis: last?.diagnosis ?? null, space, tasks: listRunningTasks(host), end: null };
    measurements.set(host.id, next);
    void measure(host, next);
    return next;
  };

  return {
    detect: (host: Host): DetectedProblem[] => {
      const usage = usageByHost.getHostUsage(host.id);
      if (!usage || host.status !== 'CONNECTED' || !host.report?.swarm) return [];
      const { name } = host;
      const [usedBytes, totalBytes] = [usage.diskUsedBytes ?? 0, usage.diskTotalBytes ?? 0];
      const ratio = getRatio(usedBytes, totalBytes);
      const inodeRatio = getRatio(usage.inodesUsed, usage.inodesTotal);
      if (ratio < nearlyFullRatio || (inodeRatio >= fullRatio && inodeRatio > ratio)) {
        // A disk that hovers around the threshold must not be measured at each crossing.
        if (ratio < nearlyFullRatio - changeRatio) measurements.delete(host.id);
        if (inodeRatio < nearlyFullRatio) return [];
        const next = nextStep(
          `As root on ${name}, find the folders with the most files`,
          formatLargestFoldersCommand('--inodes -xhd'),
        );
        return [toFinding(host, 'inode table', inodeRatio, { cause: formatLevel(inodeRatio), next })];
      }
      const excessBytes = usedBytes - nearlyFullRatio * totalBytes;
      const space = { usedBytes, freeBytes: totalBytes - usedBytes, excessBytes };
      const { diagnosis, end } = getMeasurement(host, space);
      const finding = toFinding(host, 'disk', ratio, {
        cause: diagnosis ? `${diagnosis.cause}; ${formatLevel(ratio)}` : formatLevel(ratio),
        next: diagnosis?.next ?? viewStep('See what uses it', skep.showDiskUsage(name)),
      });
      return [!end && !diagnosis ? { ...finding, graceMs: diagnosisGraceMs } : finding];
    },
    /** A full disk can stop the agent or the engine, and that must not end the problem of the disk. */
    isUnobservable: (host: Host | null): boolean =>
      host !== null &&
      host.status !== 'REVOKED' &&
      !isRetiredAndOffline(host) &&
      (host.status !== 'CONNECTED' || !host.report?.swarm || !usageByHost.getHostUsage(host.id)),
    forget: (hostId: string): void => void measurements.delete(hostId),
  };
};
