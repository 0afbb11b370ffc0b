// Caches query results. A reopened page renders immediately, and components with the same query share one
// request.
import type { ApiError } from './transport.ts';

export type QueryState<Data> = { data: Data | undefined; errors: readonly ApiError[]; isLoading: boolean };
type QueryResponse = { data: unknown; errors: readonly ApiError[] };

/** @param cached the previous result, passed only if all changes since then were reported by events. */
type QueryFetcher = (cached: unknown) => Promise<QueryResponse>;

type CacheEntry = {
  state: QueryState<unknown>;
  listeners: Set<() => void>;
  /** Whether something has changed since the last fetch started. */
  isStale: boolean;
  /** Whether the next fetch must ignore the cached data. */
  needsFullFetch: boolean;
  /** The duration of the last fetch. */
  durationMs: number;
  timer: ReturnType<typeof setTimeout> | undefined;
};

export type QueryCache = {
  get(key: string): QueryState<unknown>;
  subscribe(key: string, listener: () => void): () => void;
  /** Fetches now, or again after the fetch in progress. */
  fetch(key: string, run: QueryFetcher): void;
  /** Fetches after a delay, so that a burst of changes causes one fetch and slow queries run less often. */
  scheduleFetch(key: string, run: QueryFetcher, options?: { needsFullFetch?: boolean }): void;
};

const initialState: QueryState<unknown> = { data: undefined, errors: [], isLoading: true };

/** The minimum delay for batching changes into one fetch. */
const debounceMs = 150;

/** Above this size, entries that no component uses are evicted. */
const maxEntries = 60;

export const createQueryCache = (): QueryCache => {
  const entries = new Map<string, CacheEntry>();
  const evictUnused = (): void => {
    for (const [key, { listeners }] of entries) {
      if (entries.size <= maxEntries) return;
      if (listeners.size === 0) entries.delete(key);
    }
  };
  const getOrCreateEntry = (key: string): CacheEntry => {
    const cached = entries.get(key);
    if (cached) return cached;
    const entry: CacheEntry = {
      state: initialState,
      listeners: new Set(),
      isStale: false,
      needsFullFetch: true,
      durationMs: 0,
      timer: undefined,
    };
    entries.set(key, entry);
    evictUnused();
    return entry;
  };
  const publish = (entry: CacheEntry, state: QueryState<unknown>): void => {
    entry.state = state;
    for (const listener of entry.listeners) listener();
  };
  const running = new Set<CacheEntry>();
  const start = (entry: CacheEntry, run: QueryFetcher): void => {
    entry.isStale = true;
    if (running.has(entry)) return;
    running.add(entry);
    void (async () => {
      try {
        while (entry.isStale) {
          const cached = entry.needsFullFetch ? undefined : entry.state.data;
          entry.isStale = false;
          entry.needsFullFetch = false;
          const startedAt = performance.now();
          const { data, errors } = await run(cached);
          entry.durationMs = performance.now() - startedAt;
          // After a failure the previous data stays visible, and the error indicates that it is stale.
          publish(entry, { data: data ?? entry.state.data, errors, isLoading: false });
        }
      } finally {
        running.delete(entry);
      }
    })();
  };
  return {
    get: (key) => entries.get(key)?.state ?? initialState,
    subscribe: (key, listener) => {
      const { listeners } = getOrCreateEntry(key);
      listeners.add(listener);
      return () => listeners.delete(listener);
    },
    fetch: (key, run) => {
      const entry = getOrCreateEntry(key);
      entry.needsFullFetch = true;
      start(entry, run);
    },
    scheduleFetch: (key, run, { needsFullFetch = false } = {}) => {
      const entry = getOrCreateEntry(key);
      entry.needsFullFetch ||= needsFullFetch;
      entry.timer ??= setTimeout(
        () => {
          entry.timer = undefined;
          start(entry, run);
        },
        Math.max(debounceMs, 2 * entry.durationMs),
      );
    },
  };
};
