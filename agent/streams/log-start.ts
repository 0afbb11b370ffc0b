// Finds where to start reading a log. It searches from the end, because a log can be long and the engine
// reads everything that is requested.
import { advanceLogPosition, type LogLine, type LogPosition } from '../../protocol/streams.ts';
import type { LogSource } from './log-source.ts';

/** `pieces` is an upper bound for the number of line fragments from the position to the end. */
export type LogStart = { position: LogPosition | null; pieces: number };

const initialTail = 1_000;
const maxTail = 1_000_000;

/** Finds the position before the last `count` matching lines. */
export async function findTailStart(
  source: LogSource,
  count: number,
  since: string | null,
  matches: (line: LogLine) => boolean,
): Promise<LogStart> {
  // One extra line provides the position before the first match, and another covers a first line that is
  // incomplete.
  for (let tail = count + 2; ; tail *= 8) {
    const positions: LogPosition[] = [];
    let first: LogPosition | null = null;
    let position: LogPosition | null = null;
    let pieces = 0;
    for await (const read of source.read({ tail, since, follow: false })) {
      pieces = read.pieces;
      for (const line of read.lines) {
        if (position !== null && matches(line)) positions.push(position);
        first ??= { at: line[0], count: 0 };
        position = advanceLogPosition(position, [line]);
      }
      if (positions.length > 2 * count + initialTail) positions.splice(0, positions.length - count);
    }
    if (count === 0) return { position, pieces: 0 };
    const start = positions.at(-count);
    if (start !== undefined) return { position: start, pieces: tail };
    // The whole log has been read.
    if (pieces < tail) return { position: first, pieces: tail };
  }
}

/** Finds the position of the first line at or after `since`. */
export async function findStartAtTime(source: LogSource, since: string): Promise<LogStart> {
  const position = { at: since, count: 0 };
  for (let tail = initialTail; tail < maxTail; tail *= 8)
    for await (const { lines } of source.read({ tail, since: null, follow: false })) {
      if (lines[0] !== undefined && lines[0][0] < since) return { position, pieces: 2 * tail };
      break;
    }
  return { position, pieces: Number.POSITIVE_INFINITY };
}
