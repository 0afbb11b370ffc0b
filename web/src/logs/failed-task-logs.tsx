// The last log lines of the tasks that made an operation fail. The server does not store them.
import '../style/editor.css';
import {
  type FailedTaskSummary,
  failedTaskLineCount,
  formatFailedTaskTitle,
  listFailedTasks,
} from '../../../shared/failed-tasks.ts';
import { FailedTasksOfOperationDocument, LastTaskLinesDocument } from '../../generated/documents.ts';
import { useLiveQuery } from '../live/live.tsx';
import type { PlaceFilter } from '../session/grants.ts';
import { usePermission } from '../session/viewer.tsx';
import { toDisplayText } from './line.ts';

export const TaskLog = ({ cluster, task }: { cluster: string; task: FailedTaskSummary }) => {
  const variables = { cluster, task: task.id, last: failedTaskLineCount };
  const lines = useLiveQuery(LastTaskLinesDocument, variables, { topics: [] }).data?.logs?.lines;
  if (!lines?.length) return null;
  return (
    <div data-failed-task={task.id}>
      <p>{formatFailedTaskTitle(task)}</p>
      <pre className="diff">
        {lines.map(({ text }, index) => (
          // biome-ignore lint/suspicious/noArrayIndexKey: lines can repeat, and the list is only replaced as a whole
          <span key={index}>{toDisplayText(text)}</span>
        ))}
      </pre>
    </div>
  );
};

/** Render it only once the operation has failed. */
export const FailedTaskLogs = ({ operationId, place }: { operationId: string; place: PlaceFilter }) => {
  const pause = usePermission()('log:read', place) !== null;
  const { data } = useLiveQuery(FailedTasksOfOperationDocument, { id: operationId }, { topics: [], pause });
  const { cluster, targets = [] } = data?.operation ?? {};
  return cluster
    ? listFailedTasks(targets).map((task) => <TaskLog key={task.id} cluster={cluster.id} task={task} />)
    : null;
};
