// Decides from the start and end times of a service's containers which of them have overlapped. All functions are pure.
import { createHash } from 'node:crypto';
import { maxMountsPerOverlap, type Overlap } from '../../protocol/overlaps.ts';

export type TaskContainer = {
  id: string;
  serviceId: string;
  serviceName: string;
  /** The slot of a replica, or the node id of a global task. */
  slot: string;
  /** Only the writable mounts. */
  mounts: Overlap['mounts'];
  isRunning: boolean;
};

export type ContainerRun = TaskContainer & {
  startedAtMs: number;
  /** Null while the container runs. */
  endedAtMs: number | null;
  /** The engine did not see the exit, and has set the end to the time of its own restart. */
  isEndUnknown: boolean;
  /** The container ran before the last boot, so the clock may have been set since. */
  isFromEarlierBoot: boolean;
};

export type TrackedOverlap = Overlap & { containerIds: readonly string[] };

export const listCommonMounts = (a: TaskContainer, b: TaskContainer): Overlap['mounts'] =>
  a.mounts.filter(({ kind, source }) =>
    b.mounts.some((other) => other.kind === kind && other.source === source),
  );

const getEndMs = ({ endedAtMs }: ContainerRun): number => endedAtMs ?? Number.POSITIVE_INFINITY;

const haveOverlapped = (older: ContainerRun, newer: ContainerRun, clockStepBackMs: number): boolean => {
  // This needs no clock.
  if (older.isRunning && newer.isRunning) return true;
  const runs = [older, newer];
  // A container that runs now has started after the last restart of its engine.
  const spansRestart =
    runs.some(({ isRunning }) => isRunning) &&
    runs.some(
      ({ isRunning, isEndUnknown, isFromEarlierBoot }) => !isRunning && (isEndUnknown || isFromEarlierBoot),
    );
  return !spansRestart && Math.min(...runs.map(getEndMs)) - newer.startedAtMs > clockStepBackMs;
};

/** Returns when the first of these runs ended, or null if that is unknown or none has ended. */
export const findFirstEndMs = (
  runs: readonly Pick<ContainerRun, 'endedAtMs' | 'isEndUnknown'>[],
): number | null => {
  const ends = runs.flatMap(({ endedAtMs, isEndUnknown }) => (isEndUnknown ? [] : (endedAtMs ?? [])));
  return ends.length > 0 ? Math.min(...ends) : null;
};

const toOverlap = (older: ContainerRun, newer: ContainerRun): TrackedOverlap => ({
  // `docker start` can run a container again.
  id: createHash('sha256').update(`${older.id} ${newer.id} ${newer.startedAtMs}`).digest('hex').slice(0, 12),
  containerIds: [older.id, newer.id],
  serviceId: newer.serviceId,
  serviceName: newer.serviceName,
  relation:
    older.serviceId !== newer.serviceId ? 'RECREATED' : older.slot === newer.slot ? 'SUCCESSOR' : 'REPLICA',
  mounts: listCommonMounts(older, newer).slice(0, maxMountsPerOverlap),
  startedAtMs: newer.startedAtMs,
  isOpen: older.isRunning && newer.isRunning,
  endedAtMs: findFirstEndMs([older, newer]),
});

/**
 * Pairs each run with at most one older run, the one that lasted longest, so that many replicas cause few reports.
 * @param runs the started containers of one service name.
 * @param clockStepBackMs how far the host's clock was set back while these runs may have started or ended. A successor
 * then seems to start that much earlier.
 */
export const findOverlaps = (runs: readonly ContainerRun[], clockStepBackMs = 0): TrackedOverlap[] => {
  const sorted = runs.toSorted((a, b) => a.startedAtMs - b.startedAtMs || (a.id < b.id ? -1 : 1));
  return sorted.flatMap((newer, index) => {
    const [first, ...others] = sorted
      .slice(0, index)
      .filter(
        (older) => listCommonMounts(older, newer).length > 0 && haveOverlapped(older, newer, clockStepBackMs),
      );
    if (!first) return [];
    const longest = others.reduce((a, b) => (getEndMs(b) > getEndMs(a) ? b : a), first);
    return toOverlap(longest, newer);
  });
};
