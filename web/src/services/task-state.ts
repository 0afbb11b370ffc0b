// Derives a task's display state and whether it is meant to be running.
import { formatEnum } from '../ui/format.ts';
import type { StateName } from '../ui/state.tsx';
import { formatTimeOrDate } from '../ui/time.tsx';

type Task = { state: string; desiredState: string; unknownSince: string | null };

/** Whether the task is meant to run, as opposed to having been replaced or ended. */
export const isCurrentTask = ({ desiredState }: Pick<Task, 'desiredState'>): boolean =>
  ['running', 'ready', 'accepted'].includes(desiredState.toLowerCase());

/** Docker keeps calling a task on a node that is down running. */
export const isKnownRunning = ({ state, unknownSince }: Omit<Task, 'desiredState'>): boolean =>
  state === 'RUNNING' && unknownSince === null;

/** Returns text such as `running` or `not known since 01:57`. */
export const formatTaskState = ({ state, unknownSince }: Task): string =>
  unknownSince === null ? formatEnum(state) : `not known since ${formatTimeOrDate(unknownSince)}`;

export const getTaskMark = ({ state, desiredState, unknownSince }: Task): StateName => {
  if (unknownSince !== null) return 'off';
  if (state === 'RUNNING') return 'ok';
  if (['FAILED', 'REJECTED', 'ORPHANED'].includes(state)) return 'bad';
  return isCurrentTask({ desiredState }) ? 'busy' : 'off';
};

/** Whether the task is about to replace one that failed. Docker calls it "ready" during the restart delay. */
export const isRestarting = (task: Task, previous: Task | undefined): boolean =>
  getTaskMark(task) === 'busy' &&
  task.state !== 'PENDING' &&
  task.state !== 'COMPLETE' &&
  previous !== undefined &&
  ['FAILED', 'REJECTED'].includes(previous.state);
