// Attributes observed changes to the operations that expected them. Any other change was made outside Skep
// (EXTERNAL).

import type { Transaction } from '../../../platform/database/database.ts';
import type { Change } from '../../../platform/events/event.ts';

/** A change of a node (the subject is its id) or of the swarm itself (the subject is the cluster's id). */
export type ObservedChange = Change & { subjectId: string };

/** A command whose response was lost may still take effect this long after its operation ended. */
const lateEffectMs = 30_000;
/**
 * Managers apply the raft log at different times, so a read that starts this soon after an operation ended
 * may not show its effect yet.
 */
const settleMs = 2_000;
/** Matches any value. Used where the value is not known in advance, such as a new token. */
export const anyValue = '*';
/** The path of an expected join. Its subject is the host, because the node's id is not known in advance. */
export const joinedPath = 'joined';

export type Attribution = Awaited<ReturnType<typeof loadAttribution>>;

/**
 * An expectation with the state and end time of its operation. `state` is null if the operation does not
 * exist.
 */
type ExpectationRow = {
  id: number;
  operationId: string;
  subjectId: string;
  path: string;
  valueJson: string;
  createdAt: string;
  /** When the commands that carry this expectation completed, or null if one of them has no result yet. */
  answeredAt: string | null;
  state: string | null;
  endedAt: string | null;
};
// A command and its expectations are written at the same moment. Commands are grouped once, because a subquery for each
// expectation is quadratic in the size of an operation.
const commandCompletionsSql =
  'SELECT "operationId", "createdAt", CASE WHEN COUNT(*) = COUNT("endedAt") THEN MAX("endedAt") END AS "answeredAt" FROM "Command" WHERE "operationId" IN (SELECT "operationId" FROM "Expectation" WHERE "clusterId" = ? AND "seenAt" IS NULL) GROUP BY "operationId", "createdAt"';
const pendingExpectationsSql = `SELECT e."id", e."operationId", e."subjectId", e."path", e."valueJson", e."createdAt", c."answeredAt", o."state", o."endedAt" FROM "Expectation" e LEFT JOIN "Operation" o ON o."id" = e."operationId" LEFT JOIN (${commandCompletionsSql}) c ON c."operationId" = e."operationId" AND c."createdAt" = e."createdAt" WHERE e."clusterId" = ? AND e."seenAt" IS NULL AND (e."path" LIKE 'object.%') = ? ORDER BY e."id"`;
const markSeenSql = 'UPDATE "Expectation" SET "seenAt" = ? WHERE "id" = ?';

/**
 * Loads the pending expectations of a cluster, to match them against the changes of one read. Expectations
 * that were created after the read ended are ignored.
 * @param since when the previous read started, or null if there was none.
 * @param watcher the calling watcher; each one settles only its own expectations.
 * @param subjectReadTimes when individual subjects were last read, if later than `since`.
 */
export const loadAttribution = async (
  tx: Transaction,
  clusterId: string,
  since: Date | null,
  { began, ended }: { began: Date; ended: Date },
  watcher: 'NODES' | 'OBJECTS' = 'NODES',
  subjectReadTimes: ReadonlyMap<string, Date> = new Map(),
) => {
  const all = await tx.$sql.all<ExpectationRow>(pendingExpectationsSql, [
    clusterId,
    clusterId,
    watcher === 'OBJECTS',
  ]);
  const rows = all.filter(({ createdAt }) => Date.parse(createdAt) < ended.getTime());
  const isActive = ({ state, endedAt, subjectId }: ExpectationRow): boolean => {
    const readAt = subjectReadTimes.get(subjectId) ?? since;
    if (state === null) return false;
    if (endedAt === null || readAt === null) return true;
    const grace = state === 'SUCCEEDED' ? settleMs : lateEffectMs;
    return Date.parse(endedAt) > readAt.getTime() - grace;
  };
  const active = rows.filter(isActive);
  const settledIds = new Set(rows.filter((row) => !isActive(row)).map(({ id }) => id));
  const bySubject = new Map<string, ExpectationRow[]>();
  for (const row of active) {
    const subjectRows = bySubject.get(row.subjectId) ?? [];
    subjectRows.push(row);
    bySubject.set(row.subjectId, subjectRows);
  }

  const match = (subjectId: string, path: string, value: unknown): string | null => {
    const serialized = JSON.stringify(value);
    const candidates = (bySubject.get(subjectId) ?? []).filter((row) => row.path === path);
    const matching = candidates.filter(
      ({ valueJson }) => valueJson === serialized || valueJson === JSON.stringify(anyValue),
    );
    // A command without a result may not have taken effect yet, so its expectation may be needed for the next
    // read.
    const isDone = ({ answeredAt: at }: ExpectationRow): boolean =>
      at !== null && Date.parse(at) <= began.getTime();
    const found = matching.findLast(isDone) ?? matching.at(-1);
    if (!found) return null;
    // Earlier expectations for the same path were superseded between two reads.
    for (const row of candidates) if (row.id <= found.id) settledIds.add(row.id);
    return found.operationId;
  };

  return {
    /** Returns the id of the operation that expected the change, or null. */
    findOperation: ({ subjectId, path, new: value }: ObservedChange): string | null =>
      match(subjectId, path, value),
    /** Returns the id of the operation that is joining this host, or null. */
    findJoinOperation: (hostId: string | null): string | null =>
      hostId === null ? null : match(hostId, joinedPath, anyValue),
    /** Whether any host is expected to join, in which case a new node may belong to that host. */
    hasOpenJoins: active.some(({ path }) => path === joinedPath),
    /** Marks the matched and the expired expectations as seen. */
    settle: (): void => {
      for (const id of settledIds) tx.$sql.run(markSeenSql, [ended, id]);
    },
  };
};
