// Periodically deletes operations that ended before the retention period. Their audit records stay.
import type { Transaction } from '../platform/database/database.ts';
import { createLoop } from '../platform/loop.ts';
import type { Platform } from '../platform/platform.ts';

const intervalMs = 3_600_000;
const dayMs = 86_400_000;
/** Other writes wait for each batch. */
const batchSize = 100;

/**
 * A drain stays, because only it knows what ran on its node. An unfinished version takes its outcome from its
 * operation.
 */
const selectExpiredSql = `SELECT "id" FROM "Operation" o WHERE "id" > ? AND "endedAt" < ? AND "action" <> 'drainNodes'
  AND NOT EXISTS (SELECT 1 FROM "Version" v WHERE v."operationId" = o."id" AND v."outcome" = 'IN_PROGRESS')
  ORDER BY "id" LIMIT ?`;

const deleteOperations = async (tx: Transaction, ids: string[]): Promise<void> => {
  await tx.expectation.deleteMany({ where: { operationId: { in: ids } } });
  // The command of a join is the only record of the manager address that a node has stored.
  await tx.command.deleteMany({ where: { operationId: { in: ids }, kind: { not: 'JoinSwarm' } } });
  await tx.operation.deleteMany({ where: { id: { in: ids } } });
};

/** @param days if null, nothing is deleted. */
export const startOperationRetention = ({
  days,
  db,
  clock,
  log,
}: Pick<Platform, 'db' | 'clock' | 'log'> & { days: number | null }): { stop(): Promise<void> } => {
  const loop = createLoop({
    intervalMs,
    onError: (err) => log.error({ err }, 'old operations could not be deleted'),
    clock,
  });
  const deleteBefore = async (cutoff: Date): Promise<void> => {
    let lastId: string | undefined = '';
    while (lastId !== undefined && !loop.signal.aborted) {
      const rows: { id: string }[] = await db.sql.all(selectExpiredSql, [lastId, cutoff, batchSize]);
      const ids = rows.map(({ id }) => id);
      if (ids.length > 0) await db.write((tx) => deleteOperations(tx, ids));
      lastId = ids.at(-1);
    }
  };
  if (days !== null) loop.start(() => deleteBefore(new Date(clock.now().getTime() - days * dayMs)));
  return loop;
};
