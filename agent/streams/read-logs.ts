// Serves the log of one task: what was written, then what is written, each line once and in order.
import {
  type AgentChannel,
  advanceLogPosition,
  type LogLine,
  type StreamArgs,
} from '../../protocol/streams.ts';
import type { Clock } from '../../shared/clock.ts';
import { CommandFailure } from '../commands/failure.ts';
import type { Engine } from '../engine/engine.ts';
import { createLogSource, msOf } from './log-source.ts';
import { findLast, findTime, type Start } from './log-start.ts';

/** The server hears so often that a search goes on, though it finds nothing. */
const signOfLifeMs = 1_000;
/** The engine ended its stream, and the container may still be on its way to the end. */
const againMs = 200;
/** A task that takes the place of one that failed has its container long before it starts: its restart delay. */
const notStartedMs = 500;
const rotatedSize = 20 * 1024 * 1024;

/** @throws CommandFailure NOT_FOUND: the task has no container here, or no longer */
export async function readLogs(
  engine: Engine,
  asked: StreamArgs<'ReadLogs'>,
  channel: AgentChannel<'ReadLogs'>,
  clock: Clock,
): Promise<void> {
  const [container] = await engine.containersOfTask(asked.task);
  if (container === undefined)
    throw new CommandFailure('FAILED', 'NOT_FOUND', `task ${asked.task} has no container on this host`);
  const { since = null, until = null, tail = null } = asked;
  const { Config, HostConfig } = await engine.containerLogConfig(container.Id);
  const driver = HostConfig?.LogConfig?.Type;
  if (driver === 'none')
    throw new CommandFailure(
      'FAILED',
      'ENGINE_ERROR',
      `task ${asked.task} keeps no log that can be read: its log driver is none`,
    );
  const source = createLogSource({
    engine,
    container: container.Id,
    isTerminal: Config?.Tty === true,
    hasDetails: asked.details,
    signal: channel.ended,
  });
  const contains = asked.contains?.toLowerCase();
  const fits = ([at, , text]: LogLine): boolean =>
    (since === null || at >= since) &&
    (until === null || at < until) &&
    (contains === undefined || text.toLowerCase().includes(contains));
  const start = async (): Promise<Start> => {
    if (asked.after) return { position: asked.after, pieces: 0 };
    if (tail !== null) return findLast(source, tail, since, fits);
    return since === null ? { position: null, pieces: 0 } : findTime(source, since);
  };

  let { position, pieces } = await start();
  let isLive = false;
  /** The last line, and whether reading came to it. */
  let newest: string | null = null;
  let isReached = false;
  let sentAt = clock.monotonicMs();
  const send = async (lines: readonly LogLine[], hasGap = false): Promise<boolean> => {
    sentAt = clock.monotonicMs();
    return channel.write({ lines, position, isLive, hasGap });
  };
  /** Reads on until there is no more, or more than `most` came. @returns how much came; null: nothing more is wanted */
  const take = async (follow: boolean, most: number): Promise<number | null> => {
    let size = 0;
    isReached = newest === null || (position !== null && position.at >= newest);
    for await (const { lines, hasGap } of source.readOn(position, { tail: pieces, follow })) {
      position = advanceLogPosition(position, lines);
      isReached ||= lines.some(([at]) => at === newest);
      for (const [, , text] of lines) size += text.length;
      const fitting = lines.filter(fits);
      const isDue = fitting.length > 0 || hasGap || clock.monotonicMs() - sentAt > signOfLifeMs;
      if (isDue && !(await send(fitting, hasGap))) return null;
      const last = lines.at(-1);
      if (until !== null && last !== undefined && msOf(last[0]) > msOf(until) + signOfLifeMs) return null;
      if (size > most) break;
    }
    pieces = 0;
    return size;
  };

  const burst = burstOf(HostConfig?.LogConfig);
  for (;;) {
    const { State } = await engine.containerLogConfig(container.Id);
    if (asked.follow && State.Status === 'created') {
      isLive = true;
      if (!(await send([]))) return;
      await clock.delay(notStartedMs, channel.ended);
      continue;
    }
    for (let tries = 0; ; tries += 1) {
      newest = await source.newest();
      const size = await take(false, Number.POSITIVE_INFINITY);
      if (size === null) return;
      if (!isReached && tries < 3) await source.passDamage();
      else if (size <= burst) break;
    }
    if (!asked.follow || !State.Running) return;
    isLive = true;
    if (!(await send([]))) return;
    const size = await take(true, burst);
    if (size === null) return;
    if (size === 0) await clock.delay(againMs, channel.ended);
  }
}

/**
 * The engine’s own stream of new lines loses some when a log is rotated while much is written. Reading again from the last
 * line loses none, so that is done after each such part of a file.
 */
function burstOf(
  config: { Type: string; Config?: Record<string, string> | null | undefined } | null | undefined,
): number {
  const [, count, unit = ''] = /^(\d+)([kmg]?)/i.exec(config?.Config?.['max-size'] ?? '') ?? [];
  if (count === undefined) return config?.Type === 'json-file' ? Number.POSITIVE_INFINITY : rotatedSize / 4;
  return (Number(count) * 1024 ** ['', 'k', 'm', 'g'].indexOf(unit.toLowerCase())) / 4;
}
