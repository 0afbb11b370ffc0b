// Moves older events from their table into compressed blocks, the oldest of each topic first.
import type { Database } from '../database/database.ts';
import type { Topic } from './event.ts';
import { compactedTopics, encodeEvents } from './event-blocks.ts';
import type { TableRow } from './stored-event.ts';

const maxBlockEvents = 64;
/** An operation on thousands of targets has events of megabytes, and a block is parsed at once. */
const maxBlockCharacters = 1_000_000;
const readBatchSize = 8;

/** Returns the rows of the next block, or null if there are too few to fill one. */
const readFullBlock = async (db: Database, topic: Topic, untilSeq: number): Promise<TableRow[] | null> => {
  const rows: TableRow[] = [];
  let characters = 0;
  for (;;) {
    const batch = await db.sql.all<TableRow>(
      `SELECT * FROM "Event" WHERE "topic" = ? AND "seq" > ? AND "seq" <= ? ORDER BY "seq" LIMIT ${readBatchSize}`,
      [topic, rows.at(-1)?.seq ?? 0, untilSeq],
    );
    for (const row of batch) {
      rows.push(row);
      characters += (row.beforeJson?.length ?? 0) + row.afterJson.length + row.changesJson.length;
      if (rows.length >= maxBlockEvents || characters >= maxBlockCharacters) return rows;
    }
    if (batch.length < readBatchSize) return null;
  }
};

const moveToBlock = async (db: Database, topic: Topic, rows: readonly TableRow[]): Promise<void> => {
  const [firstSeq, lastSeq] = [rows[0]?.seq ?? 0, rows.at(-1)?.seq ?? 0];
  const subjectIds = ` ${[...new Set(rows.map(({ subjectId }) => subjectId))].join(' ')} `;
  const content = await encodeEvents(rows);
  await db.write(async (tx) => {
    // Events that expired in the meantime must not come back.
    if ((await tx.$sql.all('SELECT 1 FROM "Event" WHERE "seq" = ?', [firstSeq])).length === 0) return;
    tx.$sql.insert('EventBlock', { lastSeq, firstSeq, topic, subjectIds, content });
    tx.$sql.run('DELETE FROM "Event" WHERE "topic" = ? AND "seq" <= ?', [topic, lastSeq]);
  });
};

/** Only one call may run at a time. */
export const compactEvents = async (db: Database, untilSeq: number): Promise<void> => {
  for (const topic of compactedTopics)
    for (;;) {
      const rows = await readFullBlock(db, topic, untilSeq);
      if (!rows) break;
      await moveToBlock(db, topic, rows);
    }
};
