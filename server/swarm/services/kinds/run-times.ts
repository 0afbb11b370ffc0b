// Determines how long tasks ran. Docker records no start time, and an engine that restarts sets the timestamps of
// its ended tasks to that moment (observed on 26.1), so last week's migration seems to have run for a week.
// All functions are pure.
import { groupBy } from '../../../../shared/group-by.ts';
import { getLifetimeMs, hasCompleted, hasNotEnded, type Task } from '../../tasks/tasks.ts';

/** The time that a machine may need to reboot. */
const rebootMs = 600_000;

/** Adds what the earlier observation `before` reveals about the task's start and end. */
export const withObservedTimes = (task: Task, before: Task | undefined): Task => {
  const startedAt = before?.startedAt ?? (before?.state === 'RUNNING' ? before.stateAt : undefined);
  const started = startedAt === undefined ? task : { ...task, startedAt };
  if (hasNotEnded(task) || before?.state !== task.state) return started;
  const shiftMs = Date.parse(task.stateAt) - Date.parse(before.stateAt);
  const endedBeforeRestart = before.endedBeforeRestart || (shiftMs > 0 && shiftMs <= rebootMs);
  return { ...started, stateAt: before.stateAt, ...(endedBeforeRestart && { endedBeforeRestart }) };
};

/** `runMs` is only an upper bound unless `isMeasured`. */
export type EndedRun = { task: Task; runMs: number; isMeasured: boolean };

const getSlotKey = ({ slot, nodeId }: Task): number | string | null => slot || nodeId;

/** @param delayMs the restart delay, which a task spends between its creation and its start. */
export const listEndedRuns = (tasks: readonly Task[], delayMs = 0): EndedRun[] =>
  [...groupBy(tasks, getSlotKey).values()].flatMap((slotTasks) =>
    slotTasks
      .sort((a, b) => Date.parse(a.createdAt) - Date.parse(b.createdAt))
      .flatMap((task, index, sorted): EndedRun[] => {
        if (hasNotEnded(task)) return [];
        if (task.startedAt)
          return [{ task, runMs: Date.parse(task.stateAt) - Date.parse(task.startedAt), isMeasured: true }];
        const replacedAt = sorted[index + 1]?.createdAt ?? task.stateAt;
        const lifetimeMs = Math.min(getLifetimeMs(task), Date.parse(replacedAt) - Date.parse(task.createdAt));
        return [{ task, runMs: Math.max(0, lifetimeMs - delayMs), isMeasured: false }];
      }),
  );

/** Lists the runs that Swarm stopped. With `start-first`, a task may still run when its successor has completed. */
export const listStoppedRuns = (tasks: readonly Task[]): EndedRun[] => {
  const completedBySlot = groupBy(tasks.filter(hasCompleted), getSlotKey);
  const stopping = tasks
    .filter(({ state }) => state === 'RUNNING')
    .flatMap((task): EndedRun[] => {
      const successor = completedBySlot
        .get(getSlotKey(task))
        ?.find(({ createdAt }) => Date.parse(createdAt) > Date.parse(task.createdAt));
      if (!successor) return [];
      const runMs = Date.parse(successor.stateAt) - Date.parse(task.startedAt ?? task.stateAt);
      return [{ task, runMs, isMeasured: true }];
    });
  return [...listEndedRuns(tasks).filter(({ task }) => task.state === 'SHUTDOWN'), ...stopping];
};
