// From the bytes of GET /containers/{id}/logs with timestamps to lines: frames taken apart, long lines joined.
import type { LogLine } from '../../protocol/streams.ts';
import { splitFrames } from './frames.ts';

/** `2026-12-23T23:15:20.123456789Z` and a blank, before each piece of a line. */
const utcPrefixSize = 31;
/** The same with an offset such as `+01:00`: some log drivers use the host's time zone. */
const offsetPrefixSize = 36;
/** Where `Z` or the offset begins. */
const zoneIndex = 29;
/** A line that is longer is given in pieces of this size, so that no log fills the memory. */
const longestLine = 2 * 1024 * 1024;
/** The engine cuts lines there. */
const pieceSize = 16 * 1024;
const newLine = 0x0a;

type Stream = LogLine[1];
type Open = { at: string; parts: Buffer[]; size: number };

const prefixSizeAt = (bytes: Buffer, start: number): number =>
  bytes[start + zoneIndex] === 0x5a ? utcPrefixSize : offsetPrefixSize;

/** The time of a piece in UTC, so that times sort as text. */
function readTimestamp(piece: Buffer, prefixSize: number): string {
  const text = piece.toString('latin1', 0, prefixSize - 1);
  if (prefixSize === utcPrefixSize) return text;
  // A Date has no nanoseconds, so only the whole seconds are converted.
  const date = new Date(`${text.slice(0, 19)}${text.slice(zoneIndex)}`);
  return Number.isNaN(date.getTime())
    ? text
    : `${date.toISOString().slice(0, 19)}${text.slice(19, zoneIndex)}Z`;
}

export interface LogParser {
  /** The lines that end in this chunk, which may be cut anywhere. */
  take(chunk: Buffer): LogLine[];
  /** What is left of a log that does not end with an end of line. */
  rest(): LogLine[];
  /** Pieces so far: the engine's `tail` counts them, not lines. */
  pieces(): number;
}

/**
 * @param isTerminal - the container has one: then there are no frames, and lines end with `\r\n`
 * @param hasDetails - the log driver's attributes stand before each piece
 */
export function createLogParser({
  isTerminal,
  hasDetails,
}: {
  isTerminal: boolean;
  hasDetails: boolean;
}): LogParser {
  const open = new Map<Stream, Open>();
  let left: Buffer = Buffer.alloc(0);
  let count = 0;

  const close = (stream: Stream, { at, parts }: Open): LogLine => {
    open.delete(stream);
    const [first] = parts;
    const bytes = parts.length === 1 && first !== undefined ? first : Buffer.concat(parts);
    const end = isTerminal && bytes.at(-1) === 0x0d ? bytes.length - 1 : bytes.length;
    return [at, stream, bytes.toString('utf8', 0, end)];
  };

  const takePiece = (stream: Stream, piece: Buffer, lines: LogLine[]): void => {
    count += 1;
    const isEnd = piece.at(-1) === newLine;
    const before = open.get(stream);
    const timeSize = prefixSizeAt(piece, 0);
    let begin = timeSize;
    // Of a line's pieces only the first keeps what stands before its text.
    if (hasDetails && before !== undefined) begin = piece.indexOf(0x20, timeSize) + 1 || timeSize;
    const text = piece.subarray(begin, isEnd ? -1 : undefined);
    // Most lines, by the shortest way.
    if (isEnd && before === undefined) {
      const end = isTerminal && text.at(-1) === 0x0d ? text.length - 1 : text.length;
      lines.push([readTimestamp(piece, timeSize), stream, text.toString('utf8', 0, end)]);
      return;
    }
    const line = before ?? { at: readTimestamp(piece, timeSize), parts: [], size: 0 };
    line.parts.push(text);
    line.size += text.length;
    if (isEnd || line.size >= longestLine) lines.push(close(stream, line));
    else open.set(stream, line);
  };

  const takeFrames = (bytes: Buffer, lines: LogLine[]): Buffer =>
    splitFrames(bytes, (stream, frame) => takePiece(stream, frame, lines));

  const takeTerminal = (bytes: Buffer, lines: LogLine[]): Buffer => {
    let at = 0;
    for (;;) {
      const timeSize = prefixSizeAt(bytes, at);
      const longest = at + timeSize + pieceSize;
      const found = bytes.indexOf(newLine, at + timeSize) + 1;
      const end = found > 0 && found <= longest ? found : longest;
      if (end > bytes.length) return bytes.subarray(at);
      takePiece(1, bytes.subarray(at, end), lines);
      at = end;
    }
  };

  return {
    take: (chunk) => {
      const bytes = left.length === 0 ? chunk : Buffer.concat([left, chunk]);
      const lines: LogLine[] = [];
      left = isTerminal ? takeTerminal(bytes, lines) : takeFrames(bytes, lines);
      return lines;
    },
    rest: () => {
      const lines: LogLine[] = [];
      if (isTerminal && left.length > prefixSizeAt(left, 0)) takePiece(1, left, lines);
      left = Buffer.alloc(0);
      for (const [stream, line] of [...open]) lines.push(close(stream, line));
      return lines;
    },
    pieces: () => count,
  };
}
