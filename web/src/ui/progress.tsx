// A progress bar with one cell per task or step. Above `maxCells` it is hidden, and the count next to it must
// suffice.
const maxCells = 200;

export const Progress = ({
  progress,
  isRunning,
}: {
  progress: { done: number; total: number; unit: string } | null;
  /** Highlights the current cell. */
  isRunning: boolean;
}) => {
  if (!progress || progress.total === 0 || progress.total > maxCells) return null;
  const { done, total, unit } = progress;
  return (
    <div className="steps" role="img" aria-label={`${done} of ${total} ${unit}`}>
      {Array.from({ length: total }, (_, index) => index).map((cell) => (
        <i key={cell} className={cell < done ? 'done' : cell === done && isRunning ? 'now' : undefined} />
      ))}
    </div>
  );
};
