// Derives a task's display state and whether it is meant to be running.

type Task = { state: string; desiredState: string; unknownSince: string | null };

/** Whether the task is meant to run, as opposed to having been replaced or ended. */
export const isCurrentTask = ({ desiredState }: Pick<Task, 'desiredState'>): boolean =>
  ['running', 'ready', 'accepted'].includes(desiredState.toLowerCase());

/** Docker keeps calling a task on a node that is down running. */
export const isKnownRunning = ({ state, unknownSince }: Omit<Task, 'desiredState'>): boolean =>
  state === 'RUNNING' && unknownSince === null;

export const getTaskMark = ({ state, desiredState, unknownSince }: Task): 'ok' | 'bad' | 'busy' | 'off' => {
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
