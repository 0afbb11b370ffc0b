// The store shared by all pages: the connection state and a change counter for each topic.
import type { OperationPartsFragment } from '../../generated/documents.ts';

export type LiveOperation = OperationPartsFragment;

/** A category of change events. */
export type Topic =
  | 'node'
  | 'host'
  | 'cluster'
  | 'operation'
  | 'service'
  | 'network'
  | 'secret'
  | 'config'
  | 'drift'
  | 'audit'
  | 'gitSource'
  | 'problem';

type ConnectionState =
  | { state: 'connecting'; since: number }
  | { state: 'live'; since: number }
  | { state: 'reconnecting'; since: number };

export type LiveState = {
  /** Incremented whenever the topic changes. */
  ticks: Readonly<Record<Topic, number>>;
  /** The ids of the most recently changed objects, newest last. Null means that anything may have changed. */
  changedIds: Readonly<Partial<Record<Topic, readonly (string | null)[]>>>;
  connection: ConnectionState;
};

const createInitialState = (): LiveState => ({
  ticks: {
    node: 0,
    host: 0,
    cluster: 0,
    operation: 0,
    service: 0,
    network: 0,
    secret: 0,
    config: 0,
    drift: 0,
    audit: 0,
    gitSource: 0,
    problem: 0,
  },
  changedIds: {},
  connection: { state: 'connecting', since: Date.now() },
});

export type LiveStore = {
  get(): LiveState;
  /** Updates in quick succession are published together. */
  update(updater: (live: LiveState) => LiveState): void;
  subscribe(listener: () => void): () => void;
};

/** How long updates are batched before listeners are notified. */
const batchMs = 16;

export const createLiveStore = (): LiveStore => {
  let published = createInitialState();
  let current = published;
  let timer: ReturnType<typeof setTimeout> | undefined;
  const listeners = new Set<() => void>();
  const publish = (): void => {
    timer = undefined;
    published = current;
    for (const listener of listeners) listener();
  };
  return {
    get: () => published,
    update: (updater) => {
      current = updater(current);
      if (timer === undefined) timer = setTimeout(publish, batchMs);
    },
    subscribe: (listener) => {
      listeners.add(listener);
      return () => listeners.delete(listener);
    },
  };
};

/** The number of ids retained per topic. */
const maxChangedIds = 200;

/** @param id the id of the changed object, or null if anything may have changed. */
export const recordChange = (live: LiveState, topic: Topic, id: string | null): LiveState => ({
  ...live,
  ticks: { ...live.ticks, [topic]: live.ticks[topic] + 1 },
  changedIds: { ...live.changedIds, [topic]: [...(live.changedIds[topic] ?? []), id].slice(-maxChangedIds) },
});

/** Makes every page refetch its data. */
export const invalidateAllTopics = (live: LiveState): LiveState =>
  (Object.keys(live.ticks) as Topic[]).reduce((state, topic) => recordChange(state, topic, null), live);

/** Returns the ids of the objects that changed between two states, or null if they are unknown. */
export const getChangedIdsBetween = (before: LiveState, now: LiveState, topic: Topic): string[] | null => {
  const count = now.ticks[topic] - before.ticks[topic];
  const ids = now.changedIds[topic] ?? [];
  const recentIds = ids.slice(ids.length - count);
  return count > ids.length || recentIds.includes(null) ? null : [...new Set(recentIds as string[])];
};
