// Implements GET /containers/{id}/logs with the predicted output of a task's shell script.
import type { ServerResponse } from 'node:http';
import { requireContainerTask } from './containers.ts';
import { formatGoTime } from './identifiers.ts';
import type { Engine, World } from './model.ts';
import { parseFlag } from './query.ts';
import { countLines, getLine, type ScriptLine, simulateTaskScript } from './shell-script.ts';

/** Older lines are gone, as after a rotation of the log. */
const maxRetainedLines = 100_000;
/** Other work of the process runs between two batches. */
const batchBytes = 64 * 1024;
const pollMs = 100;

/**
 * Represents a line that was corrupted by a full disk. Engines since 23.0 end their response there, as if the
 * log had ended.
 */
const corruptLineMarker = 'DAMAGED';

/** The index is added as nanoseconds, so that each line has its own timestamp. */
const encodeLogFrame = (startMs: number, index: number, { offsetMs, stream, text }: ScriptLine): Buffer => {
  const at = formatGoTime(BigInt(startMs + offsetMs) * 1_000_000n + BigInt(index + 1));
  const body = Buffer.from(`${at} ${text}\n`);
  const header = Buffer.alloc(8);
  header[0] = stream;
  header.writeUInt32BE(body.length, 4);
  return Buffer.concat([header, body]);
};

/** @throws ApiError 404 if the container does not exist. */
export const streamLogs = (
  { clock }: World,
  engine: Engine,
  id: string,
  query: URLSearchParams,
  response: ServerResponse,
): void => {
  const task = requireContainerTask(engine, id);
  const script = simulateTaskScript(task.spec);
  const startMs = Date.parse(task.createdAt);
  const countPrintedLines = (): number => {
    const endMs = task.state === 'running' ? Number.POSITIVE_INFINITY : Date.parse(task.stateAt);
    return countLines(script, Math.min(clock.now().getTime(), endMs) - startMs);
  };
  const isFollowing = parseFlag(query, 'follow');
  const tail = /^\d+$/.test(query.get('tail') ?? '') ? Number(query.get('tail')) : Number.POSITIVE_INFINITY;
  const sinceMs = Math.floor(Number(query.get('since')) * 1_000) || 0;
  const pastCount = countPrintedLines();
  const countBeforeSince = countLines(script, Math.min(sinceMs - 1, clock.now().getTime()) - startMs);
  let index = Math.max(pastCount - Math.min(tail, maxRetainedLines), Math.min(countBeforeSince, pastCount));
  let cancelPoll = (): void => undefined;

  const sendBatch = (): void => {
    if (response.destroyed) return;
    const count = isFollowing ? countPrintedLines() : pastCount;
    const frames: Buffer[] = [];
    for (let bytes = 0; index < count && bytes < batchBytes; index += 1) {
      const line = getLine(script, index);
      if (index < pastCount && line.text === corruptLineMarker) {
        response.end(Buffer.concat(frames));
        return;
      }
      const frame = encodeLogFrame(startMs, index, line);
      frames.push(frame);
      bytes += frame.length;
    }
    // The callback waits for a slow reader.
    if (frames.length > 0) response.write(Buffer.concat(frames), () => setImmediate(sendBatch));
    else if (isFollowing && task.state === 'running') cancelPoll = clock.after(pollMs, sendBatch);
    else response.end();
  };
  response.writeHead(200, { 'Content-Type': 'application/vnd.docker.multiplexed-stream' });
  response.flushHeaders();
  response.on('close', () => cancelPoll());
  sendBatch();
};
