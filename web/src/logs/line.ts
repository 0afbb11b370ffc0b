// One line of a log as a page shows it.
import type { FollowLogsSubscription } from '../../generated/documents.ts';

export type Batch = NonNullable<FollowLogsSubscription['logLines']>;

export type Line = {
  /** Counts up. */
  id: number;
  at: string;
  /** `web.1`, or `agent.w-2` for a service that runs on every node. */
  task: string;
  /** As written. Null: Skep says it, between the lines. */
  raw: string | null;
  /** Without colours and other control characters, and not endless. */
  text: string;
  isError: boolean;
};

/** Characters of a line that are drawn. */
const longest = 4_000;

// biome-ignore lint/suspicious/noControlCharactersInRegex: these are what it removes
const controls = /\u001b\[[0-?]*[ -/]*[@-~]|[\u0000-\u0008\u000b-\u001f\u007f]/g;
const errorWords = /\b(error|fatal|panic|exception)\b/i;

export const lineOf = ({ at, text: raw, task }: Batch['lines'][number], id: number): Line => {
  const whole = raw.replace(controls, '');
  const text = whole.length > longest ? `${whole.slice(0, longest)} … (download it to see the rest)` : whole;
  return {
    id,
    at,
    raw,
    text,
    task: `${task.service}.${task.slot ?? task.node}`,
    isError: errorWords.test(text.slice(0, 300)),
  };
};

/** For a file. */
export const linesAsText = (lines: readonly Line[]): string =>
  lines.map(({ at, task, raw }) => (raw === null ? '' : `${at} ${task} ${raw}\n`)).join('');
