// Caches the newest committed events in memory, so that live subscribers do not query the database.
import type { StoredEvent } from './event.ts';
import { type EventRow, toStoredEvent } from './stored-event.ts';

/**
 * The maximum number of cached events, and their total size in characters of JSON. The oldest are evicted
 * first.
 */
export const recentLimits = { events: 2_048, characters: 4_000_000 } as const;

const countCharacters = ({ beforeJson, afterJson, changesJson }: EventRow): number =>
  (beforeJson?.length ?? 0) + afterJson.length + changesJson.length;

/** @param since the sequence number of the newest event before the first push. */
export const createRecentEvents = (since: number) => {
  const entries: { event: StoredEvent; characters: number }[] = [];
  /** Every event after this sequence number is in the cache. */
  let floorSeq = since;
  let characters = 0;
  return {
    /** Must be called with every committed event, in sequence order. */
    push: (rows: readonly EventRow[]): void => {
      for (const row of rows) {
        const size = countCharacters(row);
        entries.push({ event: toStoredEvent(row, row.at), characters: size });
        characters += size;
      }
      while (entries.length > recentLimits.events || characters > recentLimits.characters) {
        const oldest = entries.shift();
        if (!oldest) return;
        floorSeq = oldest.event.seq;
        characters -= oldest.characters;
      }
    },
    /** Returns the events after `seq` and up to `until`, in order, or null if some were already evicted. */
    between: (seq: number, until: number): readonly StoredEvent[] | null => {
      if (seq < floorSeq) return null;
      let first = entries.length;
      while ((entries[first - 1]?.event.seq ?? 0) > seq) first -= 1;
      const found: StoredEvent[] = [];
      for (let index = first; index < entries.length; index += 1) {
        const event = entries[index]?.event;
        if (!event || event.seq > until) break;
        found.push(event);
      }
      return found;
    },
  };
};
