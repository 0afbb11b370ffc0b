// Reads the event sequence by cursor: recent events from memory, older ones page by page from the table.

import type { Database } from '../database/database.ts';
import { Failure, invalidInput } from '../failure.ts';
import type { EventPage, EventSubscription, FollowOptions, StoredEvent, Topic } from './event.ts';
import { readBlockPage } from './event-blocks.ts';
import { createFollowers } from './followers.ts';
import { createRecentEvents } from './recent-events.ts';
import { type EventRow, type TableRow, toStoredEvent } from './stored-event.ts';

export type EventReader = Awaited<ReturnType<typeof createEventReader>>;

export const pageSize = 200;

const selectPageSql =
  'SELECT * FROM "Event" WHERE "topic" = ? AND "seq" > ? AND "seq" <= ? ORDER BY "seq" LIMIT ?';

/** A page that is not full covers everything up to `until`. */
const getPageEnd = (events: readonly StoredEvent[], until: number): number =>
  events.length < pageSize ? until : (events.at(-1)?.seq ?? until);

/** @param generation the database generation. Cursors of other generations are rejected. */
export const createEventReader = async ({ db, generation }: { db: Database; generation: string }) => {
  const listeners: ((rows: readonly EventRow[]) => void)[] = [];
  const bounds = await db.read.event.aggregate({ _max: { seq: true }, _min: { seq: true } });
  let headSeq = bounds._max.seq ?? 0;
  const blocks = await db.read.eventBlock.aggregate({ _min: { firstSeq: true } });
  // A block is always older than the newest event, which stays in the table.
  let floorSeq = Math.min(bounds._min.seq ?? 1, blocks._min.firstSeq ?? Number.POSITIVE_INFINITY) - 1;
  const recent = createRecentEvents(headSeq);

  const parseCursor = (cursor: string): number => {
    const [cursorGeneration, seq] = Buffer.from(cursor, 'base64url').toString().split(':');
    if (seq === undefined || !/^\d{1,15}$/.test(seq))
      throw invalidInput('after', 'this is not an event cursor', 'use eventCursor from a query');
    if (cursorGeneration !== generation || Number(seq) > headSeq)
      throw new Failure(
        'CURSOR_TOO_OLD',
        'the cursor is from before a restore of the server',
        'read the current state, then subscribe again',
      );
    return Number(seq);
  };

  const assertRetained = (seq: number): void => {
    if (seq < floorSeq)
      throw new Failure(
        'CURSOR_TOO_OLD',
        'the events after this cursor were deleted',
        'read the current state, then subscribe again',
      );
  };

  const readTablePage = async (topic: Topic, seq: number, until: number): Promise<EventPage> => {
    const rows = await db.sql.all<TableRow>(selectPageSql, [topic, seq, until, pageSize]);
    const events = rows.map((row) => toStoredEvent(row, new Date(row.at)));
    // The first of these events may have moved into a block just before the read.
    return (await readBlockPage(db.sql, topic, seq, until)) ?? { events, to: getPageEnd(events, until) };
  };

  /** The page that was read last. It serves readers that continue within it or follow closely behind. */
  let lastPage: (EventPage & { topic: Topic; from: number }) | null = null;
  const readStoredPage = async (topic: Topic, seq: number, until: number): Promise<EventPage> => {
    if (lastPage?.topic === topic && lastPage.from <= seq && seq < lastPage.to) {
      const events = lastPage.events.filter((event) => event.seq > seq && event.seq <= until);
      return { events, to: Math.min(lastPage.to, until) };
    }
    const page = (await readBlockPage(db.sql, topic, seq, until)) ?? (await readTablePage(topic, seq, until));
    lastPage = { ...page, topic, from: seq };
    return page;
  };

  /** Reads a page from memory. Returns null if some of its events are only in the table. */
  const newestPage = (topic: Topic, seq: number, until: number): EventPage | null => {
    assertRetained(seq);
    const newest = recent.between(seq, until);
    if (!newest) return null;
    const events = newest.filter((event) => event.topic === topic).slice(0, pageSize);
    return { events, to: getPageEnd(events, until) };
  };
  const page = async (topic: Topic, seq: number, until: number): Promise<EventPage> => {
    const newest = newestPage(topic, seq, until);
    if (newest) return newest;
    const found = await readStoredPage(topic, seq, until);
    // Events may have been pruned during the read.
    assertRetained(seq);
    return found;
  };

  const followers = createFollowers({ newestPage, page, head: () => headSeq });

  return {
    /** The sequence number of the newest committed event. */
    head: (): number => headSeq,
    /** The sequence number of the newest pruned event. */
    floor: (): number => floorSeq,
    toCursor: (seq: number): string => Buffer.from(`${generation}:${seq}`).toString('base64url'),
    /** @throws Failure CURSOR_TOO_OLD or BAD_USER_INPUT if the cursor does not belong to this sequence. */
    parseCursor,
    /** @throws Failure CURSOR_TOO_OLD or BAD_USER_INPUT if reading cannot resume from this cursor. */
    assertValidCursor: (cursor: string | null | undefined): void => {
      if (cursor != null) assertRetained(parseCursor(cursor));
    },
    /**
     * Returns the events after `seq` and up to `until` without gaps, at most {@link pageSize} of them.
     * @throws Failure CURSOR_TOO_OLD
     */
    page,
    /** @throws Failure BAD_USER_INPUT, CURSOR_TOO_OLD */
    follow: (options: FollowOptions): EventSubscription =>
      followers.follow(options, options.after == null ? headSeq : parseCursor(options.after)),
    /**
     * The listener is called synchronously after each commit that has events, before the next write. It must
     * be fast and must not throw.
     */
    onCommitted: (listener: (rows: readonly EventRow[]) => void): void => void listeners.push(listener),
    /** Called by the writer with newly committed events. */
    publish: (rows: readonly EventRow[]): void => {
      headSeq = rows.at(-1)?.seq ?? headSeq;
      recent.push(rows);
      followers.notify();
      for (const listener of listeners) listener(rows);
    },
    /** Called by the writer before it deletes the events up to `floor`. */
    setFloor: (floor: number): void => {
      floorSeq = floor;
    },
  };
};
