// The lines of a service or stack, as they are written. After a lost connection, reading continues where it stopped.
import { useEffect, useState } from 'react';
import { FollowLogsDocument } from '../../generated/documents.ts';
import { useLive, useSocket } from '../live/live.tsx';
import { subscribeTo } from '../live/subscribe.ts';
import { type Batch, type Line, lineOf } from './line.ts';
import { createMoves } from './moves.ts';
import { useWhyMoved } from './why-moved.ts';

/** Lines that a page keeps: the newest. */
export const maxLines = 100_000;
/** Milliseconds that lines are gathered for. */
const gatherMs = 100;

/** What is read: of a service or of a stack, from when on. */
export type Source = { cluster: string; service?: string; stack?: string; tail?: number; since?: string };

type Seen = {
  lines: readonly Line[];
  /** All that have written something, in the order that they came. */
  tasks: readonly string[];
  /** New lines that are not in `lines`, because it is paused. */
  held: number;
  notices: Batch['notices'];
  isEnded: boolean;
  failure: string | null;
};
const nothing: Seen = { lines: [], tasks: [], held: 0, notices: [], isEnded: false, failure: null };

const withTasksOf = (tasks: readonly string[], lines: readonly Line[]): readonly string[] => {
  const all = new Set(tasks);
  for (const { task } of lines) all.add(task);
  return all.size === tasks.length ? tasks : [...all];
};

export const useLines = (source: Source, isPaused: boolean): Seen => {
  const socketOf = useSocket();
  const isConnected = useLive(({ link }) => link.state !== 'connecting');
  const reasons = useWhyMoved(source.cluster);
  const [seen, setSeen] = useState(nothing);
  const [waiting] = useState({ lines: [] as Line[], isPaused });
  waiting.isPaused = isPaused;
  const key = JSON.stringify(source);
  // biome-ignore lint/correctness/useExhaustiveDependencies: the key says when it is another source
  useEffect(() => {
    const socket = socketOf();
    if (!isConnected || !socket) return;
    let count = 0;
    let isLeft = false;
    const moveOf = createMoves(reasons);
    waiting.lines = [];
    setSeen(nothing);
    // Whoever stops reading is told so too, when the next source is read already.
    const end = (failure: string | null): void =>
      setSeen((before) => (isLeft ? before : { ...before, isEnded: true, failure }));
    const stop = subscribeTo(socket, {
      document: FollowLogsDocument,
      after: null,
      more: source,
      take: ({ lines, notices }: Batch) => {
        for (const line of lines) {
          const moved = moveOf(line.task);
          if (moved) waiting.lines.push({ ...lineOf({ ...line, text: moved }, count++), raw: null });
          waiting.lines.push(lineOf(line, count++));
        }
        if (waiting.lines.length > 2 * maxLines) waiting.lines = waiting.lines.slice(-maxLines);
        if (notices.length > 0) setSeen((before) => ({ ...before, notices }));
      },
      onTooOld: () => end('Too much was written while the connection was lost. Open the logs again.'),
      onEnd: end,
    });
    const timer = setInterval(() => {
      const next = waiting.lines;
      if (waiting.isPaused) {
        setSeen((before) => (before.held === next.length ? before : { ...before, held: next.length }));
        return;
      }
      if (next.length === 0) return;
      waiting.lines = [];
      setSeen((before) => ({
        ...before,
        lines: [...before.lines, ...next].slice(-maxLines),
        tasks: withTasksOf(before.tasks, next),
        held: 0,
      }));
    }, gatherMs);
    return () => {
      isLeft = true;
      clearInterval(timer);
      stop();
    };
  }, [key, isConnected]);
  return seen;
};
