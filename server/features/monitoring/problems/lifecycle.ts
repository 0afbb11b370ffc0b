// Turns findings into problems. A finding becomes a problem when it outlasts its grace period, and a problem ends
// when it is known to be gone.
import { mapInSlices } from '../../../platform/time-slices.ts';
import type { LinkedFinding } from './link-causes.ts';
import { getProblemId, type Problem } from './problem.ts';

export type TrackedProblems = {
  problems: Map<string, Problem>;
  /** The findings that are still in their grace period, such as services whose tasks are starting. */
  pending: Problem[];
  /** The problem that would hide each problem, by id. */
  coveredBy: Map<string, string>;
  /** The services that are listed only until their new tasks, which are still on time, have started. */
  transientIds: Set<string>;
  /** The time until the next grace period ends. It may be infinite. */
  nextMs: number;
};

type TrackOptions = {
  /** The result of the previous call, or the problems of the previous process. */
  open: ReadonlyMap<string, Problem>;
  now: Date;
  /** The time from which agents can connect. No grace period starts earlier. */
  startedAt: Date;
  isUnobservable: (problem: Problem) => boolean;
};

/** After a planned stop, a waiting task has this long to get its node, before its own grace period applies. */
const schedulingGraceMs = 10_000;

export const createProblemTracker = () => {
  const firstObservedAt = new Map<string, Date>();
  /** Since when each finding with `ownGraceMs` has had its kind. */
  let kindObservedMs = new Map<string, number>();
  /** When each problem stops being covered. It is infinite while the covering problem lasts. */
  const coveredUntil = new Map<string, number>();
  /** When the planned stop of each service ended, while its tasks are starting again. */
  let resumedAtMs = new Map<string, number>();

  return async (
    findings: readonly LinkedFinding[],
    { open, now, startedAt, isUnobservable }: TrackOptions,
  ): Promise<TrackedProblems> => {
    const found = new Map<string, Problem>();
    const observedIds = new Set<string>();
    const covers: { id: string; by: string | null; graceMs: number }[] = [];
    const pending: Problem[] = [];
    const transientIds = new Set<string>();
    let nextMs = Number.POSITIVE_INFINITY;
    const previousKindObservedMs = kindObservedMs;
    kindObservedMs = new Map();
    const previousResumedAtMs = resumedAtMs;
    resumedAtMs = new Map();

    /** A planned stop stays a warning until its new tasks fail or are late. */
    const isResuming = (id: string, { kind, isPlanned, since, graceMs }: LinkedFinding): boolean => {
      const atMs = open.get(id)?.isPlanned ? now.getTime() : previousResumedAtMs.get(id);
      if (kind !== 'TASKS_MISSING' || isPlanned || atMs === undefined || !since) return false;
      const hasFailedSince = graceMs === 0 && since.getTime() > atMs;
      const remainingMs = Math.max(atMs + schedulingGraceMs, since.getTime() + graceMs) - now.getTime();
      if (hasFailedSince || remainingMs <= 0) return false;
      resumedAtMs.set(id, atMs);
      nextMs = Math.min(nextMs, remainingMs);
      return true;
    };

    await mapInSlices(findings, (linked) => {
      const { graceMs, ownGraceMs, topic: _, since, coveredBy, ...finding } = linked;
      const id = getProblemId(linked);
      observedIds.add(id);
      if (coveredBy !== undefined) covers.push({ id, by: coveredBy, graceMs });
      if (isResuming(id, linked)) finding.severity = 'WARNING';
      const before = open.get(id);
      // One long outage of a flapping node has its own start.
      const startsAnew = before && (before.kind === 'NODE_FLAPPING') !== (finding.kind === 'NODE_FLAPPING');
      const firstObserved = startsAnew ? now : (firstObservedAt.get(id) ?? now);
      firstObservedAt.set(id, firstObserved);
      // `since` comes from a manager's clock, which may be ahead of the server's.
      const sinceAt = since && since < firstObserved ? since : firstObserved;
      const dueMs = Math.max(sinceAt.getTime(), startedAt.getTime()) + graceMs - now.getTime();
      const kindSinceMs = previousKindObservedMs.get(id) ?? now.getTime();
      if (ownGraceMs) kindObservedMs.set(id, kindSinceMs);
      const ownDueMs =
        ownGraceMs && before?.kind !== finding.kind ? kindSinceMs + ownGraceMs - now.getTime() : 0;
      if (ownDueMs > 0) nextMs = Math.min(nextMs, ownDueMs);
      if (before && before.kind !== finding.kind && (ownDueMs > 0 || isUnobservable(before)))
        found.set(id, before);
      else if (before || Math.max(dueMs, ownDueMs) <= 0)
        found.set(id, { id, ...finding, since: startsAnew ? sinceAt : (before?.since ?? sinceAt) });
      else {
        pending.push({ id, ...finding, since: sinceAt });
        if (dueMs > 0) nextMs = Math.min(nextMs, dueMs);
      }
      if (
        finding.kind === 'TASKS_MISSING' &&
        since &&
        since.getTime() + graceMs > now.getTime() &&
        graceMs > 0
      )
        transientIds.add(id);
    });
    for (const id of firstObservedAt.keys()) if (!observedIds.has(id)) firstObservedAt.delete(id);
    for (const [id, problem] of open)
      if (!observedIds.has(id) && isUnobservable(problem)) found.set(id, problem);
    // A problem whose state is unknown can also cover another. Coverage lasts for one more grace period,
    // because an agent reports its engine later than the managers notice it.
    for (const { id, by, graceMs } of covers) {
      const problem = found.get(id);
      const untilMs =
        by !== null && found.has(by)
          ? Number.POSITIVE_INFINITY
          : Math.min(coveredUntil.get(id) ?? 0, now.getTime() + graceMs);
      coveredUntil.set(id, untilMs);
      if (untilMs <= now.getTime()) continue;
      if (problem) found.set(id, { ...problem, isCovered: true });
      nextMs = Math.min(nextMs, untilMs - now.getTime());
    }
    // A finding that is still in its own grace period keeps its cover, or it would be listed just as its node returns.
    for (const id of coveredUntil.keys()) if (!found.has(id) && !observedIds.has(id)) coveredUntil.delete(id);
    const coveredBy = new Map(covers.flatMap(({ id, by }) => (by === null ? [] : [[id, by] as const])));
    return { problems: found, pending, coveredBy, transientIds, nextMs };
  };
};
