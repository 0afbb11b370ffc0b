// Reads the retained events of one subject.

import type { PreparedRead } from '../database/prepared-sql.ts';
import type { StoredEvent, Topic } from './event.ts';
import { type EventRow, toStoredEvent } from './stored-event.ts';

/** Returns the newest events first. */
export const readPastEvents = async (
  sql: PreparedRead,
  { topic, subjectId, first }: { topic: Topic; subjectId: string; first: number },
): Promise<StoredEvent[]> => {
  const rows = await sql.all<Omit<EventRow, 'at'> & { at: string }>(
    'SELECT * FROM "Event" WHERE "topic" = ? AND "subjectId" = ? ORDER BY "seq" DESC LIMIT ?',
    [topic, subjectId, first],
  );
  return rows.map((row) => toStoredEvent(row, new Date(row.at)));
};
