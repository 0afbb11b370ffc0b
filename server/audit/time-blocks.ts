// Narrows a search by time to ranges of sequence numbers. The clock can jump back, so records are not ordered by
// time. Instead, each full block of records has a row with its earliest and latest time.
import type { PreparedRead } from '../platform/database/prepared-sql.ts';
import type { RecordFilter } from './filter.ts';

/** Both bounds are exclusive. */
export type SeqRange = { above: number; below: number };

/** Stored rows depend on this size. */
export const blockSize = 1_000;

/** Stores the block of the records above a sequence number. Run it after appending the block's last record. */
export const insertBlockSql =
  'INSERT INTO "AuditBlock" ("seq", "minAt", "maxAt") SELECT max("seq"), min("at"), max("at") FROM "AuditRecord" WHERE "seq" > ?';

/**
 * Returns the parts of the range that may have records of the filter's period, in ascending order. Records without a
 * block, such as the newest ones, are always included.
 */
export const narrowByTime = async (
  sql: PreparedRead,
  range: SeqRange,
  { from = null, to = null }: RecordFilter,
): Promise<SeqRange[]> => {
  if (from === null && to === null) return [range];
  const skippedBlocks = await sql.all<{ seq: number }>(
    'SELECT "seq" FROM "AuditBlock" WHERE "seq" > ? AND "seq" - ? < ? AND ("maxAt" < ? OR "minAt" >= ?) ORDER BY "seq"',
    [range.above, blockSize - 1, range.below, from, to],
  );
  const ranges: SeqRange[] = [];
  let { above } = range;
  for (const { seq } of skippedBlocks) {
    ranges.push({ above, below: seq - blockSize + 1 });
    above = seq;
  }
  return [...ranges, { ...range, above }].filter((part) => part.below - part.above > 1);
};
