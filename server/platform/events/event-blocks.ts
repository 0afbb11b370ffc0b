// Encodes and reads blocks of older events. Successive events repeat most of their content, so together they
// compress about ten times better than one by one.
import { promisify } from 'node:util';
import { brotliCompress, brotliDecompress, constants } from 'node:zlib';
import type { PreparedRead } from '../database/prepared-sql.ts';
import type { EventPage, StoredEvent, Topic } from './event.ts';
import { type TableRow, toStoredEvent } from './stored-event.ts';

/** The topics that every deployment adds to. Their older events can be read only through this folder. */
export const compactedTopics: readonly Topic[] = ['OPERATION', 'SERVICE', 'AUDIT'];

type EventBlock = { firstSeq: number; lastSeq: number; content: string };

/** Higher levels are much slower and gain little. */
const compressionOptions = { params: { [constants.BROTLI_PARAM_QUALITY]: 5 } };

export const encodeEvents = async (rows: readonly TableRow[]): Promise<string> =>
  (await promisify(brotliCompress)(JSON.stringify(rows), compressionOptions)).toString('base64');

const decodeEvents = async ({ firstSeq, content }: EventBlock): Promise<StoredEvent[]> => {
  const rows: TableRow[] = JSON.parse(
    String(await promisify(brotliDecompress)(Buffer.from(content, 'base64'))),
  );
  return rows.filter(({ seq }) => seq >= firstSeq).map((row) => toStoredEvent(row, new Date(row.at)));
};

/** Returns the events of the first block after `seq`, or null if all later events are in the table. */
export const readBlockPage = async (
  sql: PreparedRead,
  topic: Topic,
  seq: number,
  until: number,
): Promise<EventPage | null> => {
  if (!compactedTopics.includes(topic)) return null;
  const [block] = await sql.all<EventBlock>(
    'SELECT * FROM "EventBlock" WHERE "topic" = ? AND "lastSeq" > ? ORDER BY "lastSeq" LIMIT 1',
    [topic, seq],
  );
  if (!block) return null;
  const events = (await decodeEvents(block)).filter((event) => event.seq > seq && event.seq <= until);
  return { events, to: Math.min(block.lastSeq, until) };
};

/** Returns up to `first` events of a subject before `beforeSeq`, newest first. */
export const readSubjectFromBlocks = async (
  sql: PreparedRead,
  { topic, subjectId, first }: { topic: Topic; subjectId: string; first: number },
  beforeSeq: number,
): Promise<StoredEvent[]> => {
  const found: StoredEvent[] = [];
  let limitSeq = beforeSeq;
  while (compactedTopics.includes(topic) && found.length < first) {
    const [block] = await sql.all<EventBlock>(
      'SELECT * FROM "EventBlock" WHERE "topic" = ? AND "firstSeq" < ? AND "subjectIds" LIKE ? ORDER BY "lastSeq" DESC LIMIT 1',
      [topic, limitSeq, `% ${subjectId} %`],
    );
    if (!block) break;
    const events = await decodeEvents(block);
    found.push(...events.filter((event) => event.subjectId === subjectId && event.seq < limitSeq).reverse());
    limitSeq = block.firstSeq;
  }
  return found.slice(0, first);
};
