// Decides whether the pull of an image has stalled through a fault of its node. All functions are pure.
import type { TaskSpec } from '../../../../shared/service-spec.ts';
import { getTaskRequirements } from '../../../swarm/tasks/task-requirements.ts';
import { isEnding, type Task } from '../../../swarm/tasks/tasks.ts';

/** This outlasts the pauses between Docker's own attempts to download a layer, which are 20 seconds at most. */
const stallAfterMs = 90_000;
/** A pull below this rate needs three days for a gigabyte. */
const minBytesPerSecond = 4_000;
/** A disk that changes this fast without a download is unpacking layers. */
const minUnpackBytesPerSecond = 256_000;
const maxQuickPullMs = 60_000;
/** The end of a pull is by its host's clock, and the creation of a task is by a manager's. */
const maxSkewMs = 5_000;
/** An older pull says nothing about the registry's present state. */
const maxWitnessAgeMs = 600_000;

/** What a node that lacks the image shows at one moment. `atMs` is monotonic. */
export type PullSample = {
  atMs: number;
  /** One amount for each disk to which a pull writes. */
  freeBytes: readonly number[];
  receivedBytesPerSecond: number | null;
};

/** The tasks that need one image: the oldest of each node, by node id. */
export type Pull = { waiting: Map<string, Task>; finished: Map<string, Task> };

/** The engine waits for volume plugins and cluster volumes before it starts to pull. */
const mayWaitForVolume = ({ spec }: Task): boolean => {
  const template = spec as TaskSpec;
  return (
    (template.ContainerSpec?.Mounts ?? []).some(({ Type }) => Type === 'cluster') ||
    (getTaskRequirements(template, []).plugins ?? []).some((plugin) => plugin.startsWith('Volume/'))
  );
};

export const mayWaitForImage = (task: Task): boolean =>
  task.state === 'PREPARING' && !isEnding(task) && !mayWaitForVolume(task);

const hasGotImage = ({ state }: Task): boolean =>
  ['READY', 'STARTING', 'RUNNING', 'COMPLETE', 'FAILED'].includes(state);

/** Returns the pulls for which a task waits, by image. */
export const listPulls = (tasks: readonly Task[]): Map<string, Pull> => {
  const pulls = new Map<string, Pull>();
  const add = (byNode: Map<string, Task> | undefined, task: Task): void => {
    if (!byNode || task.nodeId === null) return;
    const other = byNode.get(task.nodeId);
    if (!other || Date.parse(task.createdAt) < Date.parse(other.createdAt)) byNode.set(task.nodeId, task);
  };
  for (const task of tasks.filter(mayWaitForImage)) {
    if (task.image === null) continue;
    if (!pulls.has(task.image)) pulls.set(task.image, { waiting: new Map(), finished: new Map() });
    add(pulls.get(task.image)?.waiting, task);
  }
  if (pulls.size > 0)
    for (const task of tasks.filter(hasGotImage)) add(pulls.get(task.image ?? '')?.finished, task);
  return pulls;
};

/** If most nodes wait, the registry is the likely cause. */
export const isMinorityWaiting = ({ waiting, finished }: Pull): boolean => waiting.size <= finished.size;

/**
 * Whether another node downloaded the image at once, about when the `waiting` task was created.
 * @param finished the oldest task with that image on the other node.
 * @param pulledAtMs when the other node's pull ended. It is null for a node that already had the image.
 */
export const isQuickPull = (finished: Task, pulledAtMs: number | null, waiting: Task): boolean => {
  if (pulledAtMs === null) return false;
  const durationMs = pulledAtMs - Date.parse(finished.createdAt);
  const isRecent = Date.parse(waiting.createdAt) - pulledAtMs <= maxWitnessAgeMs;
  return isRecent && durationMs >= -maxSkewMs && durationMs <= maxQuickPullMs;
};

/** Drops the samples that are not needed to cover `stallAfterMs`. */
export const addSample = (samples: readonly PullSample[], sample: PullSample): PullSample[] => {
  const start = samples.findLastIndex(({ atMs }) => sample.atMs - atMs >= stallAfterMs);
  return [...samples.slice(Math.max(0, start)), sample];
};

/**
 * A pull receives bytes and writes them to the disk. Tasks do both too, so either one that stands still proves a stall.
 * Returns UNKNOWN until the samples cover `stallAfterMs`.
 */
export const assessProgress = (samples: readonly PullSample[]): 'STALLED' | 'PROGRESSING' | 'UNKNOWN' => {
  const durationMs = (samples.at(-1)?.atMs ?? 0) - (samples[0]?.atMs ?? 0);
  if (durationMs < stallAfterMs || samples.some(({ freeBytes }) => freeBytes.length === 0)) return 'UNKNOWN';
  let [changedBytes, receivedRate] = [0, 0];
  for (const [index, { atMs, freeBytes, receivedBytesPerSecond }] of samples.entries()) {
    const before = samples[index - 1];
    if (!before) continue;
    // Deleted files can hide a download, so a change in either direction counts.
    changedBytes += Math.max(
      ...freeBytes.map((bytes, disk) => Math.abs(bytes - (before.freeBytes[disk] ?? 0))),
    );
    receivedRate +=
      ((receivedBytesPerSecond ?? Number.POSITIVE_INFINITY) * (atMs - before.atMs)) / durationMs;
  }
  const diskRate = (changedBytes * 1_000) / durationMs;
  const minDiskRate = receivedRate < minBytesPerSecond ? minUnpackBytesPerSecond : minBytesPerSecond;
  return diskRate < minDiskRate ? 'STALLED' : 'PROGRESSING';
};
