// Prints the last log lines of the tasks that made an operation fail. The server does not store them.
import { failedTaskLineCount, formatFailedTaskTitle, listFailedTasks } from '../../shared/failed-tasks.ts';
import { toPrintableLogLine } from '../../shared/printable.ts';
import {
  FailedTasksOfOperationDocument,
  LastTaskLinesDocument,
  type OperationFieldsFragment,
} from '../generated/documents.ts';
import type { Session } from '../session.ts';

const maxLineLength = 1_000;

/** Never rejects: an older server, a lost node or a removed container must not hide the operation's failure. */
export const printFailedTaskLogs = async (
  session: Session,
  { id, state, dryRun }: OperationFieldsFragment,
): Promise<void> => {
  if (state !== 'FAILED' || dryRun || session.quiet) return;
  const { viewer, operation } =
    (await session.request(FailedTasksOfOperationDocument, { id }).catch(() => null)) ?? {};
  // A request without the permission would be recorded as a denial.
  if (!operation?.cluster || !viewer?.permissions.includes('log:read')) return;
  for (const task of listFailedTasks(operation.targets)) {
    const variables = { cluster: operation.cluster.id, task: task.id, last: failedTaskLineCount };
    const lines = (await session.request(LastTaskLinesDocument, variables).catch(() => null))?.logs?.lines;
    if (!lines?.length) continue;
    session.err(`${formatFailedTaskTitle(task)}:`);
    for (const { text } of lines) session.err(`  ${toPrintableLogLine(text.slice(0, maxLineLength))}`);
  }
};
