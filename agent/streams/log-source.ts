// Reads a container's log from a position. Repeated reads return the same lines, and lost lines are reported
// as a gap.
import { setTimeout as delay } from 'node:timers/promises';
import type { LogLine, LogPosition } from '../../protocol/streams.ts';
import type { Engine } from '../engine/engine.ts';
import { createLogParser } from './log-lines.ts';

/**
 * Standard output and standard error are timestamped separately, so lines can be out of order by this much.
 */
const maxReorderMs = 100;
const minTail = 1_000;
const batchSize = 64 * 1024;
const batchMs = 10;

/** A batch of lines. `pieces` is the number of line fragments that the engine has sent so far. */
type LogBatch = { lines: LogLine[]; pieces: number };
/** `hasGap` is true if lines between the position and this batch are lost. */
type ResumedBatch = { lines: LogLine[]; hasGap: boolean };

export interface LogSource {
  /**
   * `tail` counts fragments from the end, not lines, and Infinity means all. `since` is the inclusive start
   * time.
   */
  read(asked: { tail: number; since: string | null; follow: boolean }): AsyncGenerator<LogBatch>;
  /**
   * Reads the lines after the position, or from the start if it is null. `tail` estimates their number of
   * fragments; more are read if it proves too small.
   */
  readAfter(
    position: LogPosition | null,
    asked: { tail: number; follow: boolean },
  ): AsyncGenerator<ResumedBatch>;
  /** Returns the timestamp of the last line, or null if the log is empty. */
  newest(): Promise<string | null>;
  /**
   * The engine silently ends its response at a corrupt line, such as a full disk or a power cut leaves. After
   * this call, only the lines after it are read.
   */
  skipCorruption(): Promise<void>;
}

export function createLogSource({
  engine,
  container,
  isTerminal,
  hasDetails,
  signal,
}: {
  engine: Engine;
  container: string;
  isTerminal: boolean;
  hasDetails: boolean;
  signal: AbortSignal;
}): LogSource {
  /** The number of fragments from the end that are known to be readable, if the log has a corrupt line. */
  let readableTail = Number.POSITIVE_INFINITY;

  async function* read({ tail, since, follow }: Parameters<LogSource['read']>[0]): AsyncGenerator<LogBatch> {
    const tailLimit = Math.min(tail, readableTail);
    const query = {
      tail: Number.isFinite(tailLimit) ? String(tailLimit) : 'all',
      ...(since === null ? {} : { since: toUnixTimestamp(since) }),
      ...(follow ? { follow: '1' } : {}),
      ...(hasDetails ? { details: '1' } : {}),
    };
    const response = await engine.logs(container, query, signal);
    const parser = createLogParser({ isTerminal, hasDetails });
    try {
      for await (const chunk of batchChunks(response, follow)) {
        const lines = parser.take(chunk);
        if (lines.length > 0) yield { lines, pieces: parser.pieces() };
      }
      const lines = parser.rest();
      if (lines.length > 0) yield { lines, pieces: parser.pieces() };
    } finally {
      response.destroy();
    }
  }

  async function* readOn(
    position: LogPosition | null,
    { tail, follow }: Parameters<LogSource['readAfter']>[1],
  ): AsyncGenerator<ResumedBatch> {
    if (position === null || position.count === 0) {
      const tailSize = position === null ? Number.POSITIVE_INFINITY : Math.max(2 * tail, minTail);
      for await (const { lines } of read({ tail: tailSize, since: position?.at ?? null, follow }))
        yield { lines, hasGap: false };
      return;
    }
    const from = addMs(position.at, -maxReorderMs);
    const all = Number.POSITIVE_INFINITY;
    let isSearched = false;
    /** @returns whether more than this many fragments can be read */
    const canReadMore = async (tailLimit: number): Promise<boolean> => {
      if (tailLimit < readableTail) return true;
      if (readableTail === all || isSearched) return false;
      // The log has grown beyond the readable tail since the last search for the corrupt line.
      isSearched = true;
      await passDamage();
      return true;
    };
    for (
      let tailLimit = tail || minTail;
      ;
      tailLimit = tailLimit > 50_000 ? all : Math.max(minTail, tailLimit * 64)
    ) {
      const skip = createSkip(position);
      let isTooShort = false;
      for await (const { lines } of read({ tail: tailLimit, since: from, follow })) {
        const found = skip.take(lines);
        isTooShort = found.isLost && (await canReadMore(tailLimit));
        if (isTooShort) break;
        if (found.lines.length > 0 || found.isLost) yield { lines: found.lines, hasGap: found.isLost };
      }
      if (isTooShort) continue;
      const { lines, isLost } = skip.rest();
      if (isLost && (await canReadMore(tailLimit))) continue;
      if (lines.length > 0) yield { lines, hasGap: isLost };
      return;
    }
  }

  const newest = async (): Promise<string | null> => {
    let last: string | null = null;
    for await (const { lines } of read({ tail: 1, since: null, follow: false }))
      last = lines.at(-1)?.[0] ?? last;
    return last;
  };
  const passDamage = async (): Promise<void> => {
    const newestAt = await newest();
    if (newestAt === null) return;
    readableTail = Number.POSITIVE_INFINITY;
    let [good, bad] = [1, readableTail];
    // The search is approximate, because each attempt reads the whole tail again.
    while (bad - good > 1 + good / 16) {
      const tail = Math.min(good * 8, Math.floor((good + bad) / 2));
      let reachesEnd = false;
      let count = 0;
      for await (const { lines, pieces } of read({ tail, since: null, follow: false })) {
        reachesEnd ||= lines.some(([at]) => at >= newestAt);
        count = pieces;
      }
      if (reachesEnd && count < tail) return;
      if (reachesEnd) good = tail;
      else bad = tail;
    }
    readableTail = good;
  };

  return { read, readAfter: readOn, newest, skipCorruption: passDamage };
}

