// Attributes observed changes to the operations that expected them. Any other change was made outside Skep
// (EXTERNAL).

import type { Host, HostMembership } from '../../../hosts/host.ts';
import type { Transaction } from '../../../platform/database/database.ts';
import type { PreparedWrite } from '../../../platform/database/prepared-sql.ts';
import type { Change } from '../../../platform/events/event.ts';
import { type Cause, type EntryDetails, externalCause } from './history-entry.ts';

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
/** The path of an expected leave. Its subject is the host, and its value the node's id. */
export const leftPath = 'left';

/** What an expectation adds to the node's history. `cause` replaces the operation that expects the change. */
export type ExpectationDetails = EntryDetails & { cause?: Cause };
export type Explanation = { cause: Cause; details?: EntryDetails | undefined };
/** `sentAt` is when the command of the join was stored. */
export type JoinExplanation = Explanation & { sentAt: Date };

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
  detailsJson: string | null;
  /** When the command that carries this expectation completed, or null if it has no result yet. */
  answeredAt: string | null;
  commandState: string | null;
  /** 1 if the agent found the node already as requested, and wrote nothing. */
  unchanged: number;
  actorJson: string;
  action: string;
  reason: string | null;
  parentId: string | null;
  state: string | null;
  endedAt: string | null;
};
const unchangedSql = `CASE WHEN c."kind" = 'UpdateNode' AND c."resultJson" LIKE '%"changed":false%' THEN 1 ELSE 0 END`;
const pendingSql = `SELECT e."id", e."operationId", e."subjectId", e."path", e."valueJson", e."createdAt", e."detailsJson", c."endedAt" AS "answeredAt", c."state" AS "commandState", ${unchangedSql} AS "unchanged", o."state", o."endedAt", o."actorJson", o."action", o."reason", o."parentId" FROM "Expectation" e LEFT JOIN "Operation" o ON o."id" = e."operationId" LEFT JOIN "Command" c ON c."id" = e."commandId" WHERE e."clusterId" = ? AND e."seenAt" IS NULL`;
const pendingExpectationsSql = `${pendingSql} AND e."path" <> '${leftPath}' AND (e."path" LIKE 'object.%') = ? ORDER BY e."id"`;
const pendingLeavesSql = `${pendingSql} AND e."path" = '${leftPath}' AND e."subjectId" = ? ORDER BY e."id"`;
const markSeenSql = 'UPDATE "Expectation" SET "seenAt" = ? WHERE "id" = ?';

export const hasCommandFailed = (state: string | null): boolean =>
  ['FAILED', 'REFUSED', 'EXPIRED'].includes(state ?? '');

const explain = (row: ExpectationRow): Explanation => {
  const { operationId, parentId, actorJson, action, reason, detailsJson } = row;
  const ownCause: Cause = { actor: JSON.parse(actorJson), action, reason, operationId, parentId };
  if (detailsJson === null) return { cause: ownCause };
  const { cause = ownCause, ...details }: ExpectationDetails = JSON.parse(detailsJson);
  return { cause, details };
};

/**
 * Finds who made a host leave. Its agent may report that much later, so only this settles such expectations.
 * @param host the host as it was before that report.
 */
export const attributeLeave = async (
  sql: PreparedWrite,
  { clusterId, nodeId }: HostMembership,
  { id, lastSeenAt }: Host,
  now: Date,
): Promise<Explanation> => {
  const rows = await sql.all<ExpectationRow>(pendingLeavesSql, [clusterId, id]);
  for (const row of rows) sql.run(markSeenSql, [now, row.id]);
  const mayHaveRun = ({ commandState, endedAt }: ExpectationRow): boolean =>
    !hasCommandFailed(commandState) &&
    (endedAt === null || Date.parse(endedAt) > (lastSeenAt?.getTime() ?? 0) - lateEffectMs);
  const ofNode = rows.filter(
    ({ state, valueJson }) => state !== null && valueJson === JSON.stringify(nodeId),
  );
  const found = ofNode.find(({ commandState }) => commandState === 'DONE') ?? ofNode.findLast(mayHaveRun);
  return found ? explain(found) : { cause: externalCause };
};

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
  const all = await tx.$sql.all<ExpectationRow>(pendingExpectationsSql, [clusterId, watcher === 'OBJECTS']);
  const rows = all.filter(({ createdAt }) => Date.parse(createdAt) < ended.getTime());
  const isActive = ({ state, endedAt, subjectId, unchanged }: ExpectationRow): boolean => {
    const readAt = subjectReadTimes.get(subjectId) ?? since;
    if (state === null || unchanged === 1) return false;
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

  const match = (subjectId: string, path: string, value: unknown): ExpectationRow | null => {
    const serialized = JSON.stringify(value);
    const candidates = (bySubject.get(subjectId) ?? []).filter((row) => row.path === path);
    const matching = candidates.filter(
      ({ valueJson }) => valueJson === serialized || valueJson === JSON.stringify(anyValue),
    );
    // A command without a result may not have taken effect yet, so its expectation may be needed for the next
    // read. It is still a likelier cause than an earlier command that has failed, or whose effect never appeared.
    const isDone = ({ commandState, answeredAt: at }: ExpectationRow): boolean =>
      commandState === 'DONE' && at !== null && Date.parse(at) <= began.getTime();
    const found =
      matching.findLast(isDone) ??
      matching.findLast(({ commandState }) => !hasCommandFailed(commandState)) ??
      matching.at(-1);
    if (!found) return null;
    // Earlier expectations for the same path were superseded between two reads.
    for (const row of candidates) if (row.id <= found.id) settledIds.add(row.id);
    return found;
  };

  return {
    /** Returns the id of the operation that expected the change, or null. */
    findOperation: ({ subjectId, path, new: value }: ObservedChange): string | null =>
      match(subjectId, path, value)?.operationId ?? null,
    /** Returns who made a change of a node. */
    explainChange: ({ subjectId, path, new: value }: ObservedChange): Explanation => {
      const row = match(subjectId, path, value);
      return row ? explain(row) : { cause: externalCause };
    },
    /** Returns who is joining this host, or null. */
    explainJoin: (hostId: string | null): JoinExplanation | null => {
      const row = hostId === null ? null : match(hostId, joinedPath, anyValue);
      if (!row) return null;
      // An operation that has ended no longer gives the node the requested settings.
      const explanation = explain(row.endedAt === null ? row : { ...row, detailsJson: null });
      return { ...explanation, sentAt: new Date(row.createdAt) };
    },
    /** The hosts that are expected to join. A new node may belong to one of them. */
    joiningHostIds: active.flatMap(({ path, subjectId }) => (path === joinedPath ? subjectId : [])),
    /** Marks the matched and the expired expectations as seen. */
    settle: (): void => {
      for (const id of settledIds) tx.$sql.run(markSeenSql, [ended, id]);
    },
  };
};
