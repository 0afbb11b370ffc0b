// Streams a task's log: first the existing lines, then new ones, each once and in order.
import {
  type AgentChannel,
  advanceLogPosition,
  type LogLine,
  type StreamArgs,
} from '../../protocol/streams.ts';
import type { Clock } from '../../shared/clock.ts';
import { CommandFailure } from '../commands/failure.ts';
import type { Engine } from '../engine/engine.ts';
import { createLogSource, toEpochMs } from './log-source.ts';
import { findStartAtTime, findTailStart, type LogStart } from './log-start.ts';

/** A search that finds nothing sends an empty chunk at this interval, to show that it is still running. */
const keepAliveMs = 1_000;
/** The delay after the engine ended its stream, while the container may still be stopping. */
const reopenDelayMs = 200;
/**
 * A task that replaces a failed one has its container long before it starts, because of the restart delay.
 */
const notStartedPollMs = 500;
const defaultRotationSize = 20 * 1024 * 1024;

/** @throws CommandFailure NOT_FOUND if the task has no container on this host */
export async function readLogs(
  engine: Engine,
  args: StreamArgs<'ReadLogs'>,
  channel: AgentChannel<'ReadLogs'>,
  clock: Clock,
): Promise<void> {
  const [container] = await engine.containersOfTask(args.task);
  if (container === undefined)
    throw new CommandFailure('FAILED', 'NOT_FOUND', `task ${args.task} has no container on this host`);
  const { since = null, until = null, tail = null } = args;
  const { Config, HostConfig } = await engine.containerLogConfig(container.Id);
  const driver = HostConfig?.LogConfig?.Type;
  if (driver === 'none')
    throw new CommandFailure(
      'FAILED',
      'ENGINE_ERROR',
      `task ${args.task} keeps no log that can be read: its log driver is none`,
    );
  const source = createLogSource({
    engine,
    container: container.Id,
    isTerminal: Config?.Tty === true,
    hasDetails: args.details,
    signal: channel.ended,
  });
  const contains = args.contains?.toLowerCase();
  const matches = ([at, , text]: LogLine): boolean =>
    (since === null || at >= since) &&
    (until === null || at < until) &&
    (contains === undefined || text.toLowerCase().includes(contains));
  const findStart = async (): Promise<LogStart> => {
    if (args.after) return { position: args.after, pieces: 0 };
    if (tail !== null) return findTailStart(source, tail, since, matches);
    return since === null ? { position: null, pieces: 0 } : findStartAtTime(source, since);
  };

  let { position, pieces } = await findStart();
  let isLive = false;
  /** The timestamp of the last line, and whether reading has reached it. */
  let newest: string | null = null;
  let isReached = false;
  let sentAt = clock.monotonicMs();
  const send = async (lines: readonly LogLine[], hasGap = false): Promise<boolean> => {
    sentAt = clock.monotonicMs();
    return channel.write({ lines, position, isLive, hasGap });
  };
  /**
   * Sends lines until the log ends or more than `maxSize` was read.
   * @returns the size read, or null if no more lines are needed
   */
  const forwardLines = async (follow: boolean, maxSize: number): Promise<number | null> => {
    let size = 0;
    isReached = newest === null || (position !== null && position.at >= newest);
    for await (const { lines, hasGap } of source.readAfter(position, { tail: pieces, follow })) {
      position = advanceLogPosition(position, lines);
      isReached ||= lines.some(([at]) => at === newest);
      for (const [, , text] of lines) size += text.length;
      const matching = lines.filter(matches);
      const isDue = matching.length > 0 || hasGap || clock.monotonicMs() - sentAt > keepAliveMs;
      if (isDue && !(await send(matching, hasGap))) return null;
      const last = lines.at(-1);
      if (until !== null && last !== undefined && toEpochMs(last[0]) > toEpochMs(until) + keepAliveMs)
        return null;
      if (size > maxSize) break;
    }
    pieces = 0;
    return size;
  };

  const maxBurstSize = computeMaxBurstSize(HostConfig?.LogConfig);
  for (;;) {
    const { State } = await engine.containerLogConfig(container.Id);
    if (args.follow && State.Status === 'created') {
      isLive = true;
      if (!(await send([]))) return;
      await clock.delay(notStartedPollMs, channel.ended);
      continue;
    }
    for (let tries = 0; ; tries += 1) {
      newest = await source.newest();
      const size = await forwardLines(false, Number.POSITIVE_INFINITY);
      if (size === null) return;
      if (!isReached && tries < 3) await source.skipCorruption();
      else if (size <= maxBurstSize) break;
    }
    if (!args.follow || !State.Running) return;
    isLive = true;
    if (!(await send([]))) return;
    const size = await forwardLines(true, maxBurstSize);
    if (size === null) return;
    if (size === 0) await clock.delay(reopenDelayMs, channel.ended);
  }
}

/**
 * The engine's live stream loses lines if the log is rotated during heavy output. Reading again from the last
 * line loses none, so that is done after each quarter of a log file.
 */
function computeMaxBurstSize(
  config: { Type: string; Config?: Record<string, string> | null | undefined } | null | undefined,
): number {
  const [, count, unit = ''] = /^(\d+)([kmg]?)/i.exec(config?.Config?.['max-size'] ?? '') ?? [];
  if (count === undefined)
    return config?.Type === 'json-file' ? Number.POSITIVE_INFINITY : defaultRotationSize / 4;
  return (Number(count) * 1024 ** ['', 'k', 'm', 'g'].indexOf(unit.toLowerCase())) / 4;
}
