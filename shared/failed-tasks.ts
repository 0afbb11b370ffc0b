// Selects and labels the failed tasks whose last log lines `skep` and the console show.

export type FailedTaskSummary = { id: string; serviceName: string; exitCode: number | null };

export const failedTaskLineCount = 10;
const maxFailedTasks = 3;

/** Leaves out tasks whose program never started, because they have no log. */
export const listFailedTasks = (
  targets: readonly { failure: { task: FailedTaskSummary | null } | null }[],
): FailedTaskSummary[] =>
  targets
    .flatMap(({ failure }) => (failure?.task && failure.task.exitCode !== null ? [failure.task] : []))
    .slice(0, maxFailedTasks);

export const formatFailedTaskTitle = ({ id, serviceName, exitCode }: FailedTaskSummary): string =>
  `Last log lines of ${serviceName} (task ${id.slice(0, 12)}, exit code ${exitCode})`;
