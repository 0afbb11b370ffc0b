// Logs of many tasks as one: read where each ran, merged by time, and followed to the tasks that take their places.
import { minWindowSize } from '../../../protocol/channel.ts';
import type { LogPosition } from '../../../protocol/streams.ts';
import { Failure, toFailureInfo } from '../../platform/failure.ts';
import { type LogCursor, writeCursor } from './cursor.ts';
import { createFindTasks, type PlacedTask, type Selection, type TaskDeps } from './find-tasks.ts';
import { createMerge, type Entry } from './merge.ts';
import { type LogArgs, type Notice, readTaskLog, type TaskLogDeps } from './task-log.ts';

export type LogEntry = Entry<PlacedTask>;
export type LogBatch = { lines: LogEntry[]; notices: Notice[]; cursor: string };
export type Asked = Omit<LogArgs, 'after'> & {
  clusterId: string;
  selection: Selection;
  after: LogCursor | null;
};

/** @throws Failure NOT_FOUND, TOO_MANY, and what reading through a manager throws. @param signal ends it */
export type ReadLogs = (asked: Asked, signal: AbortSignal) => AsyncGenerator<LogBatch>;

/** Held for one slow reader, of all its tasks together; and of one task. */
const heldSize = 16 * 1024 * 1024;
const maxWindow = 512 * 1024;
const maxTasks = 500;
const maxOpen = 2_000;

export const createReadLogs = (deps: TaskDeps & TaskLogDeps): ReadLogs => {
  const { clock } = deps;
  const findTasks = createFindTasks(deps);
  let open = 0;

  return async function* read({ clusterId, selection, after, ...args }, signal) {
    const ended = new AbortController();
    const stop = (): void => ended.abort();
    signal.addEventListener('abort', stop, { once: true });
    if (signal.aborted) stop();
    const began = after?.began ?? clock.now().getTime();
    const positions = new Map<string, LogPosition>(after?.positions);
    const known = new Set<string>();
    const told = new Set<string>();
    let notices: Notice[] = [];
    let opened = 0;

    const tell = (notice: Notice): void => {
      const text = JSON.stringify(notice);
      if (told.has(text)) return;
      told.add(text);
      notices.push(notice);
      merge.wake();
    };
    const follows = args.follow && selection.kind !== 'TASK';
    const merge = createMerge<PlacedTask>({
      clock,
      signal: ended.signal,
      isOpen: () => follows,
      late: ({ node, id }) =>
        tell({ code: 'ENGINE_TIMEOUT', message: `node ${node} does not answer`, node, taskId: id }),
    });
    const add = (tasks: readonly PlacedTask[]): void => {
      const window = Math.min(maxWindow, Math.max(minWindowSize, Math.floor(heldSize / tasks.length)));
      for (const task of tasks) {
        if (known.has(task.id)) continue;
        known.add(task.id);
        if (open >= maxOpen)
          throw new Failure('TOO_MANY', `${maxOpen} logs are being read already`, 'end some of them first');
        open += 1;
        opened += 1;
        const isNew = task.createdAt.getTime() > began;
        const own = { ...args, after: positions.get(task.id) ?? null, ...(isNew ? { tail: null } : {}) };
        merge.add(task, readTaskLog(deps, task, own, tell, ended.signal, window));
      }
    };
    // As they are read for everybody: a subscriber asks no manager again and again.
    const forget = !follows
      ? () => undefined
      : deps.state.onChange((changed) => {
          if (changed !== clusterId) return;
          try {
            add(findTasks.known(clusterId, selection));
          } catch (error) {
            const { code, message } = toFailureInfo(error);
            tell({ code, message: `new tasks are not shown: ${message}`, node: '', taskId: null });
          }
        });

    try {
      const tasks = await findTasks.now(clusterId, selection);
      if (tasks.length > maxTasks)
        tell({
          code: 'TOO_MANY',
          message: `only the newest ${maxTasks} of ${tasks.length} tasks are shown`,
          node: '',
          taskId: null,
        });
      for (const { id } of tasks.slice(maxTasks)) known.add(id);
      add(tasks.slice(0, maxTasks));
      for await (const lines of merge.entries()) {
        for (const { at, of } of lines) {
          const before = positions.get(of.id);
          positions.set(of.id, { at, count: before?.at === at ? before.count + 1 : 1 });
        }
        const batch = { lines, notices, cursor: writeCursor({ began, positions }) };
        notices = [];
        yield batch;
      }
      if (notices.length > 0) yield { lines: [], notices, cursor: writeCursor({ began, positions }) };
    } finally {
      open -= opened;
      forget();
      signal.removeEventListener('abort', stop);
      stop();
    }
  };
};
