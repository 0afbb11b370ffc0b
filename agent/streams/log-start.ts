// Where reading a log begins: looked for from its end, since a log can be long and the engine reads all that it is asked for.
import { advanceLogPosition, type LogLine, type LogPosition } from '../../protocol/streams.ts';
import type { LogSource } from './log-source.ts';

/** `pieces`: from the position to the end there are no more. */
export type Start = { position: LogPosition | null; pieces: number };

const atOnce = 1_000;
const most = 1_000_000;

/** The last lines, so many of those that are asked for. @param fits - whether a line is */
export async function findLast(
  source: LogSource,
  count: number,
  since: string | null,
  fits: (line: LogLine) => boolean,
): Promise<Start> {
  // One more for the place behind it, and one since the first can be a fragment.
  for (let tail = count + 2; ; tail *= 8) {
    const places: LogPosition[] = [];
    let first: LogPosition | null = null;
    let position: LogPosition | null = null;
    let pieces = 0;
    for await (const read of source.read({ tail, since, follow: false })) {
      pieces = read.pieces;
      for (const line of read.lines) {
        if (position !== null && fits(line)) places.push(position);
        first ??= { at: line[0], count: 0 };
        position = advanceLogPosition(position, [line]);
      }
      if (places.length > 2 * count + atOnce) places.splice(0, places.length - count);
    }
    if (count === 0) return { position, pieces: 0 };
    const place = places.at(-count);
    if (place !== undefined) return { position: place, pieces: tail };
    // All there are.
    if (pieces < tail) return { position: first, pieces: tail };
  }
}

/** The first line of this time or later. */
export async function findTime(source: LogSource, since: string): Promise<Start> {
  const position = { at: since, count: 0 };
  for (let tail = atOnce; tail < most; tail *= 8)
    for await (const { lines } of source.read({ tail, since: null, follow: false })) {
      if (lines[0] !== undefined && lines[0][0] < since) return { position, pieces: 2 * tail };
      break;
    }
  return { position, pieces: Number.POSITIVE_INFINITY };
}
