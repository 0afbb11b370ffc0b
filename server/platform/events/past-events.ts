// Reads the retained events of one subject.

import type { PreparedRead } from '../database/prepared-sql.ts';
import type { StoredEvent, Topic } from './event.ts';
import { readSubjectFromBlocks } from './event-blocks.ts';
import { type TableRow, toStoredEvent } from './stored-event.ts';

/** Returns the newest events first. */
export const readPastEvents = async (
  sql: PreparedRead,
  { topic, subjectId, first }: { topic: Topic; subjectId: string; first: number },
): Promise<StoredEvent[]> => {
  const rows = await sql.all<TableRow>(
    'SELECT * FROM "Event" WHERE "topic" = ? AND "subjectId" = ? ORDER BY "seq" DESC LIMIT ?',
    [topic, subjectId, first],
  );
  // The blocks are read last, so that an event that moves into one meanwhile is not missed.
  const oldestSeq = rows.at(-1)?.seq ?? Number.MAX_SAFE_INTEGER;
  const older = await readSubjectFromBlocks(sql, { topic, subjectId, first: first - rows.length }, oldestSeq);
  return [...rows.map((row) => toStoredEvent(row, new Date(row.at))), ...older];
};
