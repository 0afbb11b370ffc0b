// Converts log lines from the server for display and download.
import type { FollowLogsSubscription } from '../../generated/documents.ts';

export type LogBatch = NonNullable<FollowLogsSubscription['logLines']>;

export type LogLine = {
  /** A sequential number. */
  id: number;
  at: string;
  /** The task's name: `web.1`, or `agent.w-2` for a global service. */
  task: string;
  /** The original text, or null for a note that Skep inserts between lines. */
  raw: string | null;
  /** The text without colour codes and control characters, truncated to `maxLineLength`. */
  text: string;
  isError: boolean;
};

/** The number of characters displayed per line. */
const maxLineLength = 4_000;

// biome-ignore lint/suspicious/noControlCharactersInRegex: the pattern exists to remove them
const controlCharacters = /\u001b\[[0-?]*[ -/]*[@-~]|[\u0000-\u0008\u000b-\u001f\u007f]/g;
const errorPattern = /\b(error|fatal|panic|exception)\b/i;

export const toDisplayText = (raw: string): string => {
  const cleaned = raw.replace(controlCharacters, '');
  return cleaned.length > maxLineLength
    ? `${cleaned.slice(0, maxLineLength)} … (download it to see the rest)`
    : cleaned;
};

export const toLogLine = ({ at, text: raw, task }: LogBatch['lines'][number], id: number): LogLine => {
  const text = toDisplayText(raw);
  return {
    id,
    at,
    raw,
    text,
    task: `${task.service}.${task.slot ?? task.node}`,
    isError: errorPattern.test(text.slice(0, 300)),
  };
};

/** Formats lines for download, without Skep's notes. */
export const formatLogFile = (lines: readonly LogLine[]): string =>
  lines.map(({ at, task, raw }) => (raw === null ? '' : `${at} ${task} ${raw}\n`)).join('');
