// Converts event rows to events whose JSON values are parsed on first access.
import type { Change, StoredEvent } from './event.ts';

/** An event's columns, with the values as JSON text. */
export type EventRow = Omit<StoredEvent, 'before' | 'after' | 'changes'> & {
  beforeJson: string | null;
  afterJson: string;
  changesJson: string;
};

/** A row as the database returns it, with its time as a string. */
export type TableRow = Omit<EventRow, 'at'> & { at: string };

type LazyEvent = EventRow & { parsed: { before?: unknown; after?: unknown; changes?: readonly Change[] } };

/** All events share these accessors, because defining them per event costs more than reading the event. */
const lazyEventPrototype = {
  get before(): unknown {
    const { parsed, beforeJson } = this as unknown as LazyEvent;
    if (parsed.before === undefined) parsed.before = beforeJson === null ? null : JSON.parse(beforeJson);
    return parsed.before;
  },
  get after(): unknown {
    const { parsed, afterJson } = this as unknown as LazyEvent;
    if (parsed.after === undefined) parsed.after = JSON.parse(afterJson);
    return parsed.after;
  },
  get changes(): readonly Change[] {
    const { parsed, changesJson } = this as unknown as LazyEvent;
    parsed.changes ??= JSON.parse(changesJson) as readonly Change[];
    return parsed.changes;
  },
};

/**
 * The event is shared by all readers, so its values must not be modified. Do not spread it either, which
 * would drop them.
 * @param at the row's time as a Date, because the row may hold it as a string.
 */
export const toStoredEvent = (row: Omit<EventRow, 'at'>, at: Date): StoredEvent => {
  const event = {
    __proto__: lazyEventPrototype,
    seq: row.seq,
    at,
    topic: row.topic,
    kind: row.kind,
    clusterId: row.clusterId,
    stack: row.stack,
    subjectId: row.subjectId,
    operationId: row.operationId,
    beforeJson: row.beforeJson,
    afterJson: row.afterJson,
    changesJson: row.changesJson,
    parsed: {},
  };
  return event as unknown as StoredEvent;
};
