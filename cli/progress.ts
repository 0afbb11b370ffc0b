// How far an operation is: a bar on a terminal, a line for each step elsewhere.

import type { SingleBar } from 'cli-progress';
import type { OperationFieldsFragment } from './generated/documents.ts';
import { parseOlderServerWaitReason } from './older-server.ts';
import { inOwnWords } from './own-words.ts';
import type { Session } from './session.ts';
import { whyQueued } from './why-queued.ts';

type Steps = NonNullable<OperationFieldsFragment['progress']>;

export type Progress = { show(operation: OperationFieldsFragment): void; end(): void };

/** What the operation waits for: why tasks do not run, or the machine in a maintenance. */
const reasonOf = ({ steps }: OperationFieldsFragment): string => {
  const reasons = steps.flatMap(({ name, state, detail, waitReason }) => {
    if (state !== 'RUNNING' || detail === null) return [];
    if (name === 'converge')
      return (waitReason === undefined ? parseOlderServerWaitReason(detail) : waitReason) ?? [];
    if (name === 'await empty') return detail;
    return name === 'go-ahead' || name === 'back' ? inOwnWords(detail) : [];
  });
  return reasons.length > 0 ? `: ${reasons.join('; ')}` : '';
};

/** So long a change may wait to begin without a word. */
const queuedMs = 3_000;

export const createProgress = (session: Session): Progress => {
  let bar: SingleBar | null = null;
  let isOver = false;
  let told = '';
  let late: NodeJS.Timeout | undefined;
  const draw = async (operation: OperationFieldsFragment, { done, total, unit }: Steps): Promise<void> => {
    const { state: word } = operation;
    const action = inOwnWords(operation.action);
    const state = `${word}${reasonOf(operation)}`;
    if (!bar) {
      const { default: cliProgress } = await import('cli-progress');
      if (isOver || bar) return;
      bar = new cliProgress.SingleBar({
        format: '{action} [{bar}] {value}/{total} {unit} | {duration_formatted} | {state}',
        hideCursor: true,
        clearOnComplete: true,
        stream: process.stderr,
        barsize: 30,
      });
      bar.start(total, done, { action, unit, state });
    }
    bar.setTotal(total);
    bar.update(done, { action, unit, state });
  };
  return {
    show: (operation) => {
      const { progress, state } = operation;
      const action = inOwnWords(operation.action);
      if (session.quiet || isOver) return;
      if (state !== 'QUEUED') clearTimeout(late);
      else
        late ??= setTimeout(async () => {
          const why = await whyQueued(session, operation);
          if (!isOver) session.err(`${action}: waits: ${why}`);
        }, queuedMs);
      if (!progress) return;
      if (session.drawn) {
        void draw(operation, progress);
        return;
      }
      const text = `${action}: ${progress.done} of ${progress.total} ${progress.unit}, ${state}${reasonOf(operation)}`;
      if (text !== told) session.err(text);
      told = text;
    },
    end: () => {
      isOver = true;
      clearTimeout(late);
      bar?.stop();
    },
  };
};
