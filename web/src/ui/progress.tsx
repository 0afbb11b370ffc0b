// Progress: one cell for each task or step. Beyond that, the number beside it must do.
const maxCells = 200;

export const Progress = ({
  progress,
  isOpen,
}: {
  progress: { done: number; total: number; unit: string } | null;
  /** It still runs. */
  isOpen: boolean;
}) => {
  if (!progress || progress.total === 0 || progress.total > maxCells) return null;
  const { done, total, unit } = progress;
  return (
    <div className="steps" role="img" aria-label={`${done} of ${total} ${unit}`}>
      {Array.from({ length: total }, (_, index) => index).map((cell) => (
        <i key={cell} className={cell < done ? 'done' : cell === done && isOpen ? 'now' : undefined} />
      ))}
    </div>
  );
};
