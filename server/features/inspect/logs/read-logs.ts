// Reads the logs of many tasks as one stream: from the host where each ran, merged by time, and including
// tasks that replace them later.
import { setMaxListeners } from 'node:events';
import { minWindowSize } from '../../../../protocol/channel.ts';
import type { LogPosition } from '../../../../protocol/streams.ts';
import { Failure, toFailureInfo } from '../../../platform/failure.ts';
import { encodeLogCursor, type LogCursor } from './cursor.ts';
import { createTaskFinder, type LogSelection, type PlacedTask, type TaskFinderDeps } from './find-tasks.ts';
import { createLogMerger, type MergedLine } from './merge.ts';
import { type LogArgs, type LogNotice, readTaskLog, type TaskLogDeps, transientCodes } from './task-log.ts';

export type LogEntry = MergedLine<PlacedTask>;
export type LogBatch = {
  lines: LogEntry[];
  notices: LogNotice[];
  activeNotices: LogNotice[];
  cursor: string;
};
export type LogQuery = Omit<LogArgs, 'after'> & {
  clusterId: string;
  selection: LogSelection;
  after: LogCursor | null;
};

/**
 * @param signal ends the stream.
 * @throws Failure NOT_FOUND, TOO_MANY, or the failure of a read through a manager.
 */
export type ReadLogs = (query: LogQuery, signal: AbortSignal) => AsyncGenerator<LogBatch>;

/** The buffer limits for one slow reader: across all its tasks, and per task. */
const maxBufferedBytes = 16 * 1024 * 1024;
const maxWindowBytes = 512 * 1024;
const maxTasks = 500;
const maxOpenLogs = 2_000;

export const createReadLogs = (deps: TaskFinderDeps & TaskLogDeps): ReadLogs => {
  const { clock } = deps;
  const taskFinder = createTaskFinder(deps);
  let openLogCount = 0;

  return async function* read({ clusterId, selection, after, ...args }, signal) {
    const controller = new AbortController();
    // Each task's log adds a listener.
    setMaxListeners(0, controller.signal);
    const stop = (): void => controller.abort();
    signal.addEventListener('abort', stop, { once: true });
    if (signal.aborted) stop();
    const startedAt = after?.startedAt ?? clock.now().getTime();
    const positions = new Map<string, LogPosition>(after?.positions);
    const addedTaskIds = new Set<string>();
    const activeNotices = new Map<string, LogNotice>();
    /** The keys of the notices that end when a task's engine responds again, by task id. */
    const interruptions = new Map<string, Set<string>>();
    let notices: LogNotice[] = [];
    let openedByRequest = 0;

    const addNotice = (notice: LogNotice, taskId = notice.taskId): void => {
      const key = JSON.stringify(notice);
      if (taskId !== null && transientCodes.includes(notice.code))
        interruptions.set(taskId, (interruptions.get(taskId) ?? new Set<string>()).add(key));
      if (activeNotices.has(key)) return;
      activeNotices.set(key, notice);
      notices.push(notice);
      merge.wake();
    };
    const endInterruption = (taskId: string): void => {
      const keys = interruptions.get(taskId);
      if (!keys || !args.follow) return;
      interruptions.delete(taskId);
      for (const key of keys)
        if (![...interruptions.values()].some((others) => others.has(key))) activeNotices.delete(key);
      merge.wake();
    };
    const toBatch = (lines: LogEntry[]): LogBatch => ({
      lines,
      notices,
      activeNotices: [...activeNotices.values()],
      cursor: encodeLogCursor({ startedAt, positions }),
    });
    const follows = args.follow && selection.kind !== 'TASK';
    const merge = createLogMerger<PlacedTask>({
      clock,
      signal: controller.signal,
      isOpen: () => follows,
      onTimeout: ({ node, id }) =>
        addNotice({ code: 'ENGINE_TIMEOUT', message: `node ${node} does not answer`, node, taskId: id }),
    });
    const addTasks = (tasks: readonly PlacedTask[]): void => {
      const window = Math.min(
        maxWindowBytes,
        Math.max(minWindowSize, Math.floor(maxBufferedBytes / tasks.length)),
      );
      for (const task of tasks) {
        if (addedTaskIds.has(task.id)) continue;
        addedTaskIds.add(task.id);
        if (openLogCount >= maxOpenLogs)
          throw new Failure(
            'TOO_MANY',
            `${maxOpenLogs} logs are being read already`,
            'end some of them first',
          );
        openLogCount += 1;
        openedByRequest += 1;
        const isNew = task.createdAt.getTime() > startedAt;
        const taskArgs = { ...args, after: positions.get(task.id) ?? null, ...(isNew ? { tail: null } : {}) };
        const callbacks = {
          onNotice: (notice: LogNotice) => addNotice(notice, task.id),
          onResponse: () => endInterruption(task.id),
        };
        merge.add(task, readTaskLog(deps, task, taskArgs, callbacks, controller.signal, window));
      }
    };
    // New tasks come from the shared state, so that a subscriber does not poll the managers.
    const unsubscribe = !follows
      ? () => undefined
      : deps.state.onChange((changedClusterId) => {
          if (changedClusterId !== clusterId) return;
          try {
            addTasks(taskFinder.findCached(clusterId, selection));
          } catch (error) {
            const { code, message } = toFailureInfo(error);
            addNotice({ code, message: `new tasks are not shown: ${message}`, node: '', taskId: null });
          }
        });

    try {
      const tasks = await taskFinder.find(clusterId, selection);
      if (tasks.length > maxTasks)
        addNotice({
          code: 'TOO_MANY',
          message: `only the newest ${maxTasks} of ${tasks.length} tasks are shown`,
          node: '',
          taskId: null,
        });
      for (const { id } of tasks.slice(maxTasks)) addedTaskIds.add(id);
      addTasks(tasks.slice(0, maxTasks));
      for await (const lines of merge.entries()) {
        for (const { at, origin } of lines) {
          const before = positions.get(origin.id);
          positions.set(origin.id, { at, count: before?.at === at ? before.count + 1 : 1 });
        }
        const batch = toBatch(lines);
        notices = [];
        yield batch;
      }
      if (notices.length > 0) yield toBatch([]);
    } finally {
      openLogCount -= openedByRequest;
      unsubscribe();
      signal.removeEventListener('abort', stop);
      stop();
    }
  };
};
