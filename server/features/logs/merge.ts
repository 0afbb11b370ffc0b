// Lines of many tasks in one order, that of their times: old ones exactly, new ones as far as waiting a moment goes.
import type { LogLine } from '../../../protocol/streams.ts';
import type { Clock } from '../../../shared/clock.ts';
import { createWakeSignal } from '../../platform/wake-signal.ts';

/** What comes of one task. */
export type Piece = {
  lines: readonly LogLine[];
  /** Nothing older than what came comes after it: the others need not wait for this one. */
  isLive: boolean;
};
export type Entry<Of> = { at: string; stream: 1 | 2; text: string; of: Of };

export type Merge<Of> = {
  add(of: Of, pieces: AsyncIterator<Piece>): void;
  /** Lets `entries` give what it has now, or nothing. */
  wake(): void;
  /** Until all have ended and `isOpen` says that no other comes. @throws what a source throws */
  entries(): AsyncGenerator<Entry<Of>[]>;
};

type Source<Of> = {
  of: Of;
  pieces: AsyncIterator<Piece>;
  lines: LogLine[];
  /** The latest time in `lines`. */
  latest: string;
  state: 'past' | 'live' | 'over';
  /** When it was asked for more; null: it is not. */
  askedAt: number | null;
};

/** Of a task that has not told all of its old lines: then the others are shown without it. */
const patienceMs = 10_000;
/** New lines of several tasks wait so long for one another, unless there are many. */
const settleMs = 100;
const many = 200;
const maxAtOnce = 1_000;

/** @param late told of a task that is waited for no longer; its lines still come, out of order. */
export const createMerge = <Of>({
  clock,
  signal,
  isOpen,
  late,
}: {
  clock: Clock;
  signal: AbortSignal;
  isOpen: () => boolean;
  late: (of: Of) => void;
}): Merge<Of> => {
  const sources = new Set<Source<Of>>();
  const wakeSignal = createWakeSignal(clock);
  const longestMs = clock.workTimeoutMs(patienceMs);
  let failure: { error: unknown } | null = null;
  let isWoken = false;

  const ask = (source: Source<Of>): void => {
    source.askedAt = clock.monotonicMs();
    source.pieces.next().then(
      ({ done, value }) => {
        source.askedAt = null;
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

  /** Takes what is not later; null: all. */
  const take = (until: string | null): Entry<Of>[] => {
    const taken: Entry<Of>[] = [];
    for (const source of sources) {
      const { of, lines } = source;
      const isWhole = until === null || source.latest <= until;
      const end = isWhole ? lines.length : lines.findIndex(([at]) => at > until);
      for (const [at, stream, text] of isWhole ? lines : lines.slice(0, end))
        taken.push({ at, stream, text, of });
      source.lines = isWhole ? [] : lines.slice(end);
    }
    return taken.sort((a, b) => (a.at < b.at ? -1 : a.at > b.at ? 1 : 0));
  };

  return {
    add: (of, pieces) => {
      sources.add({ of, pieces, lines: [], latest: '', state: 'past', askedAt: null });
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
          else if (source.askedAt === null) ask(source);
        }
        const past = [...sources].filter(({ state }) => state === 'past');
        const silent = past.filter(({ lines }) => lines.length === 0);
        if (silent.length > 0) {
          const since = Math.min(...silent.map(({ askedAt }) => askedAt ?? clock.monotonicMs()));
          await wakeSignal.wait(Math.max(1, since + longestMs - clock.monotonicMs()), signal);
          for (const source of silent) {
            if (source.askedAt === null || clock.monotonicMs() - source.askedAt < longestMs) continue;
            source.state = 'live';
            late(source.of);
          }
          continue;
        }
        const waiting = [...sources].reduce((sum, { lines }) => sum + lines.length, 0);
        if (waiting === 0) {
          if (sources.size === 0 && !isOpen()) return;
          await wakeSignal.wait(60_000, signal);
          continue;
        }
        if (past.length === 0 && sources.size > 1 && waiting < many) await clock.delay(settleMs, signal);
        const horizon = past.map(({ latest }) => latest).sort()[0] ?? null;
        const taken = take(horizon);
        for (let at = 0; at < taken.length; at += maxAtOnce) yield taken.slice(at, at + maxAtOnce);
      }
    },
  };
};
