// The agent's logger. It writes JSON lines to standard output and redacts each complete line.
import { type Logger, pino } from 'pino';
import { redactLogLine } from '../shared/redact.ts';

export type Log = Logger;

/**
 * Creates a pino logger that redacts the finished lines, because pino's redact paths miss a token inside a
 * message or an error text.
 *
 * @param write - receives one line with its newline; defaults to standard output
 */
export function createLog({
  level = 'info',
  write = (line) => process.stdout.write(line),
}: {
  level?: string;
  write?: (line: string) => void;
} = {}): Log {
  return pino(
    { level, base: { service: 'skep-agent' } },
    { write: (line: string) => write(redactLogLine(line)) },
  );
}
