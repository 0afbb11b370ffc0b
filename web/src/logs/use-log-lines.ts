// Streams the log lines of a service or stack. After a lost connection, it resumes where it stopped.
import { useEffect, useState } from 'react';
import { FollowLogsDocument } from '../../generated/documents.ts';
import { useLiveState, useSocket } from '../live/live.tsx';
import { subscribeWithCursor } from '../live/subscribe.ts';
import { type LogBatch, type LogLine, toLogLine } from './line.ts';
import { createTaskMoveTracker } from './task-moves.ts';
import { useTaskMoveReasons } from './use-task-move-reasons.ts';

/** The maximum number of lines retained. The oldest are dropped. */
export const maxLines = 100_000;
/** How often buffered lines are rendered. */
const flushIntervalMs = 100;

/** Selects the logs of a service or a stack, and where they start. */
export type LogSource = { cluster: string; service?: string; stack?: string; tail?: number; since?: string };

type LogState = {
  lines: readonly LogLine[];
  /** The tasks that have written a line, in order of first appearance. */
  tasks: readonly string[];
  /** The number of new lines that are buffered while paused. */
  pendingCount: number;
  notices: LogBatch['notices'];
  isEnded: boolean;
  failure: string | null;
};
const initialState: LogState = {
  lines: [],
  tasks: [],
  pendingCount: 0,
  notices: [],
  isEnded: false,
  failure: null,
};

const mergeTaskNames = (tasks: readonly string[], lines: readonly LogLine[]): readonly string[] => {
  const all = new Set(tasks);
  for (const { task } of lines) all.add(task);
  return all.size === tasks.length ? tasks : [...all];
};

export const useLogLines = (source: LogSource, isPaused: boolean): LogState => {
  const getSocket = useSocket();
  const isConnected = useLiveState(({ connection }) => connection.state !== 'connecting');
  const reasons = useTaskMoveReasons(source.cluster);
  const [state, setState] = useState(initialState);
  const [buffer] = useState({ lines: [] as LogLine[], isPaused });
  buffer.isPaused = isPaused;
  const key = JSON.stringify(source);
  // biome-ignore lint/correctness/useExhaustiveDependencies: the source is identified by its key
  useEffect(() => {
    const socket = getSocket();
    if (!isConnected || !socket) return;
    let nextId = 0;
    let isDisposed = false;
    const detectMove = createTaskMoveTracker(reasons);
    buffer.lines = [];
    setState(initialState);
    // Unsubscribing also calls this, possibly after the next source has started streaming.
    const handleEnd = (failure: string | null): void =>
      setState((previous) => (isDisposed ? previous : { ...previous, isEnded: true, failure }));
    const unsubscribe = subscribeWithCursor(socket, {
      document: FollowLogsDocument,
      after: null,
      extraVariables: source,
      onEvent: ({ lines, notices }: LogBatch) => {
        for (const line of lines) {
          const moveNote = detectMove(line.task);
          if (moveNote) buffer.lines.push({ ...toLogLine({ ...line, text: moveNote }, nextId++), raw: null });
          buffer.lines.push(toLogLine(line, nextId++));
        }
        if (buffer.lines.length > 2 * maxLines) buffer.lines = buffer.lines.slice(-maxLines);
        setState((previous) => {
          // After a reconnection, the server no longer knows of earlier gaps.
          const gaps = previous.notices.filter(
            ({ code, message }) =>
              code === 'CURSOR_TOO_OLD' && !notices.some((item) => item.message === message),
          );
          const next = [...gaps, ...notices];
          return JSON.stringify(next) === JSON.stringify(previous.notices)
            ? previous
            : { ...previous, notices: next };
        });
      },
      onCursorTooOld: () =>
        handleEnd('Too much was written while the connection was lost. Open the logs again.'),
      onEnd: handleEnd,
    });
    const timer = setInterval(() => {
      const next = buffer.lines;
      if (buffer.isPaused) {
        setState((previous) =>
          previous.pendingCount === next.length ? previous : { ...previous, pendingCount: next.length },
        );
        return;
      }
      if (next.length === 0) return;
      buffer.lines = [];
      setState((previous) => ({
        ...previous,
        lines: [...previous.lines, ...next].slice(-maxLines),
        tasks: mergeTaskNames(previous.tasks, next),
        pendingCount: 0,
      }));
    }, flushIntervalMs);
    return () => {
      isDisposed = true;
      clearInterval(timer);
      unsubscribe();
    };
  }, [key, isConnected]);
  return state;
};
