// What was read from the server, by query: shown at once when a page is opened again, and read once for all who show it.
import type { ApiError } from './transport.ts';

export type Read<Data> = { data: Data | undefined; errors: readonly ApiError[]; isReading: boolean };
type Answer = { data: unknown; errors: readonly ApiError[] };

/** @param known what was read before, if only what the events told of has changed since then */
export type Run = (known: unknown) => Promise<Answer>;

type Entry = {
  seen: Read<unknown>;
  listeners: Set<() => void>;
  /** Something changed since the last read began. */
  isOld: boolean;
  /** What is known does not help to read it again. */
  isWhole: boolean;
  /** Milliseconds that the last read took. */
  tookMs: number;
  timer: ReturnType<typeof setTimeout> | undefined;
};

export type Reads = {
  get(key: string): Read<unknown>;
  listen(key: string, listener: () => void): () => void;
  /** Reads now, or again after the read that is under way. */
  read(key: string, run: Run): void;
  /** Reads soon: a burst of changes is one read, and a slow query is read less often. */
  readSoon(key: string, run: Run, options?: { isWhole?: boolean }): void;
};

const nothing: Read<unknown> = { data: undefined, errors: [], isReading: true };

/** Milliseconds that changes are gathered for. */
const gatherMs = 150;

/** Of queries that no page shows any more. */
const maxKept = 60;

export const createReads = (): Reads => {
  const entries = new Map<string, Entry>();
  const forget = (): void => {
    for (const [key, { listeners }] of entries) {
      if (entries.size <= maxKept) return;
      if (listeners.size === 0) entries.delete(key);
    }
  };
  const entryOf = (key: string): Entry => {
    const known = entries.get(key);
    if (known) return known;
    const entry: Entry = {
      seen: nothing,
      listeners: new Set(),
      isOld: false,
      isWhole: true,
      tookMs: 0,
      timer: undefined,
    };
    entries.set(key, entry);
    forget();
    return entry;
  };
  const publish = (entry: Entry, seen: Read<unknown>): void => {
    entry.seen = seen;
    for (const listener of entry.listeners) listener();
  };
  const running = new Set<Entry>();
  const start = (entry: Entry, run: Run): void => {
    entry.isOld = true;
    if (running.has(entry)) return;
    running.add(entry);
    void (async () => {
      try {
        while (entry.isOld) {
          const known = entry.isWhole ? undefined : entry.seen.data;
          entry.isOld = false;
          entry.isWhole = false;
          const began = performance.now();
          const { data, errors } = await run(known);
          entry.tookMs = performance.now() - began;
          // What was seen before is better than nothing; the error says that it is old.
          publish(entry, { data: data ?? entry.seen.data, errors, isReading: false });
        }
      } finally {
        running.delete(entry);
      }
    })();
  };
  return {
    get: (key) => entries.get(key)?.seen ?? nothing,
    listen: (key, listener) => {
      const { listeners } = entryOf(key);
      listeners.add(listener);
      return () => listeners.delete(listener);
    },
    read: (key, run) => {
      const entry = entryOf(key);
      entry.isWhole = true;
      start(entry, run);
    },
    readSoon: (key, run, { isWhole = false } = {}) => {
      const entry = entryOf(key);
      entry.isWhole ||= isWhole;
      entry.timer ??= setTimeout(
        () => {
          entry.timer = undefined;
          start(entry, run);
        },
        Math.max(gatherMs, 2 * entry.tookMs),
      );
    },
  };
};
