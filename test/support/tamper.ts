// Tampers with the audit log as someone with access to the server's disk could: rebuilds the hash chain and
// signs it again.

import { createHash, createPrivateKey, sign } from 'node:crypto';
import type { Query } from './database.ts';

type Row = Record<string, unknown> & { seq: number; at: string; hash: string; previousHash: string };

/**
 * Implements the hash as server/audit/README.md describes it, independently of the server, so that a mistake in
 * the server's code is detected.
 */
const hashRecord = ({ hash: _, ...row }: Row): string => {
  const covered: Record<string, unknown> = { ...row, at: new Date(row.at).toISOString() };
  const sorted = Object.fromEntries(
    Object.keys(covered)
      .sort()
      .map((key) => [key, covered[key]]),
  );
  return createHash('sha256')
    .update(`skep-audit-v1\0${JSON.stringify(sorted)}`)
    .digest('hex');
};

/** Recomputes all hashes, so that the chain is valid again. */
export const rebuildHashChain = async (query: Query): Promise<void> => {
  const rows = await query<Row>('SELECT * FROM "AuditRecord" ORDER BY "seq"');
  let previousHash = rows[0]?.previousHash ?? '';
  for (const row of rows) {
    const hash = hashRecord({ ...row, previousHash });
    await query(
      'UPDATE "AuditRecord" SET "previousHash" = ?, "hash" = ? WHERE "seq" = ?',
      previousHash,
      hash,
      row.seq,
    );
    previousHash = hash;
  }
};

/**
 * Signs all heads again with the server's own key, as only its owner can, and deletes the heads of deleted
 * records.
 */
export const resignHeads = async (query: Query, server: string, keyPem: string | Buffer): Promise<void> => {
  const key = createPrivateKey(keyPem);
  await query('DELETE FROM "AuditHead" WHERE "seq" NOT IN (SELECT "seq" FROM "AuditRecord")');
  const heads = await query<{ generation: string; seq: number; hash: string; at: string }>(
    'SELECT h."generation", h."seq", r."hash", h."at" FROM "AuditHead" h JOIN "AuditRecord" r ON r."seq" = h."seq"',
  );
  for (const { generation, seq, hash, at } of heads) {
    const text = ['skep-audit-head-v1', server, generation, seq, hash, new Date(at).toISOString()].join('\n');
    await query(
      'UPDATE "AuditHead" SET "hash" = ?, "signature" = ? WHERE "generation" = ? AND "seq" = ?',
      hash,
      sign(null, Buffer.from(text), key).toString('base64url'),
      generation,
      seq,
    );
  }
};
