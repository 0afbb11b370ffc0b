// Shows the progress of an operation as a bar and as text.
import { formatBytes, formatTimeSpan } from './format.ts';

type ProgressValue = {
  done: number;
  total: number;
  unit: string;
  doneBytes?: number | null;
  totalBytes?: number | null;
  secondsLeft?: number | null;
};

/** Above this number of cells the bar is hidden, and the count next to it must suffice. */
const maxCells = 200;

/** Returns text such as `2 of 5 tasks` or `1.2 GiB of 2.0 GiB, about 40 s left`. */
export const formatProgress = ({
  done,
  total,
  unit,
  doneBytes,
  totalBytes,
  secondsLeft,
}: ProgressValue): string =>
  doneBytes == null || totalBytes == null
    ? `${done} of ${total} ${unit}`
    : `${formatBytes(doneBytes)} of ${formatBytes(totalBytes)}${secondsLeft ? `, about ${formatTimeSpan(secondsLeft * 1_000)} left` : ''}`;

/** The bar has one cell per task or step, and is continuous for bytes. */
export const Progress = ({
  progress,
  isRunning,
}: {
  progress: ProgressValue | null;
  /** Highlights the current cell. */
  isRunning: boolean;
}) => {
  if (!progress || progress.total === 0) return null;
  const { done, total, doneBytes, totalBytes } = progress;
  if (doneBytes != null && totalBytes)
    return (
      <div className="steps bytes" role="img" aria-label={formatProgress(progress)}>
        <i
          className={isRunning ? 'now' : 'done'}
          style={{ width: `${Math.min(100, (100 * doneBytes) / totalBytes)}%` }}
        />
      </div>
    );
  if (total > maxCells) return null;
  return (
    <div className="steps" role="img" aria-label={formatProgress(progress)}>
      {Array.from({ length: total }, (_, index) => index).map((cell) => (
        <i key={cell} className={cell < done ? 'done' : cell === done && isRunning ? 'now' : undefined} />
      ))}
    </div>
  );
};
