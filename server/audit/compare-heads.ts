// Compares saved heads with the current audit log.

import type { SignedHead } from '../../protocol/messages.ts';
import type { PreparedRead } from '../platform/database/prepared-sql.ts';

/**
 * FITS: the log has the same hash at that position. CONTRADICTS: it has another hash or ends earlier, so it
 * was modified. BRANCHED: a restore ended the head's generation before this record. UNKNOWN: the record is no
 * longer retained.
 */
type HeadStatus = 'FITS' | 'CONTRADICTS' | 'BRANCHED' | 'UNKNOWN';
export type ComparedHead = { head: SignedHead; verdict: HeadStatus; hash: string | null };

const generationStartsSql =
  'SELECT "inputJson" FROM "AuditRecord" WHERE "action" = ? AND "actorKind" = ? ORDER BY "seq"';
const lowestSql = 'SELECT "seq" FROM "AuditRecord" ORDER BY "seq" LIMIT 1';

const batchSize = 50;
const hashesSql = `SELECT "seq", "hash" FROM "AuditRecord" WHERE "seq" IN (${Array(batchSize).fill('?').join()})`;

/** Returns the last record of each earlier generation, according to the log's own records of restores. */
const readBranchPoints = async (sql: PreparedRead): Promise<Map<string, number>> =>
  new Map(
    (await sql.all<{ inputJson: string | null }>(generationStartsSql, ['generationBegan', 'SYSTEM'])).map(
      ({ inputJson }) => {
        const { previous, afterSeq } = JSON.parse(inputJson ?? '{}');
        return [String(previous), Number(afterSeq)];
      },
    ),
  );

/** Returns the hashes of those of the records that exist. */
export const readRecordHashes = async (
  sql: PreparedRead,
  seqs: readonly number[],
): Promise<Map<number, string>> => {
  const found = new Map<number, string>();
  const uniqueSeqs = [...new Set(seqs)];
  for (let from = 0; from < uniqueSeqs.length; from += batchSize) {
    const batch = uniqueSeqs.slice(from, from + batchSize);
    // Pad with the last number, so that the same prepared statement is always used.
    const values = [...batch, ...Array(batchSize - batch.length).fill(batch.at(-1))];
    for (const { seq, hash } of await sql.all<{ seq: number; hash: string }>(hashesSql, values))
      found.set(seq, hash);
  }
  return found;
};

/** @param generation the current generation. */
export const compareHeads = async (
  sql: PreparedRead,
  generation: string,
  heads: readonly SignedHead[],
): Promise<ComparedHead[]> => {
  if (heads.length === 0) return [];
  const hashes = await readRecordHashes(
    sql,
    heads.map(({ seq }) => seq),
  );
  const [lowest] = await sql.all<{ seq: number }>(lowestSql);
  const hasOlderGeneration = heads.some((head) => head.generation !== generation);
  const branchPoints = hasOlderGeneration ? await readBranchPoints(sql) : new Map<string, number>();
  const classifyHead = (head: SignedHead): HeadStatus => {
    if (head.generation !== generation && head.seq > (branchPoints.get(head.generation) ?? 0))
      return 'BRANCHED';
    if (lowest && head.seq < lowest.seq) return 'UNKNOWN';
    return hashes.get(head.seq) === head.hash ? 'FITS' : 'CONTRADICTS';
  };
  return heads.map((head) => ({ head, verdict: classifyHead(head), hash: hashes.get(head.seq) ?? null }));
};
