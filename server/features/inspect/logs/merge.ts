// Merges the lines of many tasks by time. Past lines are ordered exactly; live lines are ordered within a
// short buffering delay.
import type { LogLine } from '../../../../protocol/streams.ts';
import type { Clock } from '../../../../shared/clock.ts';
import { createWakeSignal } from '../../../platform/wake-signal.ts';

/** A chunk of one task's log. */
export type LogChunk = {
  lines: readonly LogLine[];
  /** True once no older lines will follow, so that other tasks need not wait for this one. */
  isLive: boolean;
};
export type MergedLine<Origin> = { at: string; stream: 1 | 2; text: string; origin: Origin };

export type LogMerger<Origin> = {
  add(origin: Origin, chunks: AsyncIterator<LogChunk>): void;
  /** Makes `entries` yield immediately, even an empty batch. */
  wake(): void;
  /**
   * Yields batches until all sources have ended and `isOpen` returns false.
   * @throws any error of a source.
   */
  entries(): AsyncGenerator<MergedLine<Origin>[]>;
};

type Source<Origin> = {
  origin: Origin;
  chunks: AsyncIterator<LogChunk>;
  lines: LogLine[];
  /** The latest time in `lines`. */
  latest: string;
  state: 'past' | 'live' | 'over';
  /** When the next chunk was requested, or null if no request is pending. */
  requestedAt: number | null;
};

/** How long to wait for a task's past lines before the other tasks continue without it. */
const backlogTimeoutMs = 10_000;
/** Live lines of several tasks are buffered this long for ordering, unless many are already waiting. */
const settleMs = 100;
const settleLineThreshold = 200;
const maxBatchSize = 1_000;

/**
 * @param onTimeout is called for a task that is no longer waited for. Its lines still arrive, out of order.
 */
export const createLogMerger = <Origin>({
  clock,
  signal,
  isOpen,
  onTimeout,
}: {
  clock: Clock;
  signal: AbortSignal;
  isOpen: () => boolean;
  onTimeout: (origin: Origin) => void;
}): LogMerger<Origin> => {
  const sources = new Set<Source<Origin>>();
  const wakeSignal = createWakeSignal(clock);
  const timeoutMs = clock.workTimeoutMs(backlogTimeoutMs);
  let failure: { error: unknown } | null = null;
  let isWoken = false;

  const requestNextChunk = (source: Source<Origin>): void => {
    source.requestedAt = clock.monotonicMs();
    source.chunks.next().then(
      ({ done, value }) => {
        source.requestedAt = null;
        if (done) source.state = 'over';
        else {
          if (value.isLive) source.state = 'live';
          for (const line of value.lines) {
            source.lines.push(line);
            if (line[0] > source.latest) source.latest = line[0];
          }
        }
        wakeSignal.wake();
      },
      (error: unknown) => {
        failure = { error };
        wakeSignal.wake();
      },
    );
  };

  /** Removes and returns the buffered lines up to `until`, or all of them if it is null. */
  const take = (until: string | null): MergedLine<Origin>[] => {
    const taken: MergedLine<Origin>[] = [];
    for (const source of sources) {
      const { origin, lines } = source;
      const takesAll = until === null || source.latest <= until;
      const end = takesAll ? lines.length : lines.findIndex(([at]) => at > until);
      for (const [at, stream, text] of takesAll ? lines : lines.slice(0, end))
        taken.push({ at, stream, text, origin });
      source.lines = takesAll ? [] : lines.slice(end);
    }
    return taken.sort((a, b) => (a.at < b.at ? -1 : a.at > b.at ? 1 : 0));
  };

  return {
    add: (origin, chunks) => {
      sources.add({ origin, chunks, lines: [], latest: '', state: 'past', requestedAt: null });
      wakeSignal.wake();
    },
    wake: () => {
      isWoken = true;
      wakeSignal.wake();
    },
    async *entries() {
      while (!signal.aborted) {
        if (failure !== null) throw failure.error;
        if (isWoken) {
          isWoken = false;
          yield [];
        }
        for (const source of sources) {
          if (source.lines.length > 0) continue;
          if (source.state === 'over') sources.delete(source);
          else if (source.requestedAt === null) requestNextChunk(source);
        }
        const readingBacklog = [...sources].filter(({ state }) => state === 'past');
        const silent = readingBacklog.filter(({ lines }) => lines.length === 0);
        if (silent.length > 0) {
          const since = Math.min(...silent.map(({ requestedAt }) => requestedAt ?? clock.monotonicMs()));
          await wakeSignal.wait(Math.max(1, since + timeoutMs - clock.monotonicMs()), signal);
          for (const source of silent) {
            if (source.requestedAt === null || clock.monotonicMs() - source.requestedAt < timeoutMs) continue;
            source.state = 'live';
            onTimeout(source.origin);
          }
          continue;
        }
        const bufferedLines = [...sources].reduce((sum, { lines }) => sum + lines.length, 0);
        if (bufferedLines === 0) {
          if (sources.size === 0 && !isOpen()) return;
          await wakeSignal.wait(60_000, signal);
          continue;
        }
        if (readingBacklog.length === 0 && sources.size > 1 && bufferedLines < settleLineThreshold)
          await clock.delay(settleMs, signal);
        const horizon = readingBacklog.map(({ latest }) => latest).sort()[0] ?? null;
        const taken = take(horizon);
        for (let at = 0; at < taken.length; at += maxBatchSize) yield taken.slice(at, at + maxBatchSize);
      }
    },
  };
};
