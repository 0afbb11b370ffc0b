// Reports the progress of copying and checking the volumes of a move, with the time left.
import { formatBytes } from '../../../../shared/format-bytes.ts';
import { formatTimeSpan } from '../../../../shared/time-span.ts';
import type { Run, UpdateStep } from '../../../operations/action.ts';
import type { Progress } from '../../../operations/operation.ts';
import type { PlannedMove } from './plan.ts';
import type { CopyProgress } from './transfer/copy-volume.ts';

/** Each report is a write to the database, and a line in the log of a script. */
const minIntervalMs = 2_000;
/** Checking reads both disks at once and sends nothing, so it takes about this share of the time of copying. */
const checkWeight = 0.4;
const mebibyte = 2 ** 20;

export const toByteProgress = (
  doneBytes: number,
  totalBytes: number,
  secondsLeft: number | null,
): Progress => ({
  done: Math.ceil(doneBytes / mebibyte),
  total: Math.ceil(totalBytes / mebibyte),
  unit: 'MiB',
  doneBytes,
  totalBytes,
  secondsLeft: secondsLeft && Math.min(2 ** 31 - 1, secondsLeft),
});

/** @returns a function that returns the `onProgress` of one volume. */
export const createCopyReporter = (run: Run, volumes: PlannedMove['volumes']) => {
  const startedMs = run.clock.monotonicMs();
  const counts = new Map(volumes.map(({ name, bytes }) => [name, { total: bytes, copy: 0, verify: 0 }]));
  const sum = (field: 'total' | 'copy' | 'verify'): number =>
    [...counts.values()].reduce((bytes, count) => bytes + count[field], 0);
  let last = { key: '', atMs: startedMs };

  return (volume: string, updateStep: UpdateStep) =>
    ({ phase, doneBytes: volumeBytes, totalBytes: total }: CopyProgress): void => {
      counts.set(volume, { copy: total, verify: 0, total, [phase]: volumeBytes });
      const [nowMs, key] = [run.clock.monotonicMs(), `${volume} ${phase}`];
      if (key === last.key && volumeBytes < total && nowMs - last.atMs < minIntervalMs) return;
      last = { key, atMs: nowMs };
      const [doneBytes, totalBytes] = [sum('copy'), sum('total')];
      const work = sum('copy') + checkWeight * sum('verify');
      const workLeft = Math.max(0, (1 + checkWeight) * totalBytes - work);
      const secondsLeft = work > 0 ? Math.ceil(((nowMs - startedMs) * workLeft) / work / 1_000) : null;
      const timeLeft = secondsLeft ? `, about ${formatTimeSpan(secondsLeft * 1_000)} left` : '';
      const text = `${phase === 'copy' ? 'copying' : 'checking'} ${volume}: ${formatBytes(volumeBytes, 3)} of ${formatBytes(total, 3)}${timeLeft}`;
      updateStep(text, { waitReason: text });
      run.progress(toByteProgress(doneBytes, totalBytes, secondsLeft));
    };
};
