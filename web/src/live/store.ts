// What every page stands on: the connection, and how often each topic has changed.
import type { OperationPartsFragment } from '../../generated/documents.ts';

export type LiveOperation = OperationPartsFragment;

/** What can change. */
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
  | 'problem';

export type Link =
  | { state: 'connecting'; since: number }
  | { state: 'live'; since: number }
  | { state: 'reconnecting'; since: number };

export type Live = {
  /** Counts up whenever the topic changed. */
  ticks: Readonly<Record<Topic, number>>;
  /** The ids of the last changes, the newest last. Null: anything may have changed. */
  changed: Readonly<Partial<Record<Topic, readonly (string | null)[]>>>;
  link: Link;
};

export const nothingYet = (): Live => ({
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
    problem: 0,
  },
  changed: {},
  link: { state: 'connecting', since: Date.now() },
});

export type Store = {
  get(): Live;
  /** Several changes of one moment are published as one. */
  change(next: (live: Live) => Live): void;
  listen(listener: () => void): () => void;
};

/** Milliseconds that changes are gathered for before pages are told. */
const gatherMs = 16;

export const createStore = (): Store => {
  let published = nothingYet();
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
    change: (next) => {
      current = next(current);
      if (timer === undefined) timer = setTimeout(publish, gatherMs);
    },
    listen: (listener) => {
      listeners.add(listener);
      return () => listeners.delete(listener);
    },
  };
};

/** So many ids are kept for each topic. */
const maxKnown = 200;

/** @param id of what changed; null: anything may have changed */
export const ticked = (live: Live, topic: Topic, id: string | null): Live => ({
  ...live,
  ticks: { ...live.ticks, [topic]: live.ticks[topic] + 1 },
  changed: { ...live.changed, [topic]: [...(live.changed[topic] ?? []), id].slice(-maxKnown) },
});

/** The ids of what changed between two moments. Null: not known. */
export const changedBetween = (before: Live, now: Live, topic: Topic): string[] | null => {
  const count = now.ticks[topic] - before.ticks[topic];
  const ids = now.changed[topic] ?? [];
  const last = ids.slice(ids.length - count);
  return count > ids.length || last.includes(null) ? null : [...new Set(last as string[])];
};
