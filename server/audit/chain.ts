// The audit log's hash chain: what is hashed, and how it is verified.
import { createHash } from 'node:crypto';
import { setImmediate } from 'node:timers/promises';
import type { Database } from '../platform/database/database.ts';
import { readRecords } from './read-records.ts';

/** `previousHash` of the first record. */
export const chainStart = '0'.repeat(64);

/** What the hash covers: every column but the hash itself. */
export type ChainedContent = { seq: number; at: Date; previousHash: string } & Record<string, unknown>;

/**
 * Returns the hex SHA-256 of the record's columns as JSON with sorted keys. Hashing the stored text rather
 * than parsed values makes the check independent of JSON formatting.
 */
export const hashRecord = (content: ChainedContent): string => {
  const { hash: _, ...covered } = content;
  const sorted = Object.fromEntries(Object.entries(covered).sort(([a], [b]) => (a < b ? -1 : 1)));
  return createHash('sha256').update('skep-audit-v1\0').update(JSON.stringify(sorted)).digest('hex');
};

export type ChainVerification = {
  ok: boolean;
  /** The number of records that were checked. */
  checked: number;
  /** Sequence number and hash of the newest record read. */
  head: { seq: number; hash: string } | null;
  /** The first invalid record, and the reason. */
  fault: { seq: number; message: string } | null;
};

export type ChainLink = { seq: number; hash: string };

/** Returns why a record does not follow from the previous one, or null if it does. */
const findLinkFault = (row: ChainedContent & { hash: string }, previous: ChainLink): string | null => {
  if (row.seq !== previous.seq + 1) return `record ${previous.seq + 1} is missing`;
  if (row.previousHash !== previous.hash) return 'it does not follow from the record before';
  return row.hash === hashRecord(row) ? null : 'its content was changed';
};

/** A page takes about ten milliseconds. Requests and agents are served between pages. */
const pageSize = 200;

/**
 * The chain starts at its first record, or at the last seal whose records were deleted. Sealed records that
 * still exist are checked too.
 */
const findChainStart = async (read: Database['read']): Promise<ChainLink> => {
  const lowest = await read.auditRecord.findFirst({
    orderBy: { seq: 'asc' },
    select: { seq: true, previousHash: true },
  });
  if (!lowest || lowest.seq === 1) return { seq: 0, hash: chainStart };
  const seal = await read.auditSeal.findFirst({
    where: { toSeq: { gte: lowest.seq - 1 } },
    orderBy: { toSeq: 'asc' },
  });
  if (!seal) return { seq: 0, hash: chainStart };
  // If the deletion of a sealed segment was interrupted, the chain starts inside it, and its end is checked
  // against the seal later.
  return { seq: lowest.seq - 1, hash: seal.toSeq === lowest.seq - 1 ? seal.lastHash : lowest.previousHash };
};

/**
 * Reads the entire audit log and checks each link, which reveals edited, missing, reordered and inserted
 * records.
 */
export const verifyChain = async ({
  read,
  sql,
}: Pick<Database, 'read' | 'sql'>): Promise<ChainVerification> => {
  const seals = new Map((await read.auditSeal.findMany()).map(({ toSeq, lastHash }) => [toSeq, lastHash]));
  let previous = await findChainStart(read);
  let checked = 0;
  for (;;) {
    const range = { above: previous.seq, below: null, order: 'asc', take: pageSize } as const;
    const rows = await readRecords(sql, { filter: {}, scope: null, ...range });
    if (rows[0] && rows[0].seq > previous.seq + 1) {
      // The records may have been sealed and deleted during this read.
      const next = await findChainStart(read);
      if (next.seq > previous.seq) {
        previous = next;
        continue;
      }
    }
    for (const row of rows) {
      const sealed = seals.get(row.seq);
      const message =
        findLinkFault(row, previous) ??
        (sealed !== undefined && sealed !== row.hash ? 'its seal has another hash for it' : null);
      if (message !== null) return { ok: false, checked, head: previous, fault: { seq: row.seq, message } };
      previous = { seq: row.seq, hash: row.hash };
      checked += 1;
    }
    if (rows.length < pageSize) break;
    await setImmediate();
  }
  return { ok: true, checked, head: previous.seq === 0 ? null : previous, fault: null };
};
