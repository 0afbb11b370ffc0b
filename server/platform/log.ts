// The server's log: JSON lines written by pino, with secrets redacted before they reach the destination.
import { pino } from 'pino';
import { toSingleLine } from '../../shared/printable.ts';
import { redactLogLine } from '../../shared/redact.ts';

/** A pino logger. Levels are pino's: trace, debug, info, warn, error, fatal. */
export type Log = pino.Logger;

export type LogOptions = {
  /** The lowest level that is written; `silent` for none. */
  readonly level: pino.LevelWithSilent;
  /** Writes readable lines instead of JSON, for a terminal. Default: false. */
  readonly pretty?: boolean;
  /** Receives each line, including its line ending. Default: standard output. */
  readonly destination?: pino.DestinationStream;
};

/**
 * Creates the logger. Each line is redacted as a whole, which covers all fields, the message and the stack.
 */
export const createLog = ({ level, pretty = false, destination = pino.destination(1) }: LogOptions): Log =>
  pino(
    {
      level,
      base: null,
      timestamp: pino.stdTimeFunctions.isoTime,
      formatters: { level: (label) => ({ level: label }) },
    },
    { write: (line) => destination.write(pretty ? formatPretty(redactLogLine(line)) : redactLogLine(line)) },
  );

const formatPretty = (line: string): string => {
  const { time, level, msg, err, ...rest }: Record<string, unknown> = JSON.parse(line);
  const stack = typeof err === 'object' && err !== null && 'stack' in err ? `\n${err.stack}` : '';
  const details = Object.entries(rest).map(([key, value]) => ` ${key}=${JSON.stringify(value)}`);
  return `${String(time).slice(11, 23)} ${String(level).toUpperCase().padEnd(5)} ${toSingleLine(String(msg ?? ''))}${details.join('')}${stack}\n`;
};
