// Hooks for live queries, which are refetched when the data they show changes.

import type { Client as Socket } from 'graphql-ws';
import {
  createContext,
  type ReactNode,
  useCallback,
  useContext,
  useEffect,
  useMemo,
  useRef,
  useSyncExternalStore,
} from 'react';
import type { TypedDocument } from '../../../client/document.ts';
import type { QueryCache, QueryState } from './query-cache.ts';
import { getChangedIdsBetween, type LiveState, type LiveStore, type Topic } from './store.ts';
import { type ApiError, type ApiResponse, type RequestFn, tryRequest } from './transport.ts';

type LiveContextValue = {
  store: LiveStore;
  cache: QueryCache;
  request: RequestFn;
  /** Returns null until the console has mounted. */
  socket: () => Socket | null;
};
const LiveContext = createContext<LiveContextValue | null>(null);

export const LiveProvider = ({ shared, children }: { shared: LiveContextValue; children: ReactNode }) => (
  <LiveContext.Provider value={shared}>{children}</LiveContext.Provider>
);

const useLiveContext = (): LiveContextValue => {
  const shared = useContext(LiveContext);
  if (!shared) throw new Error('outside of a LiveProvider');
  return shared;
};

/** Selects a value from the store. The component re-renders when the value's identity changes. */
export const useLiveState = <Selected,>(selector: (live: LiveState) => Selected): Selected => {
  const { store } = useLiveContext();
  return useSyncExternalStore(store.subscribe, () => selector(store.get()));
};

export const useRequest = (): RequestFn => useLiveContext().request;

export const useLiveStore = (): LiveStore => useLiveContext().store;

/** Returns a getter for the socket, for subscriptions that belong to one page. */
export const useSocket = (): (() => Socket | null) => useLiveContext().socket;

type LiveQueryOptions = {
  /** The topics whose changes trigger a refetch. */
  topics: readonly Topic[];
  /** Also polls at this interval while the page is visible, for data without events, such as usage. */
  pollSeconds?: number;
  /** Skips the query while true. */
  pause?: boolean;
  /** The ids of the objects shown. Changes to other objects do not trigger a refetch. */
  onlyIds?: readonly string[] | undefined;
};

export type LiveQueryResult<Data> = {
  data: Data | undefined;
  /** If there are both errors and data, the data may be stale or incomplete. */
  errors: readonly ApiError[];
  /** True until the first response arrives. */
  loading: boolean;
  reload: () => void;
};

/** The pause before a query that failed for a temporary reason is repeated. */
const retryMs = 5_000;

/** @param key the cache key. Queries with the same key share their result. */
const useCachedQuery = <Data,>(
  key: string,
  run: (cached: unknown) => Promise<ApiResponse<Data>>,
  { topics, pollSeconds, pause = false, onlyIds }: LiveQueryOptions,
): LiveQueryResult<Data> => {
  const { cache, store } = useLiveContext();
  const subscribe = useCallback((listener: () => void) => cache.subscribe(key, listener), [cache, key]);
  const { data, errors, isLoading } = useSyncExternalStore(subscribe, () =>
    cache.get(key),
  ) as QueryState<Data>;
  // Each key has its own holder, because a fetch that is still pending for the previous key must keep its variables.
  // biome-ignore lint/correctness/useExhaustiveDependencies: the key identifies the query
  const latest = useMemo(() => ({ run }), [key]);
  latest.run = run;
  const runLatest = useCallback((cached: unknown) => latest.run(cached), [latest]);
  /** Whether all changes between the two states concern objects outside `onlyIds`. */
  const areChangesUnrelated = (before: LiveState, now: LiveState): boolean =>
    onlyIds !== undefined &&
    topics.every((topic) => getChangedIdsBetween(before, now, topic)?.every((id) => !onlyIds.includes(id)));
  const sumTicks = ({ ticks }: LiveState): number => topics.reduce((sum, topic) => sum + ticks[topic], 0);
  const tick = useLiveState(sumTicks);
  const handledState = useRef(store.get());
  const isLive = useLiveState(({ connection }) => connection.state === 'live');
  // biome-ignore lint/correctness/useExhaustiveDependencies: the initial fetch covers all earlier changes
  useEffect(() => {
    if (pause) return;
    handledState.current = store.get();
    cache.fetch(key, runLatest);
  }, [cache, key, pause]);
  // biome-ignore lint/correctness/useExhaustiveDependencies: only a new tick triggers this, with the options that are current then
  useEffect(() => {
    if (pause || sumTicks(handledState.current) === tick) return;
    const before = handledState.current;
    handledState.current = store.get();
    if (areChangesUnrelated(before, handledState.current)) return;
    cache.scheduleFetch(key, runLatest);
  }, [cache, key, tick, pause]);
  useEffect(() => {
    if (pollSeconds === undefined || pause || !isLive) return;
    const timer = setInterval(() => {
      if (document.visibilityState === 'visible')
        cache.scheduleFetch(key, runLatest, { needsFullFetch: true });
    }, pollSeconds * 1_000);
    return () => clearInterval(timer);
  }, [cache, key, runLatest, pollSeconds, pause, isLive]);
  // No event reports that the cause of an error has ended.
  useEffect(() => {
    if (pause || !isLive || !errors.some(({ retryable }) => retryable)) return;
    const timer = setTimeout(() => cache.fetch(key, runLatest), retryMs);
    return () => clearTimeout(timer);
  }, [cache, key, runLatest, errors, pause, isLive]);
  const reload = (): void => cache.fetch(key, runLatest);
  return { data, errors, loading: isLoading && !pause, reload };
};

