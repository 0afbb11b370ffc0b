// What pages read: queries that are sent again when what they show has changed.

import type { Client as Socket } from 'graphql-ws';
import {
  createContext,
  type ReactNode,
  useCallback,
  useContext,
  useEffect,
  useRef,
  useSyncExternalStore,
} from 'react';
import type { TypedDocument } from '../../../client/document.ts';
import type { Read, Reads } from './reads.ts';
import { changedBetween, type Live, type Store, type Topic } from './store.ts';
import { type Answer, type ApiError, type Ask, request } from './transport.ts';

type Shared = {
  store: Store;
  reads: Reads;
  ask: Ask;
  /** Null until the console is drawn. */
  socket: () => Socket | null;
};
const Context = createContext<Shared | null>(null);

export const LiveProvider = ({ shared, children }: { shared: Shared; children: ReactNode }) => (
  <Context.Provider value={shared}>{children}</Context.Provider>
);

const useShared = (): Shared => {
  const shared = useContext(Context);
  if (!shared) throw new Error('outside of a LiveProvider');
  return shared;
};

/** A part of the store; the component is drawn again when that part is another object. */
export const useLive = <Part,>(part: (live: Live) => Part): Part => {
  const { store } = useShared();
  return useSyncExternalStore(store.listen, () => part(store.get()));
};

export const useAsk = (): Ask => useShared().ask;

/** For subscriptions of one page. */
export const useSocket = (): (() => Socket | null) => useShared().socket;

type Options = {
  /** Which changes make it be read again. */
  topics: readonly Topic[];
  /** Also read so often while the page is in sight, for what no event tells, such as usage. */
  everySeconds?: number;
  /** Do not read yet. */
  pause?: boolean;
  /** Ids of the only things that are shown. Changes of others do not make it be read again. */
  about?: readonly string[] | undefined;
};

export type LiveRead<Data> = {
  data: Data | undefined;
  /** If there is data too, it may be old or incomplete. */
  errors: readonly ApiError[];
  /** There is nothing to show yet. */
  loading: boolean;
  reload: () => void;
};

/** @param key the same for the same answer */
const useLiveRead = <Data,>(
  key: string,
  run: (known: unknown) => Promise<Answer<Data>>,
  { topics, everySeconds, pause = false, about }: Options,
): LiveRead<Data> => {
  const { reads, store } = useShared();
  const listen = useCallback((listener: () => void) => reads.listen(key, listener), [reads, key]);
  const { data, errors, isReading } = useSyncExternalStore(listen, () => reads.get(key)) as Read<Data>;
  const latest = useRef(run);
  latest.current = run;
  /** Whether all that changed between the two is of others. */
  const isOfOthers = (before: Live, now: Live): boolean =>
    about !== undefined &&
    topics.every((topic) => changedBetween(before, now, topic)?.every((id) => !about.includes(id)));
  const ticksOf = ({ ticks }: Live): number => topics.reduce((sum, topic) => sum + ticks[topic], 0);
  const tick = useLive(ticksOf);
  const seen = useRef(store.get());
  const isLive = useLive(({ link }) => link.state === 'live');
  // biome-ignore lint/correctness/useExhaustiveDependencies: the first read has what changed until then
  useEffect(() => {
    if (pause) return;
    seen.current = store.get();
    reads.read(key, (known) => latest.current(known));
  }, [reads, key, pause]);
  // biome-ignore lint/correctness/useExhaustiveDependencies: a tick decides with what is known then
  useEffect(() => {
    if (pause || ticksOf(seen.current) === tick) return;
    const before = seen.current;
    seen.current = store.get();
    if (isOfOthers(before, seen.current)) return;
    reads.readSoon(key, (known) => latest.current(known));
  }, [reads, key, tick, pause]);
  useEffect(() => {
    if (everySeconds === undefined || pause || !isLive) return;
    const timer = setInterval(() => {
      if (document.visibilityState === 'visible')
        reads.readSoon(key, (known) => latest.current(known), { isWhole: true });
    }, everySeconds * 1_000);
    return () => clearInterval(timer);
  }, [reads, key, everySeconds, pause, isLive]);
  const reload = (): void => reads.read(key, (known) => latest.current(known));
  return { data, errors, loading: isReading && !pause, reload };
};

export const useLiveQuery = <Data, Variables extends object>(
  document: TypedDocument<Data, Variables>,
  variables: Variables,
  options: Options,
): LiveRead<Data> =>
  useLiveRead(`${document} ${JSON.stringify(variables)}`, () => request(document, variables), options);

type Page<Item> = {
  pageInfo: { hasNextPage: boolean; endCursor: string | null };
  edges: readonly { node: Item }[];
};

/** More that changed at once are read with all others. */
const maxSingle = 100;

/** The state of things when a list was read. */
const readAt = new WeakMap<object, Live>();

/** Puts what was read again into its place. `ids` that are not in `items` are gone. */
const patch = <Item extends { id: string }>(
  known: readonly Item[],
  ids: readonly string[],
  items: readonly Item[],
): readonly Item[] => {
  const now = new Map(items.map((item) => [item.id, item]));
  const asked = new Set(ids);
  const kept = known.flatMap((item) => (asked.has(item.id) ? (now.get(item.id) ?? []) : item));
  const before = new Set(known.map(({ id }) => id));
  return [...kept, ...items.filter(({ id }) => !before.has(id))];
};

/**
 * A whole list, page after page. The document takes `after` and asks for 1,000 at a time.
 * @param pageOf null: there is nothing that you may see
 * @param options `single`: a topic whose events name what changed. Only that is read again, so the document takes `ids` too.
 */
export const useLiveList = <Data, Variables extends object, Item extends { id: string }>(
  document: TypedDocument<Data, Variables & { after?: string | null; ids?: string[] | null }>,
  variables: Variables,
  pageOf: (data: Data) => Page<Item> | null,
  { single, ...options }: Options & { single?: Topic },
): Omit<LiveRead<readonly Item[]>, 'data'> & { items: readonly Item[] | undefined } => {
  const { store } = useShared();
  const changedSince = (known: readonly Item[] | undefined): string[] | null => {
    const before = known && readAt.get(known);
    if (!before || !single) return null;
    const now = store.get();
    if (options.topics.some((topic) => topic !== single && now.ticks[topic] !== before.ticks[topic]))
      return null;
    const ids = changedBetween(before, now, single);
    return ids && ids.length <= maxSingle ? ids : null;
  };
  const run = async (known: unknown): Promise<Answer<readonly Item[]>> => {
    const old = known as readonly Item[] | undefined;
    const ids = changedSince(old);
    const now = store.get();
    const items: Item[] = [];
    const end = (): readonly Item[] => {
      const all = old && ids ? patch(old, ids, items) : items;
      readAt.set(all, now);
      return all;
    };
    let after: string | null = null;
    for (;;) {
      const answer: Answer<Data> = await request(document, { ...variables, after, ...(ids && { ids }) });
      const page: Page<Item> | null = answer.data === undefined ? null : pageOf(answer.data);
      if (!page) return { data: answer.errors.length > 0 ? undefined : end(), errors: answer.errors };
      for (const { node } of page.edges) items.push(node);
      if (!page.pageInfo.hasNextPage) return { data: end(), errors: answer.errors };
      after = page.pageInfo.endCursor;
    }
  };
  const { data: items, ...rest } = useLiveRead(`all ${document} ${JSON.stringify(variables)}`, run, options);
  return { items, ...rest };
};