/**
 * Batches the chunks, because the engine sends each line separately. When following, new lines are delayed
 * only briefly.
 */
async function* batchChunks(response: AsyncIterable<Buffer>, isLive: boolean): AsyncGenerator<Buffer> {
  let chunks: Buffer[] = [];
  let size = 0;
  for await (const chunk of response) {
    chunks.push(chunk);
    size += chunk.length;
    if (!isLive && size < batchSize) continue;
    yield Buffer.concat(chunks);
    chunks = [];
    if (isLive && size < batchSize) await delay(batchMs);
    size = 0;
  }
  if (size > 0) yield Buffer.concat(chunks);
}

/** Skips all lines up to the position, and reports if the position's line is missing. */
function createSkip(position: LogPosition): {
  take(lines: LogLine[]): { lines: LogLine[]; isLost: boolean };
  rest(): { lines: LogLine[]; isLost: boolean };
} {
  const toResult = (lines: LogLine[]) => ({ lines, isLost: false });
  const latest = addMs(position.at, maxReorderMs);
  let isFound = false;
  let matchCount = 0;
  let newer: LogLine[] = [];
  const giveUp = () => {
    isFound = true;
    return { lines: newer, isLost: matchCount === 0 };
  };
  return {
    take: (lines) => {
      if (isFound) return toResult(lines);
      for (const [index, line] of lines.entries()) {
        if (line[0] === position.at) {
          matchCount += 1;
          if (matchCount < position.count) continue;
          isFound = true;
          return toResult(lines.slice(index + 1));
        }
        if (line[0] > position.at) newer.push(line);
        if (line[0] <= latest) continue;
        const found = giveUp();
        newer = [];
        return { ...found, lines: [...found.lines, ...lines.slice(index + 1)] };
      }
      return toResult([]);
    },
    rest: () => (isFound || newer.length === 0 ? toResult([]) : giveUp()),
  };
}

/** Converts a log timestamp to milliseconds since the Unix epoch, truncating the rest. */
export function toEpochMs(at: string): number {
  return Date.parse(`${at.slice(0, 23)}Z`);
}

function addMs(at: string, ms: number): string {
  return `${new Date(toEpochMs(at) + ms).toISOString().slice(0, 23)}${at.slice(23)}`;
}

/** Formats a timestamp for the engine's `since` parameter. */
function toUnixTimestamp(at: string): string {
  return `${Math.floor(toEpochMs(at) / 1000)}.${at.slice(20, 29)}`;
}