export const useLiveQuery = <Data, Variables extends object>(
  document: TypedDocument<Data, Variables>,
  variables: Variables,
  options: LiveQueryOptions,
): LiveQueryResult<Data> =>
  useCachedQuery(`${document} ${JSON.stringify(variables)}`, () => tryRequest(document, variables), options);

type Page<Item> = {
  pageInfo: { hasNextPage: boolean; endCursor: string | null };
  edges: readonly { node: Item }[];
};

/** If more items than this changed at once, the entire list is refetched. */
const maxPartialRefetchIds = 100;

/** The store's state at the time each list was fetched. */
const stateAtFetch = new WeakMap<object, LiveState>();

/**
 * Merges refetched items into the cached list. Entries of `ids` that are missing from `items` were deleted.
 */
const patchItems = <Item extends { id: string }>(
  cached: readonly Item[],
  ids: readonly string[],
  items: readonly Item[],
): readonly Item[] => {
  const fetched = new Map(items.map((item) => [item.id, item]));
  const requestedIds = new Set(ids);
  const retained = cached.flatMap((item) =>
    requestedIds.has(item.id) ? (fetched.get(item.id) ?? []) : item,
  );
  const cachedIds = new Set(cached.map(({ id }) => id));
  return [...retained, ...items.filter(({ id }) => !cachedIds.has(id))];
};

/**
 * Fetches all pages of a list. The document must accept `after`, and should request large pages.
 * @param getPage returns null if there is nothing that the user may see.
 * @param options `partialTopic` is a topic whose events identify the changed items. Only those are refetched,
 * so the document must also accept `ids`. With `minItems`, no further page is fetched once the list has that many.
 */
export const useLiveList = <Data, Variables extends object, Item extends { id: string }>(
  document: TypedDocument<Data, Variables & { after?: string | null; ids?: string[] | null }>,
  variables: Variables,
  getPage: (data: Data) => Page<Item> | null,
  {
    partialTopic,
    minItems = Number.POSITIVE_INFINITY,
    countItems = (items) => items.length,
    ...options
  }: LiveQueryOptions & {
    partialTopic?: Topic;
    minItems?: number;
    /** Counts towards `minItems`, for a list that shows several items in one row. */
    countItems?: (items: readonly Item[]) => number;
  },
): Omit<LiveQueryResult<readonly Item[]>, 'data'> & { items: readonly Item[] | undefined } => {
  const { store } = useLiveContext();
  const getChangedIds = (cached: readonly Item[] | undefined): string[] | null => {
    const before = cached && stateAtFetch.get(cached);
    if (!before || !partialTopic) return null;
    const now = store.get();
    if (options.topics.some((topic) => topic !== partialTopic && now.ticks[topic] !== before.ticks[topic]))
      return null;
    const ids = getChangedIdsBetween(before, now, partialTopic);
    return ids && ids.length <= maxPartialRefetchIds ? ids : null;
  };
  const run = async (cached: unknown): Promise<ApiResponse<readonly Item[]>> => {
    const cachedItems = cached as readonly Item[] | undefined;
    const ids = getChangedIds(cachedItems);
    const now = store.get();
    const items: Item[] = [];
    const buildResult = (): readonly Item[] => {
      const all = cachedItems && ids ? patchItems(cachedItems, ids, items) : items;
      stateAtFetch.set(all, now);
      return all;
    };
    let after: string | null = null;
    for (;;) {
      const response: ApiResponse<Data> = await tryRequest(document, {
        ...variables,
        after,
        ...(ids && { ids }),
      });
      const page: Page<Item> | null = response.data === undefined ? null : getPage(response.data);
      if (!page)
        return { data: response.errors.length > 0 ? undefined : buildResult(), errors: response.errors };
      for (const { node } of page.edges) items.push(node);
      if (!page.pageInfo.hasNextPage || countItems(items) >= minItems)
        return { data: buildResult(), errors: response.errors };
      after = page.pageInfo.endCursor;
    }
  };
  const { data: items, ...rest } = useCachedQuery(
    `list ${minItems} ${document} ${JSON.stringify(variables)}`,
    run,
    options,
  );
  return { items, ...rest };
};
