// Reads stored events without the server's code, including those that it has compressed.
import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { brotliDecompressSync } from 'node:zlib';
import { withDatabase } from './database.ts';

type Row = Record<string, any>;

/** @param block a row of EventBlock. */
export const decodeBlock = ({ firstSeq, content }: Row): Row[] =>
  JSON.parse(String(brotliDecompressSync(Buffer.from(content, 'base64')))).filter(
    ({ seq }: Row) => seq >= firstSeq,
  );

/** Returns all events in order, as rows of the table Event. */
export const readEventRows = (dir: string): Promise<Row[]> =>
  withDatabase(dir, async (query) => {
    // An event can move into a block between the two queries.
    const plain = await query('SELECT * FROM "Event"');
    const compacted = (await query('SELECT * FROM "EventBlock"')).flatMap(decodeBlock);
    return [...new Map([...compacted, ...plain].map((row) => [row.seq, row])).values()].sort(
      (a, b) => a.seq - b.seq,
    );
  });

/** For tests that search all files for secrets, which compression would hide. */
export const writeEventsFile = async (dir: string): Promise<void> =>
  writeFileSync(join(dir, 'events.json'), JSON.stringify(await readEventRows(dir)));
