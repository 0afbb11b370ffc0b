// Parses the bytes of GET /containers/{id}/logs with timestamps into lines, splitting frames and joining the
// fragments of long lines.
import type { LogLine } from '../../protocol/streams.ts';
import { splitFrames } from './frames.ts';

/** The size of `2026-12-23T23:15:20.123456789Z` and a space, which precede each fragment of a line. */
const utcPrefixSize = 31;
/** The same with an offset such as `+01:00`: some log drivers use the host's time zone. */
const offsetPrefixSize = 36;
/** The index of `Z` or the offset. */
const zoneIndex = 29;
/** Longer lines are split at this size, so that no log can exhaust memory. */
const maxLineSize = 2 * 1024 * 1024;
/** The engine splits lines into fragments of this size. */
const maxFragmentSize = 16 * 1024;
const newLine = 0x0a;

type Stream = LogLine[1];
type PartialLine = { at: string; parts: Buffer[]; size: number };

const prefixSizeAt = (bytes: Buffer, start: number): number =>
  bytes[start + zoneIndex] === 0x5a ? utcPrefixSize : offsetPrefixSize;

/** Returns the timestamp of a fragment in UTC, so that timestamps sort as text. */
function readTimestamp(fragment: Buffer, prefixSize: number): string {
  const text = fragment.toString('latin1', 0, prefixSize - 1);
  if (prefixSize === utcPrefixSize) return text;
  // A Date has no nanoseconds, so only the whole seconds are converted.
  const date = new Date(`${text.slice(0, 19)}${text.slice(zoneIndex)}`);
  return Number.isNaN(date.getTime())
    ? text
    : `${date.toISOString().slice(0, 19)}${text.slice(19, zoneIndex)}Z`;
}

export interface LogParser {
  /** Returns the lines that end in this chunk. A chunk may end anywhere. */
  take(chunk: Buffer): LogLine[];
  /** Returns the remainder of a log that does not end with a newline. */
  rest(): LogLine[];
  /** Returns the number of fragments so far. The engine's `tail` counts fragments, not lines. */
  pieces(): number;
}

/**
 * @param isTerminal - the container has a terminal, so there are no frames and lines end with CRLF
 * @param hasDetails - the log driver's attributes precede each fragment
 */
export function createLogParser({
  isTerminal,
  hasDetails,
}: {
  isTerminal: boolean;
  hasDetails: boolean;
}): LogParser {
  const partialLines = new Map<Stream, PartialLine>();
  let remainder: Buffer = Buffer.alloc(0);
  let count = 0;

  const close = (stream: Stream, { at, parts }: PartialLine): LogLine => {
    partialLines.delete(stream);
    const [first] = parts;
    const bytes = parts.length === 1 && first !== undefined ? first : Buffer.concat(parts);
    const end = isTerminal && bytes.at(-1) === 0x0d ? bytes.length - 1 : bytes.length;
    return [at, stream, bytes.toString('utf8', 0, end)];
  };

  const parseFragment = (stream: Stream, fragment: Buffer, lines: LogLine[]): void => {
    count += 1;
    const isEnd = fragment.at(-1) === newLine;
    const partial = partialLines.get(stream);
    const timeSize = prefixSizeAt(fragment, 0);
    let textStart = timeSize;
    // Only the first fragment of a line keeps its details.
    if (hasDetails && partial !== undefined) textStart = fragment.indexOf(0x20, timeSize) + 1 || timeSize;
    const text = fragment.subarray(textStart, isEnd ? -1 : undefined);
    // The fast path, for most lines.
    if (isEnd && partial === undefined) {
      const end = isTerminal && text.at(-1) === 0x0d ? text.length - 1 : text.length;
      lines.push([readTimestamp(fragment, timeSize), stream, text.toString('utf8', 0, end)]);
      return;
    }
    const line = partial ?? { at: readTimestamp(fragment, timeSize), parts: [], size: 0 };
    line.parts.push(text);
    line.size += text.length;
    if (isEnd || line.size >= maxLineSize) lines.push(close(stream, line));
    else partialLines.set(stream, line);
  };

  const parseFrames = (bytes: Buffer, lines: LogLine[]): Buffer =>
    splitFrames(bytes, (stream, frame) => parseFragment(stream, frame, lines));

  const parseTerminal = (bytes: Buffer, lines: LogLine[]): Buffer => {
    let at = 0;
    for (;;) {
      const timeSize = prefixSizeAt(bytes, at);
      const maxEnd = at + timeSize + maxFragmentSize;
      const found = bytes.indexOf(newLine, at + timeSize) + 1;
      const end = found > 0 && found <= maxEnd ? found : maxEnd;
      if (end > bytes.length) return bytes.subarray(at);
      parseFragment(1, bytes.subarray(at, end), lines);
      at = end;
    }
  };

  return {
    take: (chunk) => {
      const bytes = remainder.length === 0 ? chunk : Buffer.concat([remainder, chunk]);
      const lines: LogLine[] = [];
      remainder = isTerminal ? parseTerminal(bytes, lines) : parseFrames(bytes, lines);
      return lines;
    },
    rest: () => {
      const lines: LogLine[] = [];
      if (isTerminal && remainder.length > prefixSizeAt(remainder, 0)) parseFragment(1, remainder, lines);
      remainder = Buffer.alloc(0);
      for (const [stream, line] of [...partialLines]) lines.push(close(stream, line));
      return lines;
    },
    pieces: () => count,
  };
}
