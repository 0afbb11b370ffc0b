// Estimates the size of a json-file log through the Engine API, because the agent cannot read Docker's folders.
// The engine finds the line that `tail` selects without decoding the lines after it, so short reads with
// different values count the lines and show how long they are in each part of the log.
import type { LogLine } from '../../protocol/streams.ts';
import type { Engine } from '../engine/engine.ts';
import { createLogSource, toEpochMs } from '../streams/log-source.ts';

type LogFile = { engine: Engine; container: string; isTerminal: boolean };
/** About 64 KB of consecutive lines. `records` counts them as the file does, which splits long lines. */
export type LogSample = { firstAt: string | null; records: number; bytes: number; hasMore: boolean };
/** The average size of the records that start `tail` records before the end, at the time `at`. */
type Point = { tail: number; recordBytes: number; at: string | null };
/** `countedBytes` is the part of `bytes` that was not extrapolated. */
export type LogSizeEstimate = { bytes: number; countedBytes: number; scannedBytes: number };

const recordOverhead = '{"log":\\n,"stream":"stdout","time":"2026-01-01T00:00:00.000000000Z"}\n'.length;
const maxRecordText = 16 * 1024;
/** A response with less text than this has ended by itself. */
const sampleBytes = 64 * 1024;
/** The frame header and the timestamp of each line in a response. */
const frameOverhead = 40;
const sampleTimeoutMs = 60_000;
const growthFactor = 4;
/** The search ends when the number of records is known to this fraction. */
const precision = 1 / 8;
const maxRefinements = 4;

function toSample(lines: readonly LogLine[]): LogSample {
  let [records, bytes, responseBytes] = [0, 0, 0];
  for (const [, , text] of lines) {
    const textBytes = Buffer.byteLength(text);
    const count = Math.max(1, Math.ceil(textBytes / maxRecordText));
    records += count;
    responseBytes += textBytes + count * frameOverhead;
    // Go writes each of these characters as six.
    const escapedBytes = 5 * (text.match(/[<>&]/g)?.length ?? 0);
    bytes += Buffer.byteLength(JSON.stringify(text)) + escapedBytes + count * recordOverhead;
  }
  return { firstAt: lines[0]?.[0] ?? null, records, bytes, hasMore: responseBytes >= sampleBytes / 2 };
}

/**
 * Reads the lines that start `tail` records before the end.
 * @returns null if the engine cannot read them.
 */
export async function sampleLog(file: LogFile, tail: number): Promise<LogSample | null> {
  const source = createLogSource({
    ...file,
    hasDetails: false,
    signal: AbortSignal.timeout(sampleTimeoutMs),
  });
  try {
    for await (const { lines } of source.read({ tail, since: null, follow: false })) return toSample(lines);
    return toSample([]);
  } catch {
    return null;
  }
}

/** Lists the parts between neighbouring points. Their size is uncertain if the points differ. */
function listSegments(points: readonly Point[]): { middle: number; bytes: number; errorBytes: number }[] {
  return points.map(({ tail, recordBytes }, index) => {
    const previous = points[index - 1] ?? { tail: 0, recordBytes };
    const records = tail - previous.tail;
    return {
      middle: Math.ceil(previous.tail + records / 2),
      bytes: (records * (recordBytes + previous.recordBytes)) / 2,
      errorBytes: (records * Math.abs(recordBytes - previous.recordBytes)) / 2,
    };
  });
}

/**
 * @param head the sample of the log's start.
 * @param budgetBytes how much of the file the engine may search. The rest is extrapolated from the rate at
 * which the counted part was written.
 */
export async function estimateLogSize(
  file: LogFile,
  head: LogSample,
  budgetBytes: number,
): Promise<LogSizeEstimate> {
  const { firstAt } = head;
  if (firstAt === null) return { bytes: 0, countedBytes: 0, scannedBytes: 0 };
  /** Sorted by `tail`. */
  const points: Point[] = [];
  const getCountedBytes = (): number => listSegments(points).reduce((sum, { bytes }) => sum + bytes, 0);
  const getOldest = (): Point =>
    points.at(-1) ?? { tail: 0, recordBytes: head.bytes / head.records, at: null };
  let scannedBytes = 0;
  /** Returns null if the budget is used up, or the engine fails. */
  const readPoint = async (tail: number): Promise<Point | null> => {
    const { tail: counted, recordBytes } = getOldest();
    const scanBytes = getCountedBytes() + Math.max(0, tail - counted) * recordBytes;
    if (counted > 0 && scannedBytes + scanBytes > budgetBytes) return null;
    scannedBytes += scanBytes;
    const sample = await sampleLog(file, tail);
    // A sample is empty if it starts at a corrupt line.
    return sample && { tail, recordBytes: sample.bytes / sample.records || recordBytes, at: sample.firstAt };
  };

  let maxRecords = Infinity;
  // A response also ends at a corrupt line, so even a short head is checked from the end.
  for (let tail = head.records + 1; tail < maxRecords;) {
    const point = await readPoint(tail);
    if (point === null) break;
    if (point.at !== null && point.at <= firstAt) maxRecords = tail;
    // The start of the log was rotated away meanwhile.
    else if (point.at !== null && point.at === getOldest().at && maxRecords === Infinity) maxRecords = tail;
    else points.push(point);
    const { tail: counted } = getOldest();
    if (counted === 0) return { bytes: head.bytes, countedBytes: head.bytes, scannedBytes };
    if (maxRecords - counted <= counted * precision) break;
    tail = maxRecords === Infinity ? counted * growthFactor : Math.ceil((counted + maxRecords) / 2);
  }
  for (let count = 0; count < maxRefinements; count += 1) {
    const [worst] = listSegments(points).sort((a, b) => b.errorBytes - a.errorBytes);
    const point =
      worst && worst.errorBytes > precision * getCountedBytes() && (await readPoint(worst.middle));
    if (!point) break;
    points.push(point);
    points.sort((a, b) => a.tail - b.tail);
  }

  const countedBytes = Math.max(getCountedBytes(), head.bytes);
  const oldest = getOldest();
  if (maxRecords < Infinity) {
    const bytes = countedBytes + ((maxRecords - oldest.tail) / 2) * oldest.recordBytes;
    return { bytes, countedBytes: bytes, scannedBytes };
  }
  // The last line may be incomplete.
  const lastAt = (await sampleLog(file, 2))?.firstAt;
  const getAgeMs = (at: string): number => Math.max(1, toEpochMs(lastAt ?? at) - toEpochMs(at));
  const factor = oldest.at === null ? 1 : getAgeMs(firstAt) / getAgeMs(oldest.at);
  // The extra byte marks the result as incomplete.
  return { bytes: Math.max(countedBytes + 1, countedBytes * factor), countedBytes, scannedBytes };
}
