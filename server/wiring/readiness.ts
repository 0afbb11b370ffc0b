// Checks whether the server can serve requests, and why it refuses changes if it does.
import { statfs } from 'node:fs/promises';
import type { Database } from '../platform/database/database.ts';

/** An ordinary deployment writes less than this to SQLite's log. */
const minFreeBytes = 1_048_576;

const isDiskFull = async (folder: string): Promise<boolean> => {
  const { bsize, blocks, bfree, bavail } = await statfs(folder);
  // Root can also use the reserved blocks. A file system without a size reports no blocks.
  return blocks > 0 && bsize * (process.getuid?.() === 0 ? bfree : bavail) < minFreeBytes;
};

/** A server that can only read stays ready, because a load balancer or supervisor would take that away too. */
export const checkReadiness = async (
  db: Database,
  dataDir: string,
  isAuditUnavailable: boolean,
): Promise<{ isReady: boolean; problem: string | null }> => {
  // PostgreSQL is not queried here: the lease polls it every second, and this check must respond while it hangs.
  const problem = db.problem();
  if (problem) return { isReady: problem.canRead, problem: problem.why };
  const isSqlite = db.term === null;
  const isReady = !isSqlite || (await db.read.setting.count()) > 0;
  if (db.damage.getCode() !== null) return { isReady, problem: 'the database is damaged; restore a backup' };
  if (isSqlite && (await isDiskFull(dataDir).catch(() => false)))
    return { isReady, problem: 'the disk with the database is full, so changes fail' };
  return {
    isReady,
    problem: isAuditUnavailable ? 'the last change failed, because the audit log could not be written' : null,
  };
};
