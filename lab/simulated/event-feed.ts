// The event stream of an engine: an in-memory ring buffer and its listeners.

/** An event, with the fields that GET /events returns. */
export type SwarmEvent = {
  readonly type: string;
  readonly action: string;
  readonly id: string;
  readonly attributes: Readonly<Record<string, string>>;
  readonly timeNano: bigint;
};

/** The events of one engine. */
export type EventFeed = {
  push(event: SwarmEvent): void;
  /** Returns the buffered events, oldest first. */
  recent(): readonly SwarmEvent[];
  /** @returns a function that unsubscribes. */
  subscribe(listener: (event: SwarmEvent) => void): () => void;
  /** Holds events back while the engine is frozen or disconnected. */
  hold(): void;
  /** While true, new events are dropped. */
  setDropping(shouldDrop: boolean): void;
  /** Delivers the events that were held back. */
  release(): void;
  /** Discards all events, as a restart of the daemon does. */
  clear(): void;
};

/** The size of moby's ring buffer, which events of all types share (daemon/events). */
export const eventBufferSize = 256;

export const createEventFeed = (): EventFeed => {
  let ring: SwarmEvent[] = [];
  let held: SwarmEvent[] | undefined;
  let isDropping = false;
  const listeners = new Set<(event: SwarmEvent) => void>();
  const deliver = (event: SwarmEvent): void => {
    ring.push(event);
    if (ring.length > eventBufferSize) ring.shift();
    for (const listener of listeners) listener(event);
  };
  return {
    push: (event) => {
      if (isDropping) return;
      if (held) held.push(event);
      else deliver(event);
    },
    recent: () => ring,
    subscribe: (listener) => {
      listeners.add(listener);
      return () => listeners.delete(listener);
    },
    hold: () => {
      held ??= [];
    },
    setDropping: (shouldDrop) => {
      isDropping = shouldDrop;
    },
    release: () => {
      const delayed = held ?? [];
      held = undefined;
      for (const event of delayed) deliver(event);
    },
    clear: () => {
      ring = [];
      held = undefined;
    },
  };
};
