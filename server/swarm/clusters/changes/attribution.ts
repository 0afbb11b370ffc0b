// Whose change is it? What operations expected is theirs; what is left was done without Skep (EXTERNAL).

import type { Transaction } from '../../../platform/database/database.ts';
import type { Change } from '../../../platform/events/event.ts';

/** A change of a node (subject: its id) or of the swarm itself (subject: the cluster's id). */
export type SeenChange = Change & { subjectId: string };

/** An effect that nobody heard the answer of may still come this long after its operation ended. */
const lateEffectMs = 30_000;
/** Two managers' clocks of one raft log: a read begun this soon after an operation's end may not show it yet. */
const settleMs = 2_000;
/** Expected, but with a value that is not known before, such as a new token. */
export const anyValue = '*';
/** Path of an expected join: its subject is the host, since the node's id is not known before. */
export const joinedPath = 'joined';

export type Explanation = Awaited<ReturnType<typeof explain>>;

/** With its operation's state, null where there is none of that id, and the end of it. */
type Expected = {
  id: number;
  operationId: string;
  subjectId: string;
  path: string;
  valueJson: string;
  createdAt: string;
  /** Of its commands, of which each has its own expectations; null: one has no answer yet. */
  answeredAt: string | null;
  state: string | null;
  endedAt: string | null;
};
// A command and its expectations are written at the same moment. Commands are grouped once, because a subquery for each
// expectation is quadratic in the size of an operation.
const answers =
  'SELECT "operationId", "createdAt", CASE WHEN COUNT(*) = COUNT("endedAt") THEN MAX("endedAt") END AS "answeredAt" FROM "Command" WHERE "operationId" IN (SELECT "operationId" FROM "Expectation" WHERE "clusterId" = ? AND "seenAt" IS NULL) GROUP BY "operationId", "createdAt"';
const unseen = `SELECT e."id", e."operationId", e."subjectId", e."path", e."valueJson", e."createdAt", c."answeredAt", o."state", o."endedAt" FROM "Expectation" e LEFT JOIN "Operation" o ON o."id" = e."operationId" LEFT JOIN (${answers}) c ON c."operationId" = e."operationId" AND c."createdAt" = e."createdAt" WHERE e."clusterId" = ? AND e."seenAt" IS NULL AND (e."path" LIKE 'object.%') = ? ORDER BY e."id"`;
const markSeen = 'UPDATE "Expectation" SET "seenAt" = ? WHERE "id" = ?';

/**
 * @param since when the read before this one began; null: there was none.
 * @param read when it began and had its answer: what was expected later explains nothing of it.
 * @param of whose watcher asks: each settles what is its own.
 * @param each when the last read of single subjects began, where that was later.
 */
export const explain = async (
  tx: Transaction,
  clusterId: string,
  since: Date | null,
  { began, ended }: { began: Date; ended: Date },
  of: 'NODES' | 'OBJECTS' = 'NODES',
  each: ReadonlyMap<string, Date> = new Map(),
) => {
  const all = await tx.$sql.all<Expected>(unseen, [clusterId, clusterId, of === 'OBJECTS']);
  const rows = all.filter(({ createdAt }) => Date.parse(createdAt) < ended.getTime());
  const isLive = ({ state, endedAt, subjectId }: Expected): boolean => {
    const readAt = each.get(subjectId) ?? since;
    if (state === null) return false;
    if (endedAt === null || readAt === null) return true;
    const grace = state === 'SUCCEEDED' ? settleMs : lateEffectMs;
    return Date.parse(endedAt) > readAt.getTime() - grace;
  };
  const live = rows.filter(isLive);
  const seen = new Set(rows.filter((row) => !isLive(row)).map(({ id }) => id));
  const bySubject = new Map<string, Expected[]>();
  for (const row of live) {
    const own = bySubject.get(row.subjectId) ?? [];
    own.push(row);
    bySubject.set(row.subjectId, own);
  }

  const match = (subjectId: string, path: string, value: unknown): string | null => {
    const wanted = JSON.stringify(value);
    const candidates = (bySubject.get(subjectId) ?? []).filter((row) => row.path === path);
    const fitting = candidates.filter(
      ({ valueJson }) => valueJson === wanted || valueJson === JSON.stringify(anyValue),
    );
    // One that has no answer may not have changed anything yet, and is needed for the next read then.
    const isDone = ({ answeredAt: at }: Expected): boolean =>
      at !== null && Date.parse(at) <= began.getTime();
    const found = fitting.findLast(isDone) ?? fitting.at(-1);
    if (!found) return null;
    // What came before it on the same value was overtaken between two reads.
    for (const row of candidates) if (row.id <= found.id) seen.add(row.id);
    return found.operationId;
  };

  return {
    /** The operation that a change belongs to; null: none. */
    operationOf: ({ subjectId, path, new: value }: SeenChange): string | null =>
      match(subjectId, path, value),
    /** The operation that lets this host join now. */
    joinOf: (hostId: string | null): string | null =>
      hostId === null ? null : match(hostId, joinedPath, anyValue),
    /** Whether any host's join is expected: a new node may be its. */
    joinsOpen: live.some(({ path }) => path === joinedPath),
    /** Marks what was matched, and what can no longer come. */
    settle: (): void => {
      for (const id of seen) tx.$sql.run(markSeen, [ended, id]);
    },
  };
};
