// The types that writers and readers of events share.

export type Topic =
  | 'NODE'
  | 'HOST'
  | 'CLUSTER'
  | 'OPERATION'
  | 'AUDIT'
  | 'SERVICE'
  | 'NETWORK'
  | 'SECRET'
  | 'CONFIG'
  | 'FLEET'
  | 'GIT_SOURCE'
  | 'JOIN_TOKEN'
  | 'PROBLEM';
export type EventKind = 'ADDED' | 'UPDATED' | 'REMOVED';

/** One changed value. `old` is null if the value was added, and `new` is null if it was removed. */
export type Change = { path: string; old: unknown; new: unknown };

type EventDraft = {
  topic: Topic;
  kind: EventKind;
  clusterId: string | null;
  /** The stack of the subject. Without one, only a grant for the whole cluster shows the event. */
  stack?: string | null;
  subjectId: string;
  /** The subject's scalar fields before the change, or null if it did not exist. */
  before: unknown;
  /** The subject's scalar fields after the change. */
  after: unknown;
  changes: readonly Change[];
  operationId: string | null;
};

export type StoredEvent = Required<EventDraft> & { seq: number; at: Date };
export type Emit = (draft: EventDraft) => Promise<void>;

/** All events of a topic after some sequence number and up to `to`, where the next page starts. */
export type EventPage = { events: readonly StoredEvent[]; to: number };

/** Selects the events of a subscription. */
export type FollowOptions = {
  topic: Topic;
  /** The cursor to resume from, or null for new events only. */
  after: string | null | undefined;
  matches: (event: StoredEvent) => boolean;
  /**
   * Called with new events while `next` is waiting. If it returns false, `next` returns the event instead.
   */
  offer?: ((event: StoredEvent) => boolean) | undefined;
  /** Called while `next` is waiting, once every match up to this sequence number was delivered. */
  onCaughtUp?: ((seq: number) => void) | undefined;
};

export type EventSubscription = {
  /**
   * Waits for the next event, and returns null after `stop`. Do not call it again before it has settled.
   * @throws Failure CURSOR_TOO_OLD if the subscriber falls behind the retained events.
   */
  next(): Promise<StoredEvent | null>;
  stop(): void;
};
